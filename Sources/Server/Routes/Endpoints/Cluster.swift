import API
import Coordinator
import Cryptography
import Foundation
import HashRing
import ShardMessages
import Values

/// Membership and shard placement. Drain, remove and move continue in the background.
extension Endpoints {
    package var cluster: [Route] {
        [
            Route(ShowCluster.self) { operation, call in
                var cluster = Cluster(try await call.run(ClusterCall(digest: operation.digest)))
                cluster.formerAuthorityEndsAt = environment.registry()?.secrets.formerAuthorityEnd(after: Date())
                cluster.playground = environment.isPlayground ? true : nil
                return environment.addressFindings().added(to: cluster)
            },
            Route(DrainNode.self) { operation, call in
                try await call.run(MemberCall.drain(nodeName(operation.name)))
                return departure(of: operation.name, from: environment.registry(), extendsChain: false)
            },
            Route(UndrainNode.self) { operation, call in
                try await call.run(UndrainCall(name: nodeName(operation.name)))
                return .with { $0.name = operation.name }
            },
            Route(RemoveNode.self) { operation, call in
                let name = try nodeName(operation.name)
                let before: Registry? = environment.registry()
                try await call.run(MemberCall.remove(name, isCompromised: operation.compromised))
                return departure(of: name, from: before, extendsChain: !operation.compromised)
            },
            Route(MoveShard.self) { operation, call in
                try await call.run(MoveCall(shard: operation.id, to: operation.to))
                return .with {
                    $0.id = "\(operation.id)"
                    $0.to = operation.to
                }
            },
            Route(CreateJoinToken.self, handler: createJoinToken),
        ]
    }

    /// The answer to a drain or a removal, with its warnings.
    ///
    /// - Parameter extendsChain: whether it adds a cross-certificate for the present authority.
    private func departure(of name: String, from registry: Registry?, extendsChain: Bool) -> NodeOrder {
        var order: NodeOrder = .with { $0.name = name }
        guard let registry, let member = registry.member(named: name) else { return order }
        let warnings = [
            registry.warningAboutFailures(without: member),
            extendsChain ? registry.warningAboutAuthority(without: member) : nil,
        ].compactMap(\.self)
        if !warnings.isEmpty { order.warning = warnings.joined(separator: "; ") }
        return order
    }

    /// Checks the name in a path. An overlong name gives `404`.
    private func nodeName(_ name: String) throws(MalformedCall) -> String {
        let longest = Registry.Member.longestName
        guard name.unicodeScalars.count <= longest else {
            throw .invalidPath("a node's name has at most \(longest) characters")
        }
        return name
    }

    /// The coordinator generates and registers the secret. This adds the authority's fingerprint.
    private func createJoinToken(_ operation: CreateJoinToken, _ call: Call) async throws -> API.JoinToken {
        let issued: IssuedToken<[UInt8]> = try await call.run(
            TokenCall.joinToken(uses: operation.uses, expiresInSeconds: operation.expiresInSeconds))
        guard let token = JoinToken(authorityFingerprint: environment.authorityFingerprint(), secret: issued.secret)
        else { throw Refusal.internalError("this node has no certificate authority") }
        return .with {
            $0.token = token.text
            $0.expiresAt = issued.expiresAt.text
        }
    }

}

extension Cluster {
    fileprivate init(_ view: ClusterView) {
        self.init()
        let names = Dictionary(view.members.map { ($0.id, $0.name) }) { first, _ in first }
        id = view.id
        version = Int(clamping: view.registryVersion)
        stateVersion = view.stateVersion
        members = view.members.map { member in
            var shown = Member(member)
            shown.noUDPFrom = member.unheard.isEmpty ? nil : member.unheard.compactMap { names[$0] }
            shown.noTCPTo = member.unlinked.isEmpty ? nil : member.unlinked.compactMap { names[$0] }
            return shown
        }
        minority = view.isMinority ? true : nil
        waitsForUpgrade = view.isBelowFloor ? true : nil
        func name(of node: NodeID) -> String { names[node] ?? "\(node)" }
        shards = view.shards.map { Shard($0, name: name(of:)) }
        registryReplicas = view.registryReplicas.map { Replica($0, name: name(of:)) }
        registryUnderReplicated = view.isRegistryUnderReplicated ? true : nil
        ring = .with { $0.version = Int(clamping: view.ringVersion) }
        balanced = view.balanced
        healthy = view.healthy
        underReplicated = view.underReplicated
        survivesFailures = view.survivesFailures
        if !view.zones.isEmpty {
            zones = view.zones.map { zone in .with { ($0.name, $0.survivesLoss) = (zone.name, zone.survivesLoss) } }
        }
        status = ClusterStatus(of: self).rawValue
    }
}

extension Cluster.Member {
    fileprivate init(_ member: ClusterView.Member) {
        self.init()
        name = member.name
        id = "\(member.id)"
        http = member.http
        peer = member.peer
        state = member.state.rawValue
        health = member.health.rawValue
        zone = member.zone
        weight = member.weight
        shards = member.shards
        leaders = member.leaders
        clockOffsetSeconds = Double(member.clockOffsetMilliseconds) / 1000
        version = member.programVersion.isEmpty ? nil : member.programVersion
        atCapacity = member.isAtCapacity ? true : nil
        bottleneck = member.bottleneck?.rawValue
        diskStalled = member.isDiskStalled ? true : nil
        bytesOnDisk = member.bytesOnDisk == 0 ? nil : member.bytesOnDisk
        load = member.load.map(Cluster.Load.init)
        silent = member.isSilent ? true : nil
        blocked = member.isBlocked ? true : nil
        leftOut = member.isLeftOut ? true : nil
        holdsVersionBack = member.holdsVersionBack ? true : nil
        downSince = member.downSince?.date
        certificateExpiresAt = member.warnings?.certificateExpiresAt?.date
        certificateExpired = member.warnings?.isCertificateExpired == true ? true : nil
        proxyWithoutClients = member.warnings?.proxyWithoutClients
        blueskyUnreachable = member.warnings?.blueskyObstacle
        outvotedClient = member.warnings?.outvotedClient?.description
        guard !member.findings.isEmpty else { return }
        damage = member.findings.map { finding in
            .with {
                $0.shard = finding.group == .registry ? nil : "\(finding.group.number)"
                $0.detail = finding.detail
                $0.replaced = finding.isReplaced
            }
        }
    }
}

extension Cluster.Load {
    fileprivate init(_ load: DatabaseLoad) {
        self.init()
        func perSecond(_ count: UInt64) -> Double { Double(count) * 1000 / Double(load.milliseconds) }
        statementsPerSecond = perSecond(load.statements)
        rowsPerSecond = perSecond(load.rows)
        bytesPerSecond = perSecond(load.bytesWritten)
        fsyncsPerSecond = perSecond(load.fsyncs)
    }
}

extension Cluster.Replica {
    fileprivate init(_ replica: ClusterView.Replica, name: (NodeID) -> String) {
        self.init()
        node = name(replica.node)
        role = replica.role.rawValue
        applied = Int(clamping: replica.applied)
        digest = replica.digest?.hex
        digestPending = replica.isDigesting ? true : nil
        stalledSeconds = replica.stalledSeconds
        fault = replica.fault?.rawValue
    }
}

extension Cluster.Shard {
    fileprivate init(_ shard: ClusterView.Shard, name: (NodeID) -> String) {
        self.init()
        id = "\(shard.id)"
        leader = shard.leader.map(name)
        term = Int(clamping: shard.term)
        replicas = shard.replicas.map { Cluster.Replica($0, name: name) }
        target = shard.target.map(name)
        underReplicated = shard.isUnderReplicated ? true : nil
        move = shard.move.map { move in
            .with {
                $0.to = move.to.map(name)
                $0.stage = move.stage.rawValue
                $0.percent = move.percent
                $0.stalledSeconds = shard.moveStalledSeconds
            }
        }
    }
}

extension Registry {
    /// Set if the cluster survives fewer failures without the member.
    fileprivate func warningAboutFailures(without member: Member) -> String? {
        let remaining = failuresAllowedFor(member, isActive: false)
        let effect: String
        if remaining < failuresAllowedFor(member, isActive: true) {
            effect =
                remaining == 0
                ? "survives no failure of a node" : "survives the failure of only \(remaining) of its nodes"
        } else if allowsLossOfZone(member, isActive: true), !allowsLossOfZone(member, isActive: false) {
            effect = "has a zone whose loss it would not survive"
        } else {
            return nil
        }
        return "without \(member.name) the cluster \(effect), until a node is added or undrained"
    }

    /// Set if the member's removal ends a replaced authority before its day is over.
    fileprivate func warningAboutAuthority(without member: Member) -> String? {
        let finished = (try? secrets.crossCertificates(validAt: Date()).count) ?? 0
        let underWay = members.count { $0.isLeaving && $0.node != member.node }
        guard finished + underWay >= Limits.successions else { return nil }
        return
            "a ca.pem from before the last \(Limits.successions) removals stops working with this one: "
            + "give your programs the new certs/ca.pem from any node, and your volunteers a new link"
    }
}

extension ClusterSecrets {
    /// The certificates by which clients that trust a replaced authority accept the present one.
    package func crossCertificates(validAt now: Date) throws -> [Certificate] {
        try chain.map { try Certificate(der: $0) }.filter { now < $0.notValidAfter }
    }

    /// When the next of the replaced authorities ends; `nil` if all have.
    package func formerAuthorityEnd(after now: Date) -> Date? {
        try? crossCertificates(validAt: now).map(\.notValidAfter).min()
    }
}
