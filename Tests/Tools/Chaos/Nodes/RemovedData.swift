import Foundation

/// Keeps the data of removed nodes while there is space, because it may explain a violation.
struct RemovedData {
    /// The new name of a removed node's data folder.
    static let name = "data.removed"

    private var kept: [(folder: String, bytes: Int)] = []

    /// - Returns: the nodes whose data was deleted to make room.
    mutating func keep(_ node: Node) -> [String] {
        let folder = "\(node.folder)/\(Self.name)"
        do {
            try FileManager.default.moveItem(atPath: node.data, toPath: folder)
        } catch {
            // The folder is a mounted small disk, which disappears with the run.
            return []
        }
        kept.append((folder, Self.size(of: folder)))
        var gone: [String] = []
        while kept.count > 1, kept.reduce(0, { $0 + $1.bytes }) > Limits.removedDataBytes {
            let oldest = kept.removeFirst()
            try? FileManager.default.removeItem(atPath: oldest.folder)
            gone.append(oldest.folder)
        }
        return gone
    }

    private static func size(of folder: String) -> Int {
        let names = (try? FileManager.default.subpathsOfDirectory(atPath: folder)) ?? []
        return names.reduce(0) { sum, name in
            let attributes = try? FileManager.default.attributesOfItem(atPath: "\(folder)/\(name)")
            return sum + (attributes?[.size] as? Int ?? 0)
        }
    }
}
