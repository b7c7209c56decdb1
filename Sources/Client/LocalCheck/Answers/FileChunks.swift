import CommandIO
import Foundation

/// The rest of a file, piece by piece.
struct FileChunks: AsyncSequence, AsyncIteratorProtocol {
    private static let size: Int = 64 << 10

    private let file: FileHandle
    private let name: String
    /// Sees every piece first.
    var each: ([UInt8]) throws -> Void = { _ in }

    /// - Parameter path: `-` is standard input.
    init(at path: String) throws(CommandFailure) {
        let descriptor: Int32 = path == "-" ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .reading(path, errno) }
        file = FileHandle(fileDescriptor: descriptor, closeOnDealloc: path != "-")
        name = path == "-" ? "standard input" : path
    }

    /// An open file from its beginning.
    init(rewinding descriptor: Int32) throws {
        file = FileHandle(fileDescriptor: descriptor, closeOnDealloc: false)
        name = "the file"
        try file.seek(toOffset: 0)
    }

    func makeAsyncIterator() -> Self { self }

    func next() throws -> [UInt8]? {
        try Task.checkCancellation()
        let chunk: [UInt8] = try Array(unsafeUninitializedCapacity: Self.size) { buffer, count in
            var found: Int
            repeat {
                found = read(file.fileDescriptor, buffer.baseAddress, Self.size)
            } while found < 0 && errno == EINTR
            guard found >= 0 else { throw CommandFailure.reading(name, errno) }
            count = found
        }
        guard !chunk.isEmpty else { return nil }
        try each(chunk)
        return chunk
    }
}
