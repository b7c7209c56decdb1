import Foundation
import LocalCluster
import NIOCore
import PacketFaults

/// The network between the nodes, with the means to cut it.
enum Network: Sendable {
    /// All on 127.0.0.1: nothing can be cut.
    case loopback(basePort: Int, because: String)
    /// Each node has two loopback addresses. A proxy in this program listens on the advertised one and forwards to the
    /// other. Clients reach the node directly.
    case proxy(PeerProxy, basePort: Int, because: String)
    /// Each node has its own network namespace, routed through this one. Routing rules drop packets silently.
    /// With a name server, nodes have names with an IPv4 and an IPv6 address. Without one, they have IPv4 addresses.
    case namespaces(NameServer?)

    var canCut: Bool { if case .loopback = self { false } else { true } }
    var hasNamespaces: Bool { if case .namespaces = self { true } else { false } }
    var nameServer: NameServer? { if case .namespaces(let server) = self { server } else { nil } }
    private var families: [Namespaces.Family] { nameServer == nil ? [.v4] : [.v4, .v6] }

    var text: String {
        switch self {
        case .loopback(_, let reason): "all nodes on 127.0.0.1; cuts are not possible (\(reason))"
        case .proxy(_, _, let reason):
            "each node at a loopback address of its own; cuts by a proxy in this program between them (\(reason))"
        case .namespaces(let server):
            "each node in a network namespace of its own, "
                + (server == nil ? "without names or IPv6" : "by a name with an IPv4 and an IPv6 address")
                + "; cuts by routing rules between them"
        }
    }

    /// The name or address that a node advertises.
    func host(_ number: Int) -> String {
        switch self {
        case .loopback: "127.0.0.1"
        case .proxy: Self.address(127, Self.firstProxied, number, 1)
        case .namespaces(let server):
            server == nil ? Namespaces.Family.v4.address(of: number) : Namespaces.name(of: number)
        }
    }

    /// The address at which it listens for clients. Of the nodes with names, every second one listens only for IPv4, as in
    /// the manual. Its name's other address then refuses connections. The founder is one of them, so every run joins that way.
    func httpHost(_ number: Int) -> String {
        guard nameServer != nil else { return host(number) }
        return number.isMultiple(of: 2) ? "[::]" : "0.0.0.0"
    }

    /// The address at which it listens for its peers.
    func peerHost(_ number: Int) -> String {
        if case .proxy = self { Self.address(127, Self.firstProxied, number, 2) } else { httpHost(number) }
    }

    func httpPort(_ number: Int) -> Int {
        switch self {
        case .loopback(let basePort, _): basePort + 10 * number
        // All nodes use the first node's ports, because each has its own address.
        case .proxy(_, let basePort, _): basePort + 10
        case .namespaces: 7480
        }
    }

    func peerPort(_ number: Int) -> Int { httpPort(number) + 1 }

    // The two middle octets hold the node's number, which is never reused. 127.0 is left to other services.
    static let firstProxied = 64
    static let firstSpace = 200
    /// The number of nodes that fit into the address range.
    private static let mostNodes = (255 - firstSpace) << 8

    static func address(_ first: Int, _ second: Int, _ number: Int, _ last: Int) -> String {
        "\(first).\(second + number >> 8).\(number & 255).\(last)"
    }

    /// Prepares the network for the node.
    func prepare(_ number: Int) async throws {
        guard number <= Self.mostNodes else { throw ChaosError.noAddress(node: number, "there are \(Self.mostNodes)") }
        switch self {
        case .loopback:
            for port in [httpPort(number), peerPort(number)] where port > 65_535 || Ports.inUse.contains(port) {
                throw ChaosError.noAddress(
                    node: number, "port \(port) cannot be used; each new node takes the next ten")
            }
        case .proxy(let proxy, _, _):
            do {
                try await proxy.admit(
                    number, advertised: SocketAddress(ipAddress: host(number), port: peerPort(number)),
                    real: SocketAddress(ipAddress: peerHost(number), port: peerPort(number)))
            } catch {
                throw ChaosError.noAddress(node: number, "\(host(number)):\(peerPort(number)) cannot be used: \(error)")
            }
        case .namespaces: try await Namespaces.prepare(number, families: families)
        }
    }

    /// The command prefix that runs a program in the node's namespace. The process id stays the same.
    func entry(_ number: Int) -> [String] {
        if case .namespaces = self { Namespaces.entry(number) } else { [] }
    }

    /// Records the node's current process.
    func node(_ number: Int, is process: Int32) {
        if case .proxy(let proxy, _, _) = self { proxy.owners.node(number, is: process) }
    }

    /// From now on nothing that `sender` sends reaches `receiver`.
    func cut(from sender: Int, to receiver: Int) async throws {
        switch self {
        case .loopback: break
        case .proxy(let proxy, _, _): await proxy.cut(from: sender, to: receiver)
        case .namespaces: try await Namespaces.rule("add", (sender, receiver), Namespaces.cut, families: families)
        }
    }

    func repair(from sender: Int, to receiver: Int) async throws {
        switch self {
        case .loopback: break
        case .proxy(let proxy, _, _): await proxy.repair(from: sender, to: receiver)
        case .namespaces: try await Namespaces.rule("delete", (sender, receiver), Namespaces.cut, families: families)
        }
    }

    /// From now on no TCP from `sender` reaches the peer port of `receiver`. It needs namespaces.
    func closePort(from sender: Int, to receiver: Int) async throws {
        try await Namespaces.rule("add", (sender, receiver), Namespaces.close(peerPort(receiver)), families: families)
    }

    func openPort(from sender: Int, to receiver: Int) async throws {
        try await Namespaces.rule(
            "delete", (sender, receiver), Namespaces.close(peerPort(receiver)), families: families)
    }

    /// Subjects the packets from `sender` to `receiver` to random faults.
    func divert(from sender: Int, to receiver: Int) async throws {
        switch self {
        case .loopback: break
        case .proxy(let proxy, _, _): await proxy.divert(from: sender, to: receiver)
        case .namespaces: try await Namespaces.rule("add", (sender, receiver), Namespaces.divert, families: families)
        }
    }

    func straighten(from sender: Int, to receiver: Int) async throws {
        switch self {
        case .loopback: break
        case .proxy(let proxy, _, _): await proxy.straighten(from: sender, to: receiver)
        case .namespaces:
            try await Namespaces.rule("delete", (sender, receiver), Namespaces.divert, families: families)
        }
    }
}

extension Network {
    /// Chooses the best network that works here, and its control of packets. This process's namespace, which
    /// `Scripts/chaos` created, is the hub.
    static func choose(basePort: Int, isolated: Bool, isProxied: Bool, folder: String) async -> (Network, PacketFates?)
    {
        let reason: String
        if isProxied {
            reason = "as requested"
        } else if !isolated {
            reason = "network namespaces are not permitted here"
        } else if await Namespaces.arePermitted() {
            if let tunnel = await Tunnel.open() {
                return (.namespaces(await NameServer.start(in: folder)), tunnel.fates)
            }
            reason =
                "there are network namespaces, but no tunnel device (/dev/net/tun) to delay, drop or reorder packets"
        } else {
            reason = "network namespaces are not permitted here"
        }
        guard await PeerProxy.isPossible(at: "127.\(firstProxied).0.1") else {
            return (
                .loopback(basePort: basePort, because: "\(reason); addresses for a proxy are not available either"), nil
            )
        }
        let proxy = PeerProxy()
        return (.proxy(proxy, basePort: basePort, because: reason), proxy.fates)
    }
}

extension Network {
    typealias Change = @Sendable (Network, (Int, Int)) async throws -> Void

    /// Applies a change to pairs of nodes while the body runs. Always undoes it for each pair for which it was begun.
    func during<Outcome: Sendable>(
        _ pairs: [(Int, Int)], begin: Change, end: Change, _ body: () async throws -> Outcome
    ) async throws -> Outcome {
        var begun: [(Int, Int)] = []
        let outcome: Result<Outcome, any Error>
        do {
            for pair in pairs {
                try await begin(self, pair)
                begun.append(pair)
            }
            outcome = .success(try await body())
        } catch {
            outcome = .failure(error)
        }
        var failure: (any Error)?
        for pair in begun {
            do { try await end(self, pair) } catch { failure = error }
        }
        if let failure { throw failure }
        return try outcome.get()
    }
}
