import Coding
import Consensus
import HashRing
import ShardMessages
import Values
import Wire

extension Registry {
    /// A token that lets nodes join. Only the digest of its secret is stored.
    package struct JoinToken: Hashable, Sendable, NumberedRecord {
        /// SHA-256 of the secret.
        package var digest: [UInt8]
        /// The number of nodes that may use it.
        package var uses: Int
        package var expiresAt: Timestamp
        /// Nodes that have used it, in order: a use that is repeated counts once.
        package var nodes: [NodeID]

        package init(digest: [UInt8], uses: Int, expiresAt: Timestamp, nodes: [NodeID]) {
            self.digest = digest
            self.uses = uses
            self.expiresAt = expiresAt
            self.nodes = nodes
        }

        package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
            try Self(
                digest: coder.field(1, \.digest), uses: coder.field(2, \.uses), expiresAt: coder.time(3, \.expiresAt),
                nodes: coder.repeated(4, \.nodes))
        }
    }

    /// Adds a node that presents a valid token. For an existing member with a valid token and its original key, updates
    /// the addresses instead. That happens when a member returns or its first answer was lost.
    mutating func join(_ newcomer: Member, with digest: [UInt8]) -> RegistryOutcome {
        guard let position = joinTokens.firstIndex(where: { $0.digest == digest && $0.expiresAt > time }),
            joinTokens[position].nodes.contains(newcomer.node)
                || joinTokens[position].nodes.count < joinTokens[position].uses
        else { return .refused(.noJoinToken) }
        if let refusal = refusal(of: newcomer) { return .refused(refusal) }
        if let known = member(newcomer.node) {
            let outcome = put(updated(known, by: newcomer))
            if case .done = outcome { noteUse(ofTokenAt: position, by: newcomer.node) }
            return outcome
        }
        guard Member.isName(newcomer.name) else { return .refused(.badName) }
        guard member(named: newcomer.name) == nil else { return .refused(.nameTaken) }
        guard members.count < Limits.members else { return .refused(.tooManyMembers) }
        noteUse(ofTokenAt: position, by: newcomer.node)
        removedNames.removeAll { $0 == newcomer.name }
        insert(newcomer, as: .joining)
        return .done
    }

    /// Why the node cannot be a member, whatever admits it.
    func refusal(of newcomer: Member) -> RegistryRefusal? {
        guard !removed.contains(newcomer.node) else { return .removedNode }
        guard newcomer.stateVersion >= stateVersion else { return .tooOld }
        return members.allSatisfy { ($0.node == newcomer.node) == ($0.key == newcomer.key) } ? nil : .otherKey
    }

    mutating func insert(_ newcomer: Member, as state: ClusterView.MemberState) {
        var member = newcomer
        member.state = state
        member.isLeaving = false
        member.joined = version + 1
        members.insert(member, at: members.firstIndex { $0.node > member.node } ?? members.endIndex)
        insertReplica(of: .registry, on: member.node)
        changed(configuration: false)
    }

    private mutating func noteUse(ofTokenAt position: Int, by node: NodeID) {
        guard !joinTokens[position].nodes.contains(node) else { return }
        joinTokens[position].nodes.append(node)
        changed(configuration: false)
    }

    /// Updates a member's addresses, zone, weight and name. Never adds a member.
    mutating func move(_ member: Member) -> RegistryOutcome {
        guard let known = self.member(member.node) else { return .refused(.unknownMember) }
        guard known.key == member.key else { return .refused(.otherKey) }
        return put(updated(known, by: member))
    }

    /// Merges a member's own description into its record. A member cannot change its state, and an invalid or taken
    /// name is ignored.
    func updated(_ known: Member, by own: Member) -> Member {
        var member = own.withClusterFields(of: known)
        let isTaken = members.contains { $0.node != known.node && $0.name == own.name }
        if isTaken || !Member.isName(own.name) { member.name = known.name }
        if stateVersion < StateVersion.clusterSecret { member.secretDigest = [] }
        return member
    }

    mutating func put(_ member: Member) -> RegistryOutcome {
        guard let position = members.firstIndex(where: { $0.node == member.node }) else {
            return .refused(.unknownMember)
        }
        guard members[position] != member else { return .done }
        guard member.stateVersion >= stateVersion else { return .refused(.tooOld) }
        members[position] = member
        if member.state != .active || member.isLeaving { pins.removeAll { $0.node == member.node } }
        changed(configuration: false)
        return .done
    }

    /// Changes a member's state. A leaving member never becomes active again.
    mutating func setState(
        _ node: NodeID, _ state: ClusterView.MemberState, leaving: Bool, isCompromised: Bool
    ) -> RegistryOutcome {
        guard var member = member(node) else { return .refused(.unknownMember) }
        guard !member.isLeaving || state != .active else { return .done }
        if state == .draining || leaving {
            let others = members.contains { $0.node != node && $0.state == .active && !$0.isLeaving }
            guard others else { return .refused(.lastMember) }
            guard mayDrain(member) else { return .refused(.nowhereToGo) }
            let takesOperators = leaving && operators.contains { $0.node == node }
            guard !takesOperators || operators.contains(where: { $0.node != node }) else {
                return .refused(.onlyItsOperator)
            }
        }
        if leaving { bar(member, isCompromised: isCompromised) }
        member.state = state
        member.isLeaving = member.isLeaving || leaving
        member.isCompromised = member.isCompromised || isCompromised
        return put(member)
    }

    /// Whether a member may be drained. While another one is draining, enough active nodes must remain for all
    /// replicas.
    private func mayDrain(_ member: Member) -> Bool {
        let others = members.filter { $0.node != member.node }
        guard member.state == .active, others.contains(where: { $0.state == .draining || $0.isLeaving }) else {
            return true
        }
        return others.count { $0.state == .active && !$0.isLeaving } >= replicationFactor
    }

    /// How many failures of nodes the placement allows for, with the member active or without it.
    package func failuresAllowedFor(_ member: Member, isActive: Bool) -> Int {
        let others: Int = members.count { $0.node != member.node && $0.state == .active && !$0.isLeaving }
        return max(0, min(replicationFactor, others + (isActive ? 1 : 0)) - 1) / 2
    }

    /// Removes a member that holds no replica.
    ///
    /// The node keeps its copy of the keys, so the same entry rotates the gossip key and the authority. It also revokes
    /// all join tokens: with the old authority's key, an attacker could impersonate the cluster to their holders.
    mutating func remove(_ node: NodeID, gossipKey: [UInt8], authority: ClusterSecrets.Authority) -> RegistryOutcome {
        guard let position = members.firstIndex(where: { $0.node == node }) else { return .done }
        guard members[position].isLeaving, !holdsAnything(node) else { return .refused(.stillHolding) }
        let isCompromised: Bool = members.remove(at: position).isCompromised
        if stateVersion >= StateVersion.clusterSecret {
            secrets.noteSuccession(to: authority)
            if isCompromised { for invite in invites { _ = revokeInvite(InviteID(digest: invite.digest)) } }
        }
        revokeOperators(of: node)
        removed.append(node)
        if removed.count > Limits.removedNodes { removed.removeFirst() }
        secrets.installGossip(gossipKey, at: version + 1)
        secrets.install(authority)
        joinTokens = []
        changed(configuration: false)
        return .done
    }

    /// Whether the node holds any replica.
    func holdsAnything(_ node: NodeID) -> Bool { replicas.contains { $0.node == node } }

    mutating func createJoinToken(_ token: JoinToken) -> RegistryOutcome {
        joinTokens.removeAll { $0.expiresAt <= time || $0.nodes.count >= $0.uses && $0.digest != token.digest }
        if joinTokens.contains(where: { $0.digest == token.digest }) { return .done }
        guard joinTokens.count < Limits.joinTokens else { return .refused(.tooManyJoinTokens) }
        joinTokens.append(token)
        changed(configuration: false)
        return .done
    }

    mutating func rotateGossip(_ key: [UInt8]) -> RegistryOutcome {
        secrets.installGossip(key, at: version + 1)
        changed(configuration: false)
        return .done
    }

    mutating func promoteGossip(_ number: UInt32) -> RegistryOutcome {
        if secrets.promoteGossip(number, at: version + 1) { changed(configuration: false) }
        return .done
    }

    /// A replica of a group and its node. Ids are never reused, so a node that lost its disk cannot vote under its old
    /// id.
    package struct Replica: Hashable, Sendable, NumberedRecord {
        package var group: GroupKey
        package var id: ReplicaID
        package var node: NodeID

        package init(group: GroupKey, id: ReplicaID, node: NodeID) {
            self.group = group
            self.id = id
            self.node = node
        }

        package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
            try Self(group: coder.field(1, \.group), id: coder.field(2, \.id), node: coder.field(3, \.node))
        }
    }

    /// An operator's choice of a shard's leader.
    struct Pin: Hashable, Sendable, NumberedRecord {
        var shard: ShardID
        var node: NodeID

        static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
            try Self(shard: coder.field(1, \.shard), node: coder.field(3, \.node))
        }
    }

    /// The member of that id.
    package func member(_ node: NodeID) -> Member? { members.first { $0.node == node } }

    /// The member of that name.
    package func member(named name: String) -> Member? { members.first { $0.name == name } }

    /// The replicas of one group, in order of ids.
    package func replicas(of group: GroupKey) -> ArraySlice<Replica> {
        let start = replicas.partitioningIndex { $0.group >= group }
        let end = replicas[start...].firstIndex { $0.group > group } ?? replicas.endIndex
        return replicas[start..<end]
    }

    /// The node that holds a replica; `nil` for one that was removed or is not known yet.
    func node(of replica: ReplicaID, in group: GroupKey) -> NodeID? {
        replicas(of: group).first { $0.id == replica }?.node
    }

    /// The replica of a group that a node holds.
    package func replica(of group: GroupKey, on node: NodeID) -> ReplicaID? {
        replicas(of: group).first { $0.node == node }?.id
    }

    /// Every group in order.
    var groups: [GroupKey] { [.registry] + ShardID.all(count: shardCount).map { .shard($0) } }

    // MARK: Changes

    mutating func layOut(_ layout: Layout) -> RegistryOutcome {
        guard shardCount == 0 else { return .done }
        shardCount = layout.shardCount
        replicationFactor = layout.replicationFactor
        secrets = layout.secrets
        replicas = groups.map { Replica(group: $0, id: Layout.firstReplica, node: layout.node) }
        nextReplica = Layout.firstReplica.rawValue + 1
        changed(configuration: false)
        return .done
    }

    mutating func addReplica(of group: GroupKey, on node: NodeID) -> RegistryOutcome {
        guard member(node) != nil, Int(group.number) <= shardCount else { return .refused(.unknownMember) }
        guard replica(of: group, on: node) == nil else { return .done }
        insertReplica(of: group, on: node)
        changed(configuration: false)
        return .done
    }

    private mutating func insertReplica(of group: GroupKey, on node: NodeID) {
        let replica = Replica(group: group, id: ReplicaID(nextReplica), node: node)
        nextReplica += 1
        replicas.insert(replica, at: replicas.partitioningIndex { $0.group > group })
    }

    /// Pins the shard's leadership to the node, until the node is no longer active or another pin replaces this one.
    mutating func pin(_ shard: ShardID, to node: NodeID) -> RegistryOutcome {
        guard let member = member(node), member.state == .active, !member.isLeaving else {
            return .refused(.unknownMember)
        }
        guard !pins.contains(Pin(shard: shard, node: node)) else { return .done }
        pins.removeAll { $0.shard == shard }
        pins.insert(Pin(shard: shard, node: node), at: pins.partitioningIndex { $0.shard > shard })
        changed(configuration: false)
        return .done
    }

    mutating func removeReplica(_ id: ReplicaID, of group: GroupKey) -> RegistryOutcome {
        guard let position = replicas.firstIndex(where: { $0.group == group && $0.id == id }) else { return .done }
        replicas.remove(at: position)
        changed(configuration: false)
        return .done
    }
}

extension Registry.Member {
    /// Bytes of a key's fingerprint.
    package static let keyBytes = 32

    /// Whether `text` is a valid member name. Names appear unescaped in paths, headers, tables and terminals.
    package static func isName(_ text: String) -> Bool {
        func isWord(_ byte: UInt8) -> Bool {
            (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte | 0x20)
                || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
        }
        guard let first = text.utf8.first, isWord(first), text.utf8.count <= longestName else { return false }
        return text.utf8.allSatisfy {
            isWord($0) || $0 == UInt8(ascii: ".") || $0 == UInt8(ascii: "-") || $0 == UInt8(ascii: "_")
        }
    }

    /// The maximum length of a name, so that it fits in tables and on a terminal line.
    package static let longestName = 64

    /// This record with the cluster-controlled fields of `other`.
    fileprivate func withClusterFields(of other: Registry.Member) -> Registry.Member {
        var member = self
        member.state = other.state
        member.joined = other.joined
        member.isLeaving = other.isLeaving
        member.isCompromised = other.isCompromised
        member.formerPeers = other.formerPeers
        if peer != other.peer {
            let before = [other.peer] + other.formerPeers.filter { $0 != peer && $0 != other.peer }
            member.formerPeers = Array(before.prefix(Limits.formerPeers))
        }
        return member
    }
}

extension Array {
    /// The index of the first element that satisfies `belongs`. The array must be partitioned with those elements last.
    /// O(log n).
    func partitioningIndex(where belongs: (Element) -> Bool) -> Int {
        var low = startIndex
        var high = endIndex
        while low < high {
            let middle = low + (high - low) / 2
            if belongs(self[middle]) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
