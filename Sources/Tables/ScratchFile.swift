import Foundation

/// A temporary file without a name, so that nothing is left behind when the process ends.
final class ScratchFile {
    let descriptor: Int32
    private(set) var size: Int = 0
    private let folder: String

    init(in folder: String) throws(TableError) {
        let (descriptor, path) = try Self.create(in: folder)
        unlink(path)
        self.descriptor = descriptor
        self.folder = folder
    }

    deinit { close(descriptor) }

    /// Creates an empty file that only its owner can read. The caller closes and removes it.
    static func create(in folder: String) throws(TableError) -> (descriptor: Int32, path: String) {
        let path = "\(folder)/table-\(UUID().uuidString)"
        let descriptor = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw failure(in: folder) }
        return (descriptor, path)
    }

    static func failure(in folder: String) -> TableError {
        .local(
            "a temporary file in \(folder) cannot be used (\(String(cString: strerror(errno)))); "
                + "check the folder and its free space")
    }

    func append(_ bytes: [UInt8]) throws(TableError) {
        var rest = bytes[...]
        while !rest.isEmpty {
            let written = rest.withUnsafeBytes { pwrite(descriptor, $0.baseAddress, $0.count, off_t(size)) }
            if written < 0, errno == EINTR { continue }
            guard written > 0 else { throw Self.failure(in: folder) }
            size += written
            rest = rest.dropFirst(written)
        }
    }

    /// Up to `count` bytes; none at the end of the file.
    func read(at offset: Int, count: Int = TableLimits.blockBytes) throws(TableError) -> [UInt8] {
        guard let bytes = Self.read(descriptor, at: offset, count: count) else { throw Self.failure(in: folder) }
        return bytes
    }

    static func read(_ descriptor: Int32, at offset: Int, count: Int) -> [UInt8]? {
        var result = 0
        let bytes = [UInt8](unsafeUninitializedCapacity: count) { buffer, filled in
            repeat {
                result = pread(descriptor, buffer.baseAddress, count, off_t(offset))
            } while result < 0 && errno == EINTR
            filled = max(result, 0)
        }
        return result < 0 ? nil : bytes
    }
}
