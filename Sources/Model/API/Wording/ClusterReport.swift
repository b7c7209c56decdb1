import Foundation

/// A cluster's state in words, for the commands and the console: health, leaders, moves and what blocks them.
package struct ClusterReport: Sendable {
    package let cluster: Cluster
    /// In natural order. A node in a minority calls the others `unreachable`, not `dead`.
    package let members: [Cluster.Member]
    package let health: [String: String]

    /// The clock offset above which a node gives up leadership (see the Protocols page).
    private static let safeClockOffsetSeconds = 0.5

    package init(_ cluster: Cluster) {
        self.cluster = cluster
        members = cluster.members.sorted { Self.precedes($0.name, $1.name) }.map { member in
            var shown: Cluster.Member = member
            if cluster.minority == true, member.health == "dead" { shown.health = "unreachable" }
            return shown
        }
        health = Dictionary(members.map { ($0.name, $0.health) }) { first, _ in first }
    }

    /// Natural order: n2 before n10.
    package static func precedes(_ one: String, _ other: String) -> Bool {
        one.compare(other, options: .numeric) == .orderedAscending
    }

    /// The notes, the advice, and then a line that begins with the status. Scripts wait for `healthy, balanced`.
    package var summary: [String] {
        let playground: String? = cluster.playground == true ? Wording.playground : nil
        let lines: [String] = [playground].compactMap(\.self) + notes + [zoneTolerance, advice].compactMap(\.self)
        guard status == .healthy else { return lines + ["\(status.rawValue): \(explanation)"] }
        let spare: [String] = cluster.survivesFailures.map { [tolerance(of: $0)] } ?? []
        return lines + spare + [cluster.balanced ? "healthy, balanced" : "healthy, not balanced"]
    }

    /// What is wrong or under way. Empty if all is well.
    package var notes: [String] {
        var lines: [String] = []
        if cluster.minority == true {
            lines.append(
                "the node that answers is in a minority: the others may be serving; ask one of them with --url")
        }
        lines += members.compactMap(healthNote)
        for member in members {
            if let others = member.noTCPTo {
                lines.append("\(member.name) has no TCP connection to \(others.joinedWithAnd)")
            }
            if member.state == "joining", member.health == "dead" {
                lines.append(
                    "\(member.name) cannot be reached at \(member.peer): check its --advertise and its firewall")
            }
            if let senders = blockedSenders(to: member) {
                lines.append(
                    "\(member.name) gets no UDP from \(senders.joined(separator: ", ")), although TCP works: open UDP for "
                        + "\(member.peer) and the other peer ports")
            }
            if let offset = member.clockOffsetSeconds, abs(offset) > Self.safeClockOffsetSeconds {
                lines.append("\(member.name)'s clock is \(Wording.number(offset)) s off: it leads only if no other can")
            }
        }
        if let versionNote { lines.append(versionNote) }
        lines += addressNotes + warnings.map { "warning: \($0)" }
        lines += voterNotes + cluster.shards.flatMap(stalls)
        lines += damage(includingReplaced: true)
        if let note = Wording.capacity(of: cluster.members) { lines.append(note) }
        if let end = cluster.formerAuthorityEndsAt { lines.append(Wording.formerAuthority(endsAt: end)) }
        if cluster.underReplicated > 0 {
            lines.append("under-replicated: \(cluster.underReplicated) of \(cluster.shards.count) shards")
        }
        return lines + moves
    }

    private var versionNote: String? {
        let names: [String] = members.filter { $0.holdsVersionBack == true }.map(\.name)
        guard !names.isEmpty else { return nil }
        return "the state version stays at \(cluster.stateVersion) until you upgrade or remove \(names.joinedWithAnd)"
    }

    private func healthNote(on member: Cluster.Member) -> String? {
        if member.blocked == true { return "\(member.name) does not answer over TCP, although it was just heard" }
        guard member.health != "alive" else { return nil }
        let reason = member.diskStalled == true ? ": its disk does not answer" : ""
        return "\(member.name) is \(member.health)"
            + (member.state == "lost" ? ", and \(replacement(of: member))" : reason)
    }

    /// What has become of a lost member's replicas.
    private func replacement(of member: Cluster.Member) -> String {
        let held = cluster.shards.filter { $0.replicas.contains { $0.node == member.name } }
        guard !held.isEmpty else { return "replaced" }
        let hasSuccessor = held.contains { shard in
            shard.target.count >= shard.replicas.count { $0.role == "voter" } || shard.move?.stage == "joint"
        }
        return hasSuccessor ? "is being replaced" : "its shards wait, because no other node can take over"
    }

    /// One line for the running moves, and one for each set of nodes that blocks the others.
    private var moves: [String] {
        let blocked: [Cluster.Shard] = cluster.shards.filter { $0.move?.stage == "waiting" }
        let waits: [String] = Dictionary(grouping: blocked) { unreachableNodes(of: $0).sorted(by: Self.precedes) }
            .map { nodes, shards in
                let awaited: String = nodes.isEmpty ? "a node" : nodes.joinedWithAnd
                return "rebalancing waits for \(awaited): \(Self.briefly(shards.map(\.id)))"
            }.sorted()
        let running: [String] = cluster.shards.filter { $0.move?.stage != "waiting" }.compactMap { shard in
            move(of: shard).map { "shard \(shard.id) \($0)" }
        }
        guard !running.isEmpty else { return waits }
        let more: String = running.count > Self.movesShown ? "; and \(running.count - Self.movesShown) more" : ""
        return ["moving: \(running.prefix(Self.movesShown).joined(separator: "; "))\(more)"] + waits
    }

    /// Names shards, or only counts them if their ids would fill more than half a line.
    static func briefly(_ ids: [String]) -> String {
        let named: String = Wording.shards(ids)
        return named.count <= 50 ? named : Wording.count(ids.count, "shard")
    }

    /// The nodes that hold a shard, such as "n2 (leader), n1, n3 (dead)".
    package func holders(of shard: Cluster.Shard) -> String {
        let others: [String] = shard.replicas.filter { $0.node != shard.leader }.map { replica in
            let state: String = health[replica.node] ?? "unknown"
            guard state == "alive" else { return "\(replica.node) (\(state))" }
            if replica.fault != nil { return "\(replica.node) (not working)" }
            return replica.role == "learner" ? "\(replica.node) (learner)" : replica.node
        }
        let leader: [String] = shard.leader.map { ["\($0) (leader)"] } ?? []
        return (leader + others.sorted(by: Self.precedes)).joined(separator: ", ")
    }

    /// The same for a shard's id; `nil` if the cluster has no such shard.
    package func holders(ofShard id: String) -> String? { cluster.shards.first { $0.id == id }.map(holders(of:)) }

    func tolerance(of failures: Int) -> String {
        guard failures == 0 else { return "survives the failure of \(failures == 1 ? "1 node" : "\(failures) nodes")" }
        let drained: String? = members.first { $0.state == "draining" }?.name
        return "cannot survive the failure of a node"
            + (drained.map { ": add one, or run dmcheck node undrain \($0)" } ?? "")
    }

    /// Says for each zone whether the cluster survives its loss; `nil` without zones, and during an outage.
    package var zoneTolerance: String? {
        guard let zones = cluster.zones, status != .unavailable else { return nil }
        func names(survived: Bool) -> String? {
            let names = zones.filter { $0.survivesLoss == survived }
                .map { $0.name.isEmpty ? "the nodes without a zone" : "zone \($0.name)" }
            return names.isEmpty ? nil : names.joined(separator: " or ")
        }
        let parts = [
            names(survived: true).map { "survives the loss of \($0)" },
            names(survived: false).map { "cannot survive the loss of \($0)" },
        ]
        return parts.compactMap(\.self).joined(separator: ", but ")
    }

    /// One line for each finding of damage. Damaged checksums come first, because their way back keeps all writes.
    package func damage(includingReplaced: Bool) -> [String] {
        let all: [Finding] = findings.filter { includingReplaced || !$0.damage.replaced }
        return (all.filter(\.damage.isInChecksums) + all.filter { !$0.damage.isInChecksums }).map { node, damage in
            let part: String = damage.shard.map { "shard \($0)" } ?? "the log"
            let next: String = damage.replaced ? "it was replaced, but check that disk" : remedy(for: damage)
            return "damaged: \(part) on \(node) (\(damage.detail)); \(next)"
        }
    }

    private typealias Finding = (node: String, damage: Cluster.Damage)

    private var findings: [Finding] { members.flatMap { member in (member.damage ?? []).map { (member.name, $0) } } }

    /// The way back that loses least.
    private func remedy(for damage: Cluster.Damage) -> String {
        let shard: Cluster.Shard? = cluster.shards.first { $0.id == damage.shard }
        let related: [Finding] = findings.filter { !$0.damage.replaced && $0.damage.shard == damage.shard }
        let damaged: [String] = related.map(\.node)
        let holders: [String] = shard?.replicas.map(\.node) ?? members.map(\.name)
        let intact: [String] = holders.filter { !damaged.contains($0) }
        let absent: [String] = intact.filter { health[$0] != "alive" }
        let voters: [String] = shard?.replicas.filter { $0.role != "learner" }.map(\.node) ?? holders
        let isServed: Bool = shard == nil || shard?.leader != nil
        let good: Int = voters.count { intact.contains($0) && !absent.contains($0) }
        // Damaged replicas that still run are replaced one after the other.
        if 2 * good > voters.count || isServed && good > 0 && voters.count > 2 && absent.isEmpty {
            return "the other nodes replace it"
        }
        if !absent.isEmpty { return "start \(absent.joined(separator: " and ")), so that it can be replaced" }
        if damage.isInChecksums {
            return "stop that node, delete that file and start the node again; the database then counts as right "
                + "without proof"
        }
        if let whole = related.first(where: \.damage.isInChecksums) {
            return "first follow the advice for \(whole.node), whose copy may be whole"
        }
        guard let shard else { return "run dmcheck backup now, while the node runs, and then dmcheck restore" }
        guard let best = shard.replicas.filter({ intact.contains($0.node) }).max(by: { $0.applied < $1.applied }) else {
            return "no node has a good copy, so restore a backup with dmcheck restore"
        }
        // A damaged leader would go on acknowledging writes that the good copy does not get.
        let stopped: String = isServed ? holders.joined(separator: " and ") : best.node
        // A replica that has stopped does not report how far it got.
        let lag: String = shard.replicas.contains { $0.applied > best.applied } ? "is" : "may be"
        return "\(best.node) has a good copy, but it \(lag) behind the damaged ones, and the writes that it lacks are "
            + "lost. To overwrite the others with it, stop \(stopped), run dmcheck shard recover --accept-data-loss "
            + "--shard \(shard.id) --data DIR with the folder of \(best.node), and start \(stopped) again"
    }

    /// One line for each shard whose replicas have different digests.
    package var differingDigests: [String] {
        cluster.shards.compactMap { shard in
            let digests: [String] = shard.replicas.compactMap(\.digest)
            guard Set(digests).count > 1 else { return nil }
            let majority: String? = digests.first { digest in digests.count { $0 == digest } > shard.replicas.count / 2
            }
            let nodes: String = shard.replicas.filter { $0.digest != nil && $0.digest != majority }.map(\.node)
                .sorted(by: Self.precedes).joined(separator: " and ")
            return majority == nil
                ? "shard \(shard.id) differs between \(nodes), and no majority agrees; see Runbooks.md"
                : "shard \(shard.id) on \(nodes) differs from the majority; it will be replaced"
        }
    }

    /// Describes the digests that are still being computed; `nil` if there are none.
    package var pendingDigests: String? {
        let pending: [String] = cluster.shards.filter { $0.replicas.contains { $0.digestPending == true } }.map(\.id)
        return pending.isEmpty ? nil : "reading \(Wording.shards(pending))"
    }

    /// Names the shards with a leader in which a voter on a live node has no digest; `nil` if there are none.
    package var missingDigests: String? {
        let alive: Set<String> = Set(members.filter { $0.health == "alive" }.map(\.name))
        let lacking: [String] = cluster.shards.filter { shard in
            shard.leader != nil
                && shard.replicas.contains { $0.role != "learner" && alive.contains($0.node) && $0.digest == nil }
        }.map(\.id)
        return lacking.isEmpty ? nil : Wording.shards(lacking)
    }

    /// Maximum moves in the summary. `shard list` shows all.
    private static let movesShown = 4

    /// Describes the replicas and leaderships that a node still has; `nil` once it is drained.
    package func holdings(of node: String) -> String? {
        guard let member = members.first(where: { $0.name == node }) else { return nil }
        guard member.shards > 0 || member.leaders > 0 else { return nil }
        let waiting = cluster.shards.filter { shard in
            shard.replicas.contains { $0.node == node } && shard.move?.stage == "waiting"
        }
        let why = waiting.first.flatMap { shard in move(of: shard).map { "; shard \(shard.id) \($0)" } } ?? ""
        return "\(node) still has \(member.shards) shards and leads \(member.leaders)\(why)"
    }

    /// Describes the shards still moving to a node; `nil` once it has its share. Ignores moves blocked by other nodes.
    package func arrivals(at node: String) -> String? {
        guard let member = members.first(where: { $0.name == node }) else { return "\(node) is not a member" }
        guard member.state != "joining" else { return "\(node) is joining" }
        let coming = cluster.shards.filter { isComing($0, to: node) }
        guard let first = coming.first else { return nil }
        let shards = Wording.shards(coming.map(\.id))
        return "\(node) is waiting for \(shards)" + (move(of: first).map { "; shard \(first.id) \($0)" } ?? "")
    }

    private func isComing(_ shard: Cluster.Shard, to node: String) -> Bool {
        guard shard.target.contains(node), let move = shard.move else { return false }
        if move.to == node { return true }
        let role = shard.replicas.first { $0.node == node }?.role
        return move.stage != "waiting" && (role != "voter" || move.stage == "joint")
    }

    /// One line for each shard that has no leader or whose move is blocked.
    package var waiting: [String] {
        cluster.shards.compactMap { shard in
            if shard.leader == nil {
                let absent = unreachableNodes(of: shard).joined(separator: " and ")
                return "shard \(shard.id) has no leader" + (absent.isEmpty ? "" : ": it waits for \(absent)")
            }
            guard shard.move?.stage == "waiting" else { return nil }
            return move(of: shard).map { "shard \(shard.id) \($0)" }
        }
    }

    /// Describes a shard's move; `nil` if there is none.
    package func move(of shard: Cluster.Shard) -> String? {
        guard let move = shard.move else { return nil }
        guard move.stage != "waiting" else {
            let absent = unreachableNodes(of: shard)
            return "waits" + (absent.isEmpty ? "" : " for \(absent.joined(separator: " and "))")
        }
        let direction = move.to.map { "to \($0): " } ?? ""
        return direction + move.stage + (move.percent.map { " \($0) %" } ?? "")
            + (move.stalledSeconds == nil ? "" : ", stalled")
    }

    /// One line for each of the shard's replicas that makes no replication progress.
    private func stalls(of shard: Cluster.Shard) -> [String] {
        shard.replicas.compactMap { replica in
            guard let seconds = replica.stalledSeconds else { return nil }
            return "stalled: shard \(shard.id) on \(replica.node) has made no progress for "
                + "\(Wording.duration(seconds: Double(seconds))); see the log of \(shard.leader ?? "its leader")"
        }
    }

    /// The shard's current and target nodes that are not alive.
    private func unreachableNodes(of shard: Cluster.Shard) -> [String] {
        var names: [String] = []
        for name in shard.replicas.map(\.node) + shard.target + [shard.move?.to].compactMap(\.self)
        where !names.contains(name) && health[name] != "alive" {
            names.append(name)
        }
        return names.map { "\($0) (\(health[$0] ?? "unknown"))" }
    }

    /// The number of shards that are moving to a node. A blocked move does not count.
    package func arriving(at node: String) -> Int {
        cluster.shards.count { $0.move?.to == node && $0.move?.stage != "waiting" }
    }

    package func leaving(_ node: String) -> Int {
        cluster.shards.count { shard in
            shard.replicas.contains { $0.node == node } && !shard.target.isEmpty && !shard.target.contains(node)
        }
    }
}

extension Cluster.Damage {
    fileprivate var isInChecksums: Bool { detail.contains("-sums: ") }
}

extension Wording {
    /// Says why volunteers wait for new leases, if they do.
    package static func capacity(of members: [Cluster.Member]) -> String? {
        guard members.contains(where: { $0.atCapacity == true }) else { return nil }
        func nodes(_ cause: BottleneckCause) -> String? {
            let names = members.filter { $0.bottleneck == cause.rawValue }.map(\.name)
            return names.isEmpty ? nil : names.sorted(by: ClusterReport.precedes).joinedWithAnd
        }

        let faults = [
            nodes(.disk).map { "the disk of \($0) is slow" },
            nodes(.copy).map { "the copy of a shard to \($0) is slow" },
        ].compactMap(\.self)
        guard faults.isEmpty else {
            return "volunteers wait for new leases, because \(faults.joinedWithAnd): "
                + "see \"A cluster at its capacity\" in Monitoring.md"
        }
        return
            "the cluster is at its capacity, so volunteers wait for new leases; more of them would not speed the work up"
            + (nodes(.work).map { "; only \($0) cannot keep up" } ?? "")
    }
}
