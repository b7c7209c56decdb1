import Coordinator
import HashRing

// Checks that the voters are spread over the zones (I22), and holds the status to its word about them (I17).

extension SimulatedCluster {
    package func nodes(inZone zone: String) -> [SimulatedNode] { endpoints.filter { $0.identity.zone == zone } }

    /// For a cluster without faults. It ends with all nodes running and connected.
    package func auditZones(by caller: Caller) throws {
        guard endpoints.count > 3 || endpoints.contains(where: { !$0.identity.zone.isEmpty }) else { return }
        let settled = try awaitSettledView(by: caller)
        for fault in settled?.placementFaults ?? [] { findings.report(fault) }
        guard settled?.zones.isEmpty == false, findings.isEmpty else { return }

        // The promise of a degraded cluster counts too.
        if random.oneIn(3) {
            randomEndpoint()?.crash()
            try run(for: .seconds(5))
        }
        let promised = try view(by: caller)?.zones.filter(\.survivesLoss)
        if let zone = promised?.randomElement(using: &random) { try auditLoss(ofZone: zone.name, by: caller) }

        repairCuts()
        for node in endpoints { try node.boot() }
        for fault in try awaitSettledView(by: caller)?.placementFaults ?? [] { findings.report(fault) }
    }

    /// Kills the zone or cuts it off. Every shard and the registry must then take a write.
    package func auditLoss(ofZone zone: String, by caller: Caller) throws {
        let victims = nodes(inZone: zone)
        if random.oneIn(2) {
            partition(victims)
        } else {
            for victim in victims where victim.isRunning { victim.crash(losingPower: true) }
        }
        counters.zonePromisesTried += 1

        let silent = try shardsWithoutWrite(by: caller)
        if !silent.isEmpty { findings.report("I17: without zone '\(zone)', the shards \(silent) take no write") }

        let end = time + .seconds(Self.electionSeconds)
        while time < end, let survivor = endpoints.first(where: { $0.isRunning && $0.identity.zone != zone }) {
            if case .success? = try answer(to: RegistryCall(.noteBackup).by(caller), at: survivor) { return }
            try run(for: .milliseconds(100))
        }
        findings.report("I17: without zone '\(zone)', the registry takes no write")
    }

    /// Reports a finding if the cluster does not settle.
    @discardableResult
    package func awaitSettledView(by caller: Caller) throws -> ClusterView? {
        let end = time + .seconds(90)
        while time < end {
            if let view = try view(by: caller), view.isSettled, !view.isRegistryUnderReplicated { return view }
            try run(for: .milliseconds(500))
        }
        findings.report("the cluster does not settle: \(try view(by: caller)?.summary ?? "no answer")")
        return nil
    }

    private func view(by caller: Caller) throws -> ClusterView? {
        guard let witness = endpoints.filter(\.isRunning).randomElement(using: &random),
            case .success(let view)? = try answer(to: ClusterCall().by(caller), at: witness)
        else { return nil }
        return view
    }
}

extension ClusterView {
    /// The zone of each voter, for the registry and then for each shard.
    package var zonesOfVoters: [[String]] {
        ([registryReplicas] + shards.map(\.replicas)).map { replicas in
            members.filter { member in replicas.contains { $0.node == member.id && $0.role == .voter } }.map(\.zone)
        }
    }

    /// How the view of a settled cluster contradicts I22. It counts by itself, without the coordinator's rules.
    package var placementFaults: [String] {
        let groups = zonesOfVoters
        let populations = Dictionary(grouping: members, by: \.zone).mapValues(\.count)
        func canSpread(_ voters: Int) -> Bool { populations.values.reduce(0) { $0 + min($1, voters / 2) } >= voters }
        func holdsHalf(_ zone: String, of voters: [String]) -> Bool { 2 * voters.count { $0 == zone } >= voters.count }

        var faults: [String] = []
        if groups[0].count < groups[1].count { faults.append("I22: the registry has fewer voters than a shard") }
        for (number, voters) in groups.enumerated() where voters.contains(where: { holdsHalf($0, of: voters) }) {
            guard canSpread(number == 0 ? max(3, groups[1].count) : voters.count) else { continue }
            faults.append(
                "I22: the voters of \(number == 0 ? "the registry" : "shard \(number)") are in \(voters.sorted())")
        }
        for zone in zones where zone.survivesLoss == groups.contains(where: { holdsHalf(zone.name, of: $0) }) {
            faults.append("I17: the status says \(zone), but the voters are in \(groups)")
        }
        return faults
    }
}
