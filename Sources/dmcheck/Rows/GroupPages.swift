import CheckClient
import Foundation

/// The pages of a group that were read so far: their rows, a checksum of each entry, and a mark that says how far both
/// files are whole.
final class GroupPages: Sendable {
    struct Mark: Codable, Sendable {
        let progress: GroupProgress
        let rowBytes: UInt64
        let checksumBytes: UInt64
    }

    private let path: String
    private let rows: FileHandle
    private let seen: FileHandle

    /// `nil` unless an earlier run has left whole pages of this group.
    static func mark(at path: String, of group: FoundGroup) -> Mark? {
        func size(_ file: String) -> UInt64 {
            (try? FileManager.default.attributesOfItem(atPath: file)[.size]) as? UInt64 ?? 0
        }
        guard let bytes = FileManager.default.contents(atPath: path + ".mark"),
            let mark = try? JSONCoding.decode(Mark.self, from: bytes), mark.progress.group.source == group.source,
            size(path) >= mark.rowBytes, size(path + ".seen") >= mark.checksumBytes
        else { return nil }
        return mark
    }

    /// Drops what lies behind the mark.
    init(at path: String, from mark: Mark?) throws {
        func open(_ file: String, keeping bytes: UInt64) throws -> FileHandle {
            let descriptor: Int32 = Glibc.open(file, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
            guard descriptor >= 0, ftruncate(descriptor, Int(bytes)) == 0 else {
                throw CommandFailure.writing(file, errno)
            }
            return FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
        }
        self.path = path
        if mark == nil { unlink(path + ".mark") }
        rows = try open(path, keeping: mark?.rowBytes ?? 0)
        seen = try open(path + ".seen", keeping: mark?.checksumBytes ?? 0)
    }

    func checksums() throws -> Set<UInt64> {
        try seen.seek(toOffset: 0)
        return try (seen.readToEnd() ?? Data()).withUnsafeBytes { bytes in
            Set(
                stride(from: 0, to: bytes.count - 7, by: 8).lazy.map {
                    bytes.loadUnaligned(fromByteOffset: $0, as: UInt64.self)
                })
        }
    }

    func add(_ lines: [UInt8], _ checksums: [UInt64], reaching progress: GroupProgress) throws {
        let fault: Int32? =
            Terminal.writeAll(lines, to: rows.fileDescriptor)
            ?? Terminal.writeAll(checksums.withUnsafeBytes { Array($0) }, to: seen.fileDescriptor)
        if let fault { throw CommandFailure.writing(path, fault) }
        let mark = try Mark(progress: progress, rowBytes: rows.seekToEnd(), checksumBytes: seen.seekToEnd())
        try Data(JSONCoding.encode(mark)).write(to: URL(filePath: path + ".new"))
        guard rename(path + ".new", path + ".mark") == 0 else { throw CommandFailure.writing(path, errno) }
    }
}
