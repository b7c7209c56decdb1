import Foundation
import LocalCluster

/// Measurements of a node's process.
extension NodeProcess {
    var identifier: Int32 { child?.identifier ?? 0 }

    /// Stops the node, and returns whether it exited in time.
    func stop() -> Bool { Self.stop([self], seconds: Limits.stopSeconds).isEmpty }

    func figures() -> ProcessFigures { ProcessFigures(of: identifier) }

    /// The sizes of all files in the data folder, by whether they belong to a shard, in bytes.
    func diskBytes() -> (shards: Int, rest: Int) {
        var shards = 0
        var rest = 0
        for case let path as String in FileManager.default.enumerator(atPath: data) ?? .init() {
            let attributes = try? FileManager.default.attributesOfItem(atPath: "\(data)/\(path)")
            guard let attributes, attributes[.type] as? FileAttributeType == .typeRegular else { continue }
            let size = attributes[.size] as? Int ?? 0
            if path.hasPrefix("shards/") { shards += size } else { rest += size }
        }
        return (shards, rest)
    }
}
