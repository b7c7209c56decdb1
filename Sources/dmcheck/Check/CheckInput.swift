import Checks
import Cryptography
import Foundation
import Tables

/// The file of a check, read once to the end and found good. It can be read again, also if it came through a pipe.
struct CheckInput: Sendable {
    let layout: TableLayout
    /// SHA-256 of its bytes.
    let digest: [UInt8]
    private let file: FileHandle

    /// - Parameter scratchFolder: where a pipe's contents are kept, in a file without a name.
    init(_ source: DatasetSource, scratchFolder: String) async throws {
        let name: String = source.file == "-" ? "standard input" : source.file
        let given: FileHandle = try Self.open(source.file)
        var status = stat()
        let isFile: Bool =
            source.file != "-" && fstat(given.fileDescriptor, &status) == 0 && status.st_mode & S_IFMT == S_IFREG
        let copy: FileHandle? = isFile ? nil : try Self.namelessFile(in: scratchFolder)
        var hash = SHA256()
        var hasAccount: Bool = false
        let chunks = Chunks(file: given, name: name) { chunk in
            hash.update(chunk)
            if let copy, Terminal.writeAll(chunk, to: copy.fileDescriptor) != nil {
                throw CommandFailure("cannot keep a copy of \(name) in \(scratchFolder); free some space there")
            }
        }
        let options = ReadingOptions(
            purpose: .dataset, column: source.column, sheet: source.sheet, scratchFolder: scratchFolder)
        do {
            layout = try await TableReader.read(chunks, options) { _, rows in
                hasAccount = hasAccount || rows.contains { $0.user != nil }
            }
            guard hasAccount else { throw TableError.noAccount(in: layout) }
        } catch let error as TableError {
            throw CommandFailure("\(name): \(error)")
        }
        digest = hash.finalize()
        file = copy ?? given
    }

    /// The file's bytes from its beginning.
    func contents() throws -> Chunks {
        try file.seek(toOffset: 0)
        return Chunks(file: file, name: "the file") { _ in }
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

    private static func namelessFile(in folder: String) throws(CommandFailure) -> FileHandle {
        let path: String = "\(folder)/input-\(UUID().uuidString)"
        let descriptor: Int32 = Glibc.open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else {
            throw CommandFailure("cannot write in \(folder); set XDG_STATE_HOME to another folder")
        }
        unlink(path)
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
