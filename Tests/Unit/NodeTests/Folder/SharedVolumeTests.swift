import Foundation
import Node
import Testing

@Suite("A data folder on a volume that an orchestrator mounts")
struct SharedVolumeTests {
    /// The user that runs the node, and the group that may write to the volume.
    private static let user: uid_t = 12345
    private static let group: gid_t = 23456
    /// `TMPDIR` may be closed to that user.
    private static let openFolder = "/tmp"

    /// Creates a group-writable folder owned by root.
    private static func makeVolume(_ path: String) {
        mkdir(path, 0o700)
        chown(path, 0, group)
        chmod(path, 0o2770)
    }

    /// Switches this process to the node's user.
    private static func becomeUser() -> Bool {
        var groups = [group]
        return setgroups(1, &groups) == 0 && setgid(user) == 0 && setuid(user) == 0
    }

    private static func mode(_ path: String) -> Int {
        let attributes = try? FileManager.default.attributesOfItem(atPath: path)
        return (attributes?[.posixPermissions] as? NSNumber)?.intValue ?? 0
    }

    @Test(
        "a group-writable folder owned by root is accepted, and the node's files in it are private",
        .enabled(if: getuid() == 0, "only root can make such a volume"))
    func writableByGroup() async throws {
        try await withScratchFolder(in: Self.openFolder) { scratch in
            chmod(scratch, 0o755)
            let volume = scratch + "/volume"
            Self.makeVolume(volume)
            await #expect(processExitsWith: .success) { [volume = volume as String] in
                guard SharedVolumeTests.becomeUser() else { exit(2) }
                // As the program does before it opens anything.
                umask(0o077)
                for _ in 1...2 {
                    try await FolderNode.run(in: volume) { _ in }
                    for file in ["node.json", "node.db", "operator.token", "certs/ca.pem"] {
                        guard SharedVolumeTests.mode("\(volume)/\(file)") == 0o600 else { exit(3) }
                    }
                    guard SharedVolumeTests.mode(volume + "/certs") & 0o777 == 0o700 else { exit(4) }
                    // The next mount opens everything to the group again.
                    chmod(volume + "/operator.token", 0o660)
                    chmod(volume + "/certs", 0o2770)
                    chmod(volume + "/certs/ca.pem", 0o660)
                }
            }
        }
    }

    @Test(
        "its user creates operators without a token, and still owns all files after commands run by root",
        .enabled(if: getuid() == 0, "only root can make such a volume"))
    func commands() async throws {
        try await withScratchFolder(in: Self.openFolder) { scratch in
            chmod(scratch, 0o755)
            let volume = scratch + "/volume"
            Self.makeVolume(volume)
            await #expect(processExitsWith: .success) { [volume = volume as String] in
                guard SharedVolumeTests.becomeUser() else { exit(2) }
                try await FolderNode.run(in: volume) { _ in }
                guard case .stopped(let node) = try OwnedNode.find(volume) else { exit(3) }
                _ = try node.create("ann")
            }
            await #expect(processExitsWith: .success) { [volume = volume as String] in
                guard case .stopped(let node) = try OwnedNode.find(volume) else { exit(3) }
                _ = try node.create("bob")
            }
            await #expect(processExitsWith: .success) { [volume = volume as String] in
                _ = try Recovery.run(volume, gone: nil, at: "2026-01-31T00:00:00.000Z")
            }
            let files = try FileManager.default.subpathsOfDirectory(atPath: volume)
            #expect(files.contains("operator.changes") && files.contains("recoveries.log"))
            for file in files {
                let attributes = try FileManager.default.attributesOfItem(atPath: "\(volume)/\(file)")
                #expect(attributes[.ownerAccountID] as? Int == Int(Self.user), "\(file)")
            }
        }
    }

    @Test(
        "files that root restores belong to the folder's owner or the volume's group", .enabled(if: getuid() == 0),
        arguments: [true, false])
    func restore(isVolume: Bool) async throws {
        try await withScratchFolder(in: Self.openFolder) { scratch in
            chmod(scratch, 0o755)
            try await FolderNode.run(in: scratch + "/old") { try await $0.backup(to: scratch + "/b") }
            let folder = scratch + "/new"
            Self.makeVolume(folder)
            if !isVolume { chown(folder, Self.user, Self.user) }
            await #expect(processExitsWith: .success) { [scratch = scratch as String] in
                _ = try Restore.run(scratch + "/b", into: scratch + "/new")
            }
            await #expect(processExitsWith: .success) { [folder = folder as String] in
                guard SharedVolumeTests.becomeUser() else { exit(2) }
                try await FolderNode.run(in: folder) { _ in }
            }
        }
    }
}
