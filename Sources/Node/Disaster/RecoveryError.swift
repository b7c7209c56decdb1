/// Why a folder's shards are not recovered. Nothing was changed. The description says what to do about it.
package enum RecoveryError: Error, Hashable, Sendable {
    /// There is no node in that folder.
    case noNode(folder: String)
    /// The node has no copy of the registry yet.
    case noRegistry(folder: String)
    /// The name does not belong to another member.
    case unknownNode(name: String)
    /// The group has other surviving replicas. Recovering it on two nodes would split it.
    case severalSurvivors(group: String, nodes: [String])
    /// These shards have no surviving replica with data.
    case nothingLeft(shards: [String])
    /// The log cannot be decoded.
    case damaged(file: String)
}

extension RecoveryError: CustomStringConvertible {
    /// What is wrong, and what to do.
    package var description: String {
        switch self {
        case .noNode(let folder): "\(folder) is not a node's data folder: name one with --data"
        case .noRegistry(let folder):
            "the node in \(folder) had not finished joining: recover on another one, or restore a backup"
        case .unknownNode(let name): "no other member is called \(name): dmcheck node list shows the members"
        case .severalSurvivors(let group, let nodes):
            "\(group) is also on \(nodes.joined(separator: ", ")) and has no majority: recover on the one that is furthest "
                + "ahead, name all others with --gone, and start those again with empty folders"
        case .nothingLeft(let shards):
            "no replica is left of shard \(shards.joined(separator: ", ")): recover on a node that has one, or restore a backup"
        case .damaged(let file): "\(file) contains unreadable data: use the version that wrote it, or restore a backup"
        }
    }
}
