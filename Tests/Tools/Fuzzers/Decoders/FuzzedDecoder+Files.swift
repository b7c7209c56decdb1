import Coding
import Coordinator
import Foundation
import Node

import struct API.Backup

/// Decoders of files that an operator supplies.
extension FuzzedDecoder {
    /// A backup, as a file.
    static let backup = FuzzedDecoder("backup") { bytes throws(ViolatedGuarantee) in
        let file = "\(folder)/dmcheck-fuzzed-\(UUID().uuidString)"
        guard FileManager.default.createFile(atPath: file, contents: Data(bytes)) else {
            throw ViolatedGuarantee(description: "no file can be made at \(file)")
        }
        defer { try? FileManager.default.removeItem(atPath: file) }
        guard let (manifest, size) = try? BackupReader.check(file) else { return }
        try expect((1...1024).contains(manifest.shards), "a backup has a valid number of shards")
        try expect(size <= bytes.count, "the backup is not larger than its file")
    }

    /// The registry in a backup, or as a peer sends it.
    static let registry = FuzzedDecoder("registry") { bytes throws(ViolatedGuarantee) in
        guard let registry = try? Registry(encoded: bytes) else { return }
        try expect((0...1024).contains(registry.shardCount), "a registry has a valid number of shards")
    }

    /// An in-memory folder, if the machine has one.
    private static let folder: String = {
        FileManager.default.isWritableFile(atPath: "/dev/shm") ? "/dev/shm" : NSTemporaryDirectory()
    }()
}
