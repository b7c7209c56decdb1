import CheckClient
import CommandIO
import Cryptography
import Files
import Foundation

/// The saved pages of a group, in three files: rows, numbers such as a hash of each member's id, and a checkpoint. The
/// checkpoint says how much of the other two files is valid, and has a checksum over all three.
final class SavedPages<Progress: Codable> {
    private struct Checkpoint: Codable {
        let progress: Progress
        let rowBytes: Int
        let checksumBytes: Int
        /// Earlier releases did not write it.
        var digest: Data?
    }

    /// A file that only grows, with the hash of its contents.
    private struct Log {
        let file: OpenFile<CommandFailure>
        var hash = SHA256()

        init(_ path: String) throws {
            let descriptor: Int32 = open(path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
            guard descriptor >= 0 else { throw CommandFailure.writing(path, errno) }
            defer { close(descriptor) }
            file = try OpenFile(sharing: descriptor, shownAs: path)
        }

        mutating func truncate(to count: Int) throws {
            let blockBytes: Int = 64 << 10
            try file.truncate(to: max(0, min(count, file.size)))
            hash = SHA256()
            for offset in stride(from: 0, to: file.size, by: blockBytes) {
                hash.update(try file.read(blockBytes, at: offset))
            }
        }

        mutating func append(_ bytes: [UInt8]) throws {
            try file.write(bytes)
            hash.update(bytes)
        }
    }

    private let path: String
    private var rows: Log
    private var seen: Log
    /// How far the group has been read; `nil` before the first page.
    private(set) var progress: Progress?
    /// Whether an earlier run's pages were discarded because their bytes had changed.
    private(set) var wasDamaged: Bool = false

    /// Opens the pages of an earlier run, and drops what was written after its last checkpoint.
    init(at path: String) throws {
        self.path = path
        rows = try Log(path)
        seen = try Log(path + ".seen")
        let bytes: Data? = FileManager.default.contents(atPath: path + ".mark")
        if let bytes, let saved = try? JSONCoding.decode(Checkpoint.self, from: bytes) {
            try rows.truncate(to: saved.rowBytes)
            try seen.truncate(to: saved.checksumBytes)
            let found: Checkpoint = try checkpoint(at: saved.progress)
            let isComplete: Bool = found.rowBytes == saved.rowBytes && found.checksumBytes == saved.checksumBytes
            if isComplete, saved.digest == nil || saved.digest == found.digest {
                try add([], [], reaching: saved.progress)
                return
            }
        }
        wasDamaged = bytes != nil
        try discard()
    }

    func discard() throws {
        unlink(path + ".mark")
        try rows.truncate(to: 0)
        try seen.truncate(to: 0)
        progress = nil
    }

    func numbers() throws -> [UInt64] {
        try seen.file.read(seen.file.size, at: 0).withUnsafeBytes { bytes in
            stride(from: 0, to: bytes.count - 7, by: 8).map { bytes.loadUnaligned(fromByteOffset: $0, as: UInt64.self) }
        }
    }

    func add(_ lines: [UInt8], _ numbers: [UInt64], reaching progress: Progress) throws {
        try rows.append(lines)
        try seen.append(numbers.withUnsafeBytes { Array($0) })
        let mark: [UInt8] = try JSONCoding.encode(checkpoint(at: progress))
        try OpenFile<CommandFailure>.replace(path + ".mark", with: mark, draft: path + ".new", isDurable: false)
        self.progress = progress
    }

    private func checkpoint(at progress: Progress) throws -> Checkpoint {
        var checkpoint = Checkpoint(progress: progress, rowBytes: rows.file.size, checksumBytes: seen.file.size)
        let contents: [UInt8] = rows.hash.finalize() + seen.hash.finalize()
        checkpoint.digest = Data(SHA256.hash(try contents + JSONCoding.encode(checkpoint)))
        return checkpoint
    }
}
