import CheckClient
import CommandIO
import Files
import Foundation
import Tables

/// A file, or standard input, piece by piece.
struct FilePieces: AsyncSequence, Sendable {
    typealias Element = [UInt8]

    /// The first piece. It is read in advance, so that a file that cannot be read fails at once.
    let beginning: [UInt8]
    private let handle: FileHandle
    private let progress: @Sendable (Int) -> Void

    /// Opens the file and reads its first piece; `-` is standard input. Of X's archive, only the lists are read.
    init(path: String, progress: @escaping @Sendable (Int) -> Void) async throws {
        var opened: FileHandle? = path == "-" ? .standardInput : FileHandle(forReadingAtPath: path)
        do {
            if let lists = try await XArchive.lists(at: path, scratchFolder: NSTemporaryDirectory()) {
                opened = withExtendedLifetime(lists) {
                    FileHandle(fileDescriptor: dup(lists.number), closeOnDealloc: true)
                }
                try opened?.seek(toOffset: 0)
            }
        } catch let error as TableError {
            throw CommandFailure("cannot read \(path): \(error)")
        }
        guard let handle = opened, let piece = try? handle.read(upToCount: Limits.pieceBytes) ?? Data() else {
            throw CommandFailure("cannot read \(path); check its name and permissions")
        }
        beginning = Array(piece)
        self.handle = handle
        self.progress = progress
    }

    func makeAsyncIterator() -> Iterator { Iterator(beginning: beginning, handle: handle, progress: progress) }

    struct Iterator: AsyncIteratorProtocol {
        private var beginning: [UInt8]?
        private let handle: FileHandle
        private let progress: @Sendable (Int) -> Void
        private var sent = 0

        fileprivate init(beginning: [UInt8], handle: FileHandle, progress: @escaping @Sendable (Int) -> Void) {
            self.beginning = beginning
            self.handle = handle
            self.progress = progress
        }

        mutating func next() async throws -> [UInt8]? {
            let piece = try beginning.take() ?? handle.read(upToCount: Limits.pieceBytes).map { Array($0) } ?? []
            guard !piece.isEmpty else { return nil }
            sent += piece.count
            progress(sent)
            return piece
        }
    }
}
