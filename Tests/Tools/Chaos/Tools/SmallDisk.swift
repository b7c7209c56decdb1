import Foundation
import LocalCluster

/// A small in-memory file system that is mounted as the data folder of a stopped node.
struct SmallDisk: Sendable {
    /// The data folder.
    let path: String

    private var large: String { path + ".large" }
    private var filler: String { path + "/filler" }

    /// Whether a file system may be mounted.
    static func isPermitted(in folder: String) async -> Bool {
        let path = folder + "/probe"
        guard mkdir(path, 0o700) == 0 else { return false }
        defer { rmdir(path) }
        do {
            try await ChildProcess.run(["mount", "-t", "tmpfs", "-o", "size=64k", "tmpfs", path])
            try await ChildProcess.run(["umount", path])
            return true
        } catch {
            return false
        }
    }

    /// Moves a data folder to a disk with little free space.
    func moveIn() async throws {
        let bytes = try FileManager.default.subpathsOfDirectory(atPath: path).reduce(0) { sum, name in
            let attributes = try FileManager.default.attributesOfItem(atPath: "\(path)/\(name)")
            return sum + (attributes[.size] as? Int ?? 0)
        }
        try FileManager.default.moveItem(atPath: path, toPath: large)
        mkdir(path, 0o700)
        // A node that has fallen behind needs room for a copy of its shards.
        let size = 2 * (bytes >> 10) + Limits.smallDiskKiB
        try await ChildProcess.run(["mount", "-t", "tmpfs", "-o", "mode=700,size=\(size)k", "tmpfs", path])
        try await ChildProcess.run(["cp", "-a", large + "/.", path])
        try FileManager.default.removeItem(atPath: large)
    }

    /// Fills the remaining space.
    func fill() {
        let file = open(filler, O_WRONLY | O_CREAT | O_APPEND, 0o600)
        guard file >= 0 else { return }
        defer { close(file) }
        for size in [65536, 4096, 1] {
            let bytes = [UInt8](repeating: 0, count: size)
            while write(file, bytes, size) > 0 {}
        }
    }

    func free() { unlink(filler) }

    /// Restores the folder, even after an interrupted move in either direction.
    func putBack() async throws {
        if FileManager.default.fileExists(atPath: large) {
            // The original on the large disk stays until its copy is complete.
            if isMounted { try await ChildProcess.run(["umount", path]) }
            rmdir(path)
            try FileManager.default.moveItem(atPath: large, toPath: path)
        } else if isMounted {
            try await moveOut()
        }
    }

    private var isMounted: Bool {
        var (own, outer) = (stat(), stat())
        return stat(path, &own) == 0 && stat(path + "/..", &outer) == 0 && own.st_dev != outer.st_dev
    }

    /// Moves the whole folder back to the large disk, as in the runbook.
    func moveOut() async throws {
        try await ChildProcess.run(["cp", "-a", path + "/.", large])
        try await ChildProcess.run(["umount", path])
        rmdir(path)
        try FileManager.default.moveItem(atPath: large, toPath: path)
    }
}
