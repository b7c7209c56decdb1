import Checks
import Coordinator

/// What a node is started with. Everything has a default: one machine and no configuration is a cluster of one.
public struct NodeConfiguration: Sendable {
    /// Where everything is kept.
    public var dataFolder: String
    /// The node's name, for people.
    public var name: String
    /// Where clients reach it.
    public var http: HostPort
    /// Where peers reach it: TCP for links and UDP for gossip on the same port number.
    public var peer: HostPort
    /// The host that others are told.
    public var advertise: String
    /// Replicas of a shard go to different zones where there are enough.
    public var zone: String
    /// Its share of the shards, against other nodes'.
    public var weight: Int
    /// Shards of the cluster; counts when it is founded, 1 to 1024.
    public var shards: Int
    /// Replicas of a shard.
    public var replicas: Int
    /// Plain HTTP, which is refused but on loopback.
    public var insecureHTTP: Bool
    /// Members' peer addresses: where a new node asks to be taken in, and where one that has a folder looks for members that it
    /// does not find elsewhere. Empty: an empty folder founds a cluster.
    public var join: [HostPort]
    /// The join token's text: needed the first time, and by a member that knows none of the present ones any more.
    public var joinToken: String?
    /// The operator's own certificate for clients (`--http-certificate`, `--http-key`).
    package var publicCertificate: PublicCertificate.Files?
    /// Whose word counts when they say for whom they ask (`--trusted-proxy`).
    package var trustedProxies = TrustedProxies()
    /// Whether dashboard and metrics need an operator's token from this machine as well.
    public var protectPages = false
    /// What it does wrong on purpose: nothing, but in tests.
    package var plantedFaults: PlantedFaults = []
    /// Where the page for volunteers looks accounts up (`--bluesky-url`).
    package var bluesky = PlatformAddress.bluesky

    /// A configuration.
    public init(
        dataFolder: String = "./dmcheck-data", name: String, http: HostPort = HostPort(host: "127.0.0.1", port: 7480),
        peer: HostPort = HostPort(host: "127.0.0.1", port: 7481), advertise: String = "127.0.0.1", zone: String = "",
        weight: Int = 1, shards: Int = 16, replicas: Int = 3, insecureHTTP: Bool = false, join: [HostPort] = [],
        joinToken: String? = nil
    ) {
        self.dataFolder = dataFolder
        self.name = name
        self.http = http
        self.peer = peer
        self.advertise = advertise
        self.zone = zone
        self.weight = weight
        self.shards = shards
        self.replicas = replicas
        self.insecureHTTP = insecureHTTP
        self.join = join
        self.joinToken = joinToken
    }
}

extension NodeConfiguration {
    /// Whether a node may be called so.
    public static func isName(_ text: String) -> Bool { Registry.Member.isName(text) }

    /// What names are made of, for people.
    public static let nameRule =
        "1 to \(Registry.Member.longestName) letters, digits and . - _, a letter or digit first"

    /// The name of a node that is given none: its host's, as far as that is one.
    public static func name(ofHost host: String) -> String {
        let allowed = host.unicodeScalars.filter { isName("a\($0)") }.drop { !isName("\($0)") }
        let name = String(String.UnicodeScalarView(allowed.prefix(Registry.Member.longestName)))
        return name.isEmpty ? "node" : name
    }

    /// Where clients are told to reach it.
    var advertisedHTTP: HostPort { HostPort(host: advertise, port: http.port) }
    /// Where peers are told to reach it.
    var advertisedPeer: HostPort { HostPort(host: advertise, port: peer.port) }
}

/// A host and a port, written `HOST:PORT` (`[HOST]:PORT` for IPv6).
public struct HostPort: Hashable, Sendable, CustomStringConvertible {
    /// A name or an address, without brackets.
    public var host: String
    /// 0 lets the system choose.
    public var port: Int

    /// A pair.
    public init(host: String, port: Int) {
        self.host = host
        self.port = port
    }

    /// The longest name that DNS knows, brackets, a colon and a port.
    private static let longestText = 253 + 2 + 6

    /// `nil` when it is not `HOST:PORT` with a port of 0 to 65535.
    public init?(_ text: String) {
        guard text.utf8.count <= Self.longestText, let colon = text.lastIndex(of: ":"),
            let port = Int(text[text.index(after: colon)...]),
            (0...65535).contains(port)
        else { return nil }
        var host = String(text[..<colon])
        if host.hasPrefix("["), host.hasSuffix("]") {
            host = String(host.dropFirst().dropLast())
        } else if host.contains(":") {
            return nil
        }
        guard !host.isEmpty else { return nil }
        self.init(host: host, port: port)
    }

    /// As it is written for people.
    public var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
}
