import Files
import Foundation

/// The rest of a file, piece by piece.
package struct FileChunks: AsyncSequence, AsyncIteratorProtocol {
    package static let size: Int = 64 << 10

    package let file: OpenFile<CommandFailure>
    private var beginning: [UInt8]?
    /// Sees every piece first.
    package var each: ([UInt8]) throws -> Void = { _ in }

    /// - Parameter beginning: what has been read from the file already. It becomes the first piece.
    package init(_ file: OpenFile<CommandFailure>, beginning: [UInt8]? = nil) {
        self.file = file
        self.beginning = beginning
    }

    /// - Parameter path: `-` is standard input.
    package init(at path: String) throws(CommandFailure) {
        self.init(path == "-" ? try OpenFile(sharing: STDIN_FILENO, shownAs: "standard input") : try .reading(path))
    }

    /// An open file from its beginning.
    package init(rewinding descriptor: Int32) throws(CommandFailure) {
        guard lseek(descriptor, 0, SEEK_SET) == 0 else { throw .reading("the file", errno) }
        self.init(try OpenFile(sharing: descriptor, shownAs: "the file"))
    }

    package func makeAsyncIterator() -> Self { self }

    package mutating func next() async throws -> [UInt8]? {
        try Task.checkCancellation()
        let chunk: [UInt8] = try beginning.take() ?? file.read(Self.size, isPartEnough: true)
        guard !chunk.isEmpty else { return nil }
        try each(chunk)
        return chunk
    }
}
