import CZlib
import Files

/// Unpacks a gzip file block by block. The file may have several members, as `cat a.gz b.gz` gives.
final class Gzip {
    private let file: ScratchFile
    /// zlib keeps the address of its stream.
    private let stream: UnsafeMutablePointer<z_stream> = .allocate(capacity: 1)
    private var input: ArraySlice<UInt8> = []
    private var offset: Int = 0
    private var unpacked: Int = 0
    private var isBetweenMembers: Bool = false

    init(_ file: ScratchFile) throws(TableError) {
        self.file = file
        stream.initialize(to: z_stream())
        guard dmcheck_gzip_begin(stream) == Z_OK else { throw .local("there is no memory to unpack it; try again") }
    }

    deinit {
        inflateEnd(stream)
        stream.deallocate()
    }

    /// Reads the whole file, to find damage and to check its size.
    func verify() async throws {
        while try next() != nil {
            try Task.checkCancellation()
            await Task.yield()
        }
    }

    /// The next bytes, possibly none; `nil` at the end.
    func next() throws(TableError) -> [UInt8]? {
        if input.isEmpty {
            input = try file.read(TableLimits.blockBytes, at: offset)[...]
            offset += input.count
            if input.isEmpty, isBetweenMembers { return nil }
        }
        if isBetweenMembers {
            // Tapes and some uploads pad a file with zeros.
            input = input.drop { $0 == 0 }
            guard !input.isEmpty else { return [] }
            inflateReset(stream)
        }
        var status = Z_OK
        let output = [UInt8](unsafeUninitializedCapacity: TableLimits.blockBytes) { output, count in
            input.withUnsafeBufferPointer { input in
                stream.pointee.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
                stream.pointee.avail_in = uInt(input.count)
                stream.pointee.next_out = output.baseAddress
                stream.pointee.avail_out = uInt(TableLimits.blockBytes)
                status = inflate(stream, Z_NO_FLUSH)
            }
            count = TableLimits.blockBytes - Int(stream.pointee.avail_out)
        }
        input = input.suffix(Int(stream.pointee.avail_in))
        guard status == Z_OK || status == Z_STREAM_END else {
            let fault = status == Z_BUF_ERROR ? "cut off (truncated)" : "damaged"
            throw TableError("the gzip file is \(fault); copy or compress it again")
        }
        isBetweenMembers = status == Z_STREAM_END
        unpacked += output.count
        try TableLimits.check(unpacked: unpacked, packed: offset - input.count)
        return output
    }
}
