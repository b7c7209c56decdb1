import CommandIO
import Files
import Foundation
import Tables

/// A file to upload, or standard input, piece by piece.
struct FilePieces: AsyncSequence, Sendable {
    private let file: OpenFile<CommandFailure>
    /// The first piece. It is read in advance, so that a file that cannot be read fails at once.
    private let beginning: [UInt8]
    private let progress: @Sendable (Int) -> Void

    /// Opens the file and reads its first piece; `-` is standard input. Of X's archive, only the lists are read.
    init(path: String, progress: @escaping @Sendable (Int) -> Void) async throws {
        do {
            let lists: ScratchFile? = try await XArchive.lists(at: path, scratchFolder: NSTemporaryDirectory())
            file = try (lists.map { try FileChunks(rewinding: $0.number) } ?? FileChunks(at: path)).file
            withExtendedLifetime(lists) {}
            beginning = try file.read(FileChunks.size)
        } catch let error as TableError {
            throw CommandFailure("cannot read \(path)", error)
        } catch is CommandFailure {
            throw CommandFailure("cannot read \(path); check its name and permissions")
        }
        self.progress = progress
    }

    func makeAsyncIterator() -> FileChunks {
        var chunks: FileChunks = FileChunks(file, beginning: beginning)
        var sent: Int = 0
        chunks.each = { chunk in
            sent += chunk.count
            progress(sent)
        }
        return chunks
    }
}
