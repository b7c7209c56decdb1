import Foundation
import SeededRandom

// Faults of names and addresses. Open connections do not notice them, so each also restarts a node.

extension Injector {
    /// Makes the addresses of a node that are tried first drop every packet. The cluster must become whole in spite of it.
    func deadenAddress(of name: String, among running: [String], _ random: inout SplitMix64, _ tell: (String) -> Void)
        async throws -> String
    {
        guard let server = cluster.network.nameServer, let node = await cluster.nodes[name] else { return "" }
        if random.happens(50) {
            tell("the name of \(name) has two more addresses, which are dead, and it restarts")
            return try await server.during(.deadAddresses(node.host)) {
                try await rejoin(name, among: running, &random)
            }
        }
        tell("the IPv6 address of \(name) is dead, and it restarts")
        return try await cluster.network.during(
            await paths(to: name, from: running),
            begin: { _, pair in try await Namespaces.rule("add", pair, Namespaces.cut, families: [.v6]) },
            end: { _, pair in try await Namespaces.rule("delete", pair, Namespaces.cut, families: [.v6]) }
        ) { try await rejoin(name, among: running, &random) }
    }

    /// Lets the look-up of a stopped node's name hang, or every question to the first name server.
    func hangLookUps(of name: String, among running: [String], _ random: inout SplitMix64, _ tell: (String) -> Void)
        async throws -> String
    {
        let others = running.filter { $0 != name }
        guard let server = cluster.network.nameServer, let node = await cluster.nodes[name],
            let restarted = others.randomElement(using: &random)
        else { return "" }
        if random.happens(50) {
            tell("the first name server is silent, and \(name) restarts")
            return try await server.during(.silentFirstServer) { try await rejoin(name, among: running, &random) }
        }
        tell("kill -9 \(name), whose name is not answered any more; then \(restarted) restarts")
        let outcome = try await server.during(.hangingName(node.host)) {
            await cluster.kill(name)
            try await Task.sleep(for: .seconds(Limits.hangingSeconds))
            _ = await cluster.stop(restarted)
            try await cluster.start(restarted)
            return await requireWrites(at: others, &random)
        }
        try await cluster.start(name)
        return outcome + "; " + (await back(running))
    }

    /// Restarts the node, and requires that the cluster survives the failure of another one again.
    private func rejoin(_ name: String, among running: [String], _ random: inout SplitMix64) async throws -> String {
        _ = await cluster.stop(name)
        try await cluster.start(name)
        let ready = await back([name])
        return ready + "; " + (try await killAsPromised(among: running, after: Date().timeIntervalSince1970, &random))
    }
}
