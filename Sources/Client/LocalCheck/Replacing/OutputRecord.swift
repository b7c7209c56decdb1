import CommandIO
import Foundation

/// Remembers the answer tables that dmcheck has written, so that it can tell later whether anybody has edited one.
///
/// A cell that differs from its source may have been typed into the table, or corrected in the source. Only this
/// record tells which. It is an empty file, named after the hash of the table's contents.
struct OutputRecord {
    private static var folder: String { StateFolder.path + "-outputs" }

    private let file: String

    init(of path: String) async throws {
        let hash: [UInt8] = try await CheckInput.digest(ofFiles: [path])
        file = "\(Self.folder)/\(hash.prefix(16).map { String(format: "%02x", $0) }.joined())"
    }

    var exists: Bool { FileManager.default.fileExists(atPath: file) }

    func make() { if StateFolder.make(Self.folder) { try? "".write(toFile: file, atomically: false, encoding: .utf8) } }
}

extension OutputFile {
    /// Call it when the file was written with an answer table that has nothing but what its source has.
    package func noteWritten() async {
        if let target, !Self.isStream(target) { try? await OutputRecord(of: target).make() }
    }
}
