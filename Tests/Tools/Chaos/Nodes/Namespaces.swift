import Foundation
import LocalCluster

/// One network namespace per node. This process's namespace routes between them.
enum Namespaces {
    /// A version of IP. The raw value selects it in the command `ip`.
    enum Family: String, CaseIterable {
        case v4 = "-4"
        case v6 = "-6"

        /// A node's address is the second in a network of its own. This namespace has the first.
        func address(of number: Int) -> String {
            switch self {
            case .v4: Network.address(10, Network.firstSpace, number, 2)
            case .v6: "fd77:\(String(number, radix: 16))::2"
            }
        }

        /// An address that drops every packet. It is next to the node's, because the C library sorts a name's addresses
        /// by their distance from the caller.
        func deadAddress(of number: Int) -> String { address(of: number).dropLast() + "99" }

        /// The arguments that give a device this address, for use at once.
        fileprivate func assignment(of address: String) -> [String] {
            switch self {
            case .v4: ["\(address)/30"]
            case .v6: ["\(address)/64", "nodad"]
            }
        }
    }

    /// The priority and the action of a routing rule.
    static let cut = ["pref", "100", "blackhole"]
    static let divert = ["pref", "90", "lookup", table]
    static func close(_ port: Int) -> [String] { ["ipproto", "tcp", "dport", String(port)] + cut }

    /// The number of the routing table that has nothing but the tunnel.
    private static let table = "77"
    /// Reserved for tests (RFC 6761).
    private static let domain: String = "chaos.test"

    /// Checks the permission by creating a namespace.
    static func arePermitted() async -> Bool {
        do {
            try await ip("link", "set", "lo", "up")
            try "1".write(toFile: "/proc/sys/net/ipv4/ip_forward", atomically: false, encoding: .utf8)
            try await ip("netns", "add", "probe")
            try await ip("netns", "delete", "probe")
            return true
        } catch {
            return false
        }
    }

    static func name(of number: Int) -> String { "n\(number).\(domain)" }

    /// The number of the node that has this name.
    static func number(named name: String) -> Int? {
        guard let number = Int(name.dropFirst().prefix(while: \.isNumber)) else { return nil }
        return name == self.name(of: number) ? number : nil
    }

    /// Creates a node's namespace, with a link to this process's namespace.
    static func prepare(_ number: Int, families: [Family]) async throws {
        let (space, link) = ("n\(number)", "v\(number)")
        try await ip("netns", "add", space)
        try await ip("link", "add", link, "type", "veth", "peer", "name", "eth0", "netns", space)
        try await ip("link", "set", link, "up")
        try await ip("-n", space, "link", "set", "eth0", "up")
        try await ip("-n", space, "link", "set", "lo", "up")
        for family in families {
            let host = family.address(of: number)
            let hub = String(host.dropLast()) + "1"
            try await ChildProcess.run(["ip", "address", "add", "dev", link] + family.assignment(of: hub))
            try await ChildProcess.run(
                ["ip", "-n", space, "address", "add", "dev", "eth0"] + family.assignment(of: host))
            try await ip("-n", space, family.rawValue, "route", "add", "default", "via", hub)
            try await ip(family.rawValue, "route", "add", "blackhole", family.deadAddress(of: number))
        }
    }

    /// Lets this namespace route IPv6, and gives it the name servers' addresses. The tunnel must exist.
    static func prepareNames(servers: [String]) async throws {
        // A new link cannot route until it has checked that its address is unique.
        for (setting, value) in ["all/forwarding": "1", "default/accept_dad": "0"] {
            try value.write(toFile: "/proc/sys/net/ipv6/conf/\(setting)", atomically: false, encoding: .utf8)
        }
        try await routeTunnel(Tunnel.device, .v6)
        for address in servers { try await ip("address", "add", address, "dev", "lo") }
    }

    static func entry(_ number: Int) -> [String] { ["nsenter", "--net=/run/netns/n\(number)", "--"] }

    /// Adds or deletes a routing rule for the traffic from one node to another.
    static func rule(_ verb: String, _ path: (sender: Int, receiver: Int), _ action: [String], families: [Family])
        async throws
    {
        for family in families {
            let selector = ["from", family.address(of: path.sender), "to", family.address(of: path.receiver)]
            try await ChildProcess.run(["ip", family.rawValue, "rule", verb] + selector + action)
        }
    }

    /// Whether the kernel and iproute2 have rules for single ports.
    static func canClosePorts() async -> Bool {
        do {
            for verb in ["add", "delete"] { try await rule(verb, (1, 2), close(1), families: [.v4]) }
            return true
        } catch {
            return false
        }
    }

    /// Slows down everything that a node receives.
    static func limitRate(to number: Int, bitsPerSecond: Int) async throws {
        try await queue("add", at: "v\(number)", tokenBucket(bitsPerSecond))
    }

    static func restoreRate(to number: Int) async throws { try await queue("delete", at: "v\(number)") }

    /// Whether `tc` is installed, and the kernel has its token bucket.
    static func canLimitRates() async -> Bool {
        do {
            try await queue("add", at: "lo", tokenBucket(Limits.slowLinkBits))
            try await queue("delete", at: "lo")
            return true
        } catch {
            return false
        }
    }

    /// Its queue is short, so that gossip is still answered in time.
    private static func tokenBucket(_ bitsPerSecond: Int) -> [String] {
        ["tbf", "rate", "\(bitsPerSecond)bit", "burst", "8k", "latency", "100ms"]
    }

    private static func queue(_ verb: String, at device: String, _ discipline: [String] = []) async throws {
        try await ChildProcess.run(["tc", "qdisc", verb, "dev", device, "root"] + discipline)
    }

    /// Adds the routes for a tunnel. Packets that leave it skip the rule that diverted them.
    static func prepareTunnel(_ device: String) async throws {
        try await ip("link", "set", device, "up")
        try await routeTunnel(device, .v4)
    }

    private static func routeTunnel(_ device: String, _ family: Family) async throws {
        try await ip(family.rawValue, "route", "add", "default", "dev", device, "table", table)
        try await ip(family.rawValue, "rule", "add", "iif", device, "pref", "80", "lookup", "main")
    }

    private static func ip(_ arguments: String...) async throws {
        try await ChildProcess.run(["ip"] + arguments)
    }
}
