import Values

/// Clients that agree with each other and mostly disagree with everybody else: one person under many names, or one
/// faulty checker.
package struct AgreementGroup: Sendable {
    /// Sorted.
    package var clients: [ClientID]
    /// How many of them are quarantined.
    package var quarantined: Int
    /// Comparisons between members.
    package var inside = Agreement()
    /// Comparisons with other clients and with known answers.
    package var outside = Agreement()
    /// The invites that several members registered with, most used first.
    package var invites: [(invite: InviteID, clients: Int)]
    /// Whether it is the larger of two camps. Nothing else speaks against it.
    package var isMajority: Bool = false
    private var known = Agreement()

    /// Finds the groups, largest first. Clients that outnumber their opponents are not a group, unless quarantines
    /// or known answers speak against them, or their opponents are a group at work too.
    package static func all(among records: [ClientRecord]) -> [AgreementGroup] {
        let compared = records.filter { $0.reliability?.partners.isEmpty == false }.sorted { $0.id < $1.id }
        let clusters = Clustering(compared).clusters
        let active = clusters.map { $0.members.count { compared[$0].state != .quarantined } }
        var (suspects, others): ([Int: AgreementGroup], [Int: AgreementGroup]) = ([:], [:])
        for (index, cluster) in clusters.enumerated() where cluster.members.count > 1 {
            let group = AgreementGroup(cluster, of: compared)
            if group.isSuspect(opponents: cluster.neighbours.keys.reduce(0) { $0 + active[$1] }) {
                suspects[index] = group
            } else if group.known.compared == 0 {
                others[index] = group
            }
        }
        let majorities: [AgreementGroup] = others.compactMap { index, other in
            var group: AgreementGroup = other
            group.isMajority = clusters[index].neighbours.contains {
                suspects[$0.key] != nil && active[$0.key] > 1 && $0.value.disagreed > $0.value.agreed
            }
            return group.isMajority ? group : nil
        }
        return (suspects.values + majorities)
            .sorted { ($1.clients.count, $0.clients[0]) < ($0.clients.count, $1.clients[0]) }
    }

    private func isSuspect(opponents: Int) -> Bool {
        outside.disagreed > outside.agreed
            && (clients.count <= opponents || quarantined * 2 > clients.count || known.disagreed > known.agreed)
    }

    private init(_ cluster: Clustering.Cluster, of records: [ClientRecord]) {
        let members = cluster.members.sorted().map { records[$0] }
        clients = members.map(\.id)
        quarantined = members.count { $0.state == .quarantined }
        invites = Dictionary(grouping: members.compactMap { $0.reliability?.invite }) { $0 }
            .map { (invite: $0.key, clients: $0.value.count) }.filter { $0.clients > 1 }
            .sorted { ($1.clients, $0.invite.rawValue) < ($0.clients, $1.invite.rawValue) }
        inside = cluster.inside
        for agreement in cluster.neighbours.values { outside += agreement }
        for member in members { known += member.reliability?.known ?? Agreement() }
        outside += known
    }
}

/// Joins clients into clusters, the most strongly agreeing pairs first. Two clusters are joined only if all comparisons
/// between them agree well, so one lucky pair cannot connect liars and honest clients. O(pairs × log pairs).
private struct Clustering {
    struct Cluster {
        var members: [Int]
        var inside = Agreement()
        /// Comparisons with other clusters, by their index.
        var neighbours: [Int: Agreement] = [:]
    }

    private static let minimumAgreed = 3
    private static let minimumShare = 0.9

    /// Clusters that were absorbed are empty.
    private(set) var clusters: [Cluster]
    private var clusterOfClient: [Int]

    init(_ records: [ClientRecord]) {
        clusters = records.indices.map { Cluster(members: [$0]) }
        clusterOfClient = Array(records.indices)
        let indices = Dictionary(zip(records.map(\.id), records.indices)) { first, _ in first }
        var pairs: [(agreed: Int, one: Int, other: Int)] = []
        for (one, record) in records.enumerated() {
            for partner in record.reliability?.partners ?? [] {
                // Usually both partners have a record of the pair.
                guard let other = indices[partner.client], clusters[one].neighbours[other] == nil else { continue }
                clusters[one].neighbours[other] = partner.agreement
                clusters[other].neighbours[one] = partner.agreement
                pairs.append((partner.agreement.agreed, one, other))
            }
        }
        for pair in pairs.sorted(by: >) { joinIfAgreeing(clusterOfClient[pair.one], clusterOfClient[pair.other]) }
    }

    private mutating func joinIfAgreeing(_ one: Int, _ other: Int) {
        guard one != other, let between = clusters[one].neighbours[other], between.agreed >= Self.minimumAgreed,
            between.share >= Self.minimumShare
        else { return }
        let (small, large) = clusters[one].members.count < clusters[other].members.count ? (one, other) : (other, one)
        let absorbed = clusters[small]
        clusters[small] = Cluster(members: [])
        for member in absorbed.members { clusterOfClient[member] = large }
        clusters[large].members += absorbed.members
        clusters[large].inside += absorbed.inside
        clusters[large].inside += between
        for (neighbour, agreement) in absorbed.neighbours {
            clusters[neighbour].neighbours[small] = nil
            guard neighbour != large else { continue }
            clusters[neighbour].neighbours[large, default: Agreement()] += agreement
            clusters[large].neighbours[neighbour, default: Agreement()] += agreement
        }
    }
}
