import API
import Values

/// What this node has found out by dialling its `--join` and the addresses that the members advertise.
package struct AddressFindings: Sendable {
    /// This node's name.
    package var node: String = ""
    /// The addresses of `--join` at which a member of another cluster answers.
    package var otherCluster: Set<HostPort> = []
    /// Where the members answer that do not answer at their advertised address, by their names.
    package var reachedOnlyAt: [String: HostPort] = [:]

    package init() {}

    func added(to cluster: Cluster) -> Cluster {
        var cluster = cluster
        for (index, member) in cluster.members.enumerated() {
            // Without a majority, a member cannot record a new address, so `peer` may be one that it has given up.
            if cluster.minority != true {
                cluster.members[index].reachedOnlyAt = reachedOnlyAt[member.name]?.description
            }
            if member.name == node, !otherCluster.isEmpty {
                cluster.members[index].otherClusterAt = otherCluster.map(\.description).sorted()
            }
        }
        return cluster
    }
}
