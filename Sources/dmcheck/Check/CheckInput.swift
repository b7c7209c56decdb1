import Checks
import Cryptography
import Files
import Foundation
import Tables

/// The file of a check, read once to the end and found good. It is read again from a copy, which nobody changes.
struct CheckInput: Sendable {
    let layout: TableLayout
    let options: ReadingOptions
    /// SHA-256 of its bytes.
    let digest: [UInt8]
    let file: ScratchFile
    /// The number of rows with an account.
    let accounts: Int

    /// - Parameters:
    ///   - merged: what is read in place of the source's file.
    ///   - scratchFolder: where the copy is kept, in a file without a name.
    init(
        _ source: DatasetSource, merged: TableUpdate.Merged? = nil, scratchFolder: String,
        each: ([TableRow]) throws -> Void
    ) async throws {
        options = ReadingOptions(purpose: .dataset, choices: source.choices, scratchFolder: scratchFolder)
        var hash = SHA256()
        var accounts: Int = 0
        do {
            let copy: ScratchFile = try .nameless(in: scratchFolder)
            let chunks = Chunks(file: try Self.open(merged?.path ?? source.file), name: source.name) { chunk in
                hash.update(chunk)
                try copy.write(chunk)
            }
            layout = try await TableReader.read(chunks, options) { _, rows in
                accounts += rows.count { $0.user != nil }
                try each(rows)
            }
            guard accounts > 0 else { throw TableError.noAccount(in: layout) }
            file = copy
        } catch let error as TableError {
            throw CommandFailure("\(source.name): \(error)")
        }
        (digest, self.accounts) = (merged?.digest ?? hash.finalize(), accounts)
        try merged?.verify(self, name: source.name)
    }

    /// The file's bytes from its beginning.
    func contents() throws -> Chunks {
        let handle = FileHandle(fileDescriptor: file.number, closeOnDealloc: false)
        try handle.seek(toOffset: 0)
        return Chunks(file: handle, name: "the file") { _ in }
    }

    /// SHA-256 of a file.
    static func digest(ofFile path: String) async throws -> [UInt8] {
        var hash = SHA256()
        for try await chunk in Chunks(file: try open(path), name: path, each: { _ in }) { hash.update(chunk) }
        return hash.finalize()
    }

    private static func open(_ path: String) throws(CommandFailure) -> FileHandle {
        guard path != "-" else { return .standardInput }
        let descriptor: Int32 = Glibc.open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw unreadable(path) }
        return FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
    }

    private static func unreadable(_ name: String) -> CommandFailure {
        CommandFailure(
            "cannot read \(name): \(String(cString: strerror(errno)).lowercased()); check its name and permissions")
    }

    /// The rest of a file, piece by piece. `each` sees every piece first.
    struct Chunks: AsyncSequence, AsyncIteratorProtocol {
        private static let size: Int = 64 << 10

        let file: FileHandle
        let name: String
        let each: ([UInt8]) throws -> Void

        func makeAsyncIterator() -> Self { self }

        func next() throws -> [UInt8]? {
            try Task.checkCancellation()
            let chunk: [UInt8] = try Array(unsafeUninitializedCapacity: Self.size) { buffer, count in
                var found: Int
                repeat {
                    found = read(file.fileDescriptor, buffer.baseAddress, Self.size)
                } while found < 0 && errno == EINTR
                guard found >= 0 else { throw unreadable(name) }
                count = found
            }
            guard !chunk.isEmpty else { return nil }
            try each(chunk)
            return chunk
        }
    }
}
