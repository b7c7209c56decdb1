/// Compares a node with `trust: "sampled"` with one without. They take turns, so a change in the machine's speed
/// affects both.
struct TrustRun {
    private struct Totals {
        var results = 0.0
        var leases = 0.0
        var seconds = 0.0
        var processorSeconds = 0.0

        mutating func addTurn(of node: NodeUnderLoad, until target: Int) async throws {
            let before = node.process.figures()
            let outcome = try await node.work(.verdicts, until: target)
            processorSeconds += node.process.figures().processorSeconds - before.processorSeconds
            leases += Double(outcome.lease.count)
            results += Double(outcome.users)
            seconds += outcome.seconds
        }
    }

    let run: Run

    func measure() async throws -> [Figure] {
        try await NodeUnderLoad.with(run, service: "dmcheck", settings: #"{"trust":"off"}"#) { plain in
            try await NodeUnderLoad.with(run, number: 2, service: "dmcheck", settings: #"{"trust":"sampled"}"#) {
                try await compare(plain, with: $0)
            }
        }
    }

    private func compare(_ plainNode: NodeUnderLoad, with sampledNode: NodeUnderLoad) async throws -> [Figure] {
        let names = Names(count: run.users + Limits.usersUntilTrusted).all()
        for node in [plainNode, sampledNode] {
            run.note("\(Limits.usersUntilTrusted) users to earn trust, then importing \(run.users)")
            try await node.add(names[run.users...], markedFor: "dmcheck")
            try await node.work(.verdicts, until: Limits.usersUntilTrusted)
            try await node.add(names[..<run.users], markedFor: "dmcheck")
        }
        try await sampledNode.settle()
        var (plain, sampled) = (Totals(), Totals())
        for turn in 1...Limits.turns {
            run.note("turn \(turn) of \(Limits.turns)")
            // The last turn finishes every user, so second checks that were put off are counted too.
            let target = Limits.usersUntilTrusted + run.users * turn / Limits.turns
            try await plain.addTurn(of: plainNode, until: target)
            try await sampled.addTurn(of: sampledNode, until: target)
        }
        let users = Double(run.users)
        return [
            Figure("withoutTrust", users / plain.seconds, "users/s", "users finished, without trust"),
            Figure("sampled", users / sampled.seconds, "users/s", "users finished, with trust: sampled"),
            Figure(
                "sampledShare", 100 * plain.seconds / sampled.seconds, "%", goal: .atLeast(85), "the same, as a share"),
            Figure(
                "extraLookups", 100 * (sampled.results / plain.results - 1), "%", goal: .atMost(20),
                "more look-ups with trust: sampled"),
            Figure("extraLeases", 100 * (sampled.leases / plain.leases - 1), "%", "more leases with trust: sampled"),
            Figure(
                "processorWithoutTrust", 1e6 * plain.processorSeconds / users, "us",
                "processor time of the node for each user, without trust"),
            Figure("processorSampled", 1e6 * sampled.processorSeconds / users, "us", "the same, with trust: sampled"),
        ]
    }
}
