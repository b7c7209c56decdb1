import Coordinator
import HTTPServer
import Pages
import PeerNetwork
import Shard
import Values

/// The settings of a node. The defaults give a single-node cluster on this machine.
package struct NodeConfiguration: Sendable {
    /// The path of the data folder.
    package var dataFolder: String
    /// The node's display name.
    package var name: String
    /// The listen address for clients.
    package var http: HostPort
    /// The listen address for peers: TCP for links and UDP for gossip, on the same port number.
    package var peer: HostPort
    /// The host name or address advertised to clients and peers.
    package var advertise: String
    /// Replicas of a shard go to different zones where there are enough.
    package var zone: String
    /// The node's share of the shards, relative to other nodes.
    package var weight: Int
    /// The number of shards, 1 to 1024, if one was chosen. Used only when founding a cluster.
    package var shards: Int?
    /// Replicas of a shard, if their number was chosen. Used only when founding a cluster.
    package var replicas: Int?
    /// Whether a cluster that it founds is open to anybody, and believes everybody (`--playground`).
    package var foundsPlayground: Bool = false
    /// Whether it is an organiser's own console (`--open`).
    package var isConsole: Bool = false
    /// The memory that the node aims to stay within, in MiB.
    package var memory: Int = CommonLimits.usualMemoryBudget
    /// Whether to serve plain HTTP. Allowed only on loopback.
    package var insecureHTTP: Bool
    /// Peer addresses of members. A new node joins through them, and an existing node probes them for unreachable
    /// members. If there are none, an empty folder founds a new cluster.
    package var join: [HostPort]
    /// The join token. Needed to join, and to reconnect a member that knows none of the current members.
    package var joinToken: String?
    /// The shared secret with which nodes join. A node uses its join token only if the secret does not admit it.
    package var clusterSecret: ClusterSecret?
    /// How many nodes found a cluster together (`--expect`); `nil` if this one only joins.
    package var expected: Int?
    /// The first operator's token in a cluster that is founded or restored on this node; `nil` for a random token.
    package var operatorToken: String?
    /// The operator's own certificate for clients (`--http-certificate`, `--http-key`).
    package var publicCertificate: PublicCertificate.Files?
    /// The proxies that are trusted to report a client's address (`--trusted-proxy`).
    package var trustedProxies = TrustedProxies()
    /// The proxy or tunnel through which people reach the node (`--public-url`). Loopback then grants nothing.
    package var publicURL: WebAddress?
    /// Whether dashboard and metrics need an operator's token from this machine as well.
    package var protectPages = false
    /// Whether only the owner of the data folder may use the node. It then serves the API without a token on the Unix
    /// socket in that folder, has no HTTP port and serves no pages.
    package var isPrivate: Bool = false
    var rules: any NodeRules & ShardRules = StandardNodeRules()
    /// Lets a test repeat a run: it replaces the system's random numbers for the placement key and the choice of buckets.
    /// No option or variable sets it, because clients must not be able to predict their buckets.
    package var seededRandom: (any RandomNumberGenerator & Sendable)?
    /// Where the page for volunteers looks accounts up (`--bluesky-url`).
    package var bluesky = WebAddress.bluesky
    /// Where the console resolves Bluesky's short links (`DMCHECK_BLUESKY_LINK_URL`).
    package var shortLinks: WebAddress = .blueskyLinks
    /// Whether the volunteer in the node's process takes all work on Bluesky (`--work`).
    package var hasOwnVolunteer: Bool = false
    /// Finds the addresses of the other nodes' names.
    package var addressBook: AddressBook = AddressBook()
    /// The address that the host of ``peer`` stands for, once the start has looked it up.
    var peerAddress: String?

    /// What the node needs beside the caches of its shards, in MiB: the program, connections, buffers and the log.
    package static let fixedMemory: Int = 128

    /// What a replica needs beside its page cache, in KiB: its schema, its statements and its group's state.
    package static let replicaKiB: Int = 400

    /// The page cache of each shard, in KiB. A tenth of its memory is left for SQLite's bookkeeping.
    package func cacheKiB(ofEach shards: Int) -> Int { max(64, (memory - Self.fixedMemory) * 1024 * 9 / 10 / shards) }

    /// The most that the logs keep for absent replicas. A busy node's logs grow to nearly half the size of its caches
    /// between checkpoints anyway, so a third needs no more memory.
    package var keptLogBytes: Int { ((memory - Self.fixedMemory) << 20) / 3 }

    /// Creates a configuration.
    package init(
        dataFolder: String = "./dmcheck-data", name: String, http: HostPort = HostPort(host: "127.0.0.1", port: 7480),
        peer: HostPort = HostPort(host: "127.0.0.1", port: 7481), advertise: String = "127.0.0.1", zone: String = "",
        weight: Int = 1, shards: Int? = nil, replicas: Int? = nil, insecureHTTP: Bool = false, join: [HostPort] = [],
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
    /// Whether `text` is a valid node name.
    package static func isName(_ text: String) -> Bool { Registry.Member.isName(text) }

    /// The rule for node names, for error messages.
    package static let nameRule =
        "1 to \(Registry.Member.longestName) letters, digits and . - _, a letter or digit first"

    /// The default node name: the host name without invalid characters.
    package static func name(ofHost host: String) -> String {
        let allowed = host.unicodeScalars.filter { isName("a\($0)") }.drop { !isName("\($0)") }
        let name = String(String.UnicodeScalarView(allowed.prefix(Registry.Member.longestName)))
        return name.isEmpty ? "node" : name
    }

    /// Whether a node has run in the data folder before.
    package var hasDataFolder: Bool { PrivateFile.names(in: dataFolder).contains("node.json") }

    /// Whether the folder already belongs to a cluster, so that its node need not join. A restored folder has shards but
    /// no `node.json`.
    package static func belongsToCluster(folder path: String) -> Bool {
        let folder = DataFolder(path: path)
        return PrivateFile.names(in: folder.path).contains("node.json") || !PrivateFile.names(in: folder.shards).isEmpty
    }

    /// Whether `text` is an operator's token.
    package static func isOperatorToken(_ text: String) -> Bool { Registry.Operator(token: text, node: nil) != nil }

    /// A warning if the cluster has operators already, and ``operatorToken`` is none of theirs.
    func ignoredTokenWarning(in registry: Registry) -> String? {
        guard let given = operatorToken.flatMap({ Registry.Operator(token: $0, node: nil) }),
            !registry.operators.isEmpty,
            !registry.operators.contains(where: { $0.name == given.name && $0.secret == given.secret })
        else { return nil }
        return
            "the token in --operator-token-file is ignored, because it counts only for a new or restored cluster; the "
            + "present tokens stay valid. To change one, use dmcheck operator create and dmcheck operator revoke"
    }

    /// A warning for each of ``shards`` and ``replicas`` that was chosen, and is not the cluster's.
    func ignoredLayoutWarnings(for stored: StoredNodeState) -> [String] {
        let options: [(name: String, chosen: Int?, actual: Int)] = [
            ("--shards", shards, stored.identity.shards), ("--replicas", replicas, stored.replicas),
        ]
        return options.compactMap { name, chosen, actual in
            guard let chosen, chosen != actual else { return nil }
            return "\(name) \(chosen) is ignored: this cluster was founded with \(actual), which cannot be changed"
        }
    }

    /// The hosts that the node's certificate names, besides loopback. A command with `--data` connects to that of `http`.
    var certifiedHosts: [String] { ["0.0.0.0", "::"].contains(http.host) ? [advertise] : [advertise, http.host] }

    /// Where the node listens for peers.
    var boundPeer: HostPort { HostPort(host: peerAddress ?? peer.host, port: peer.port) }

    /// Whether the listen address or the advertised address is unreachable from other machines. An advertised name is
    /// not looked up, because other machines may know other addresses for it.
    var isLocalOnly: Bool {
        boundPeer.isLoopback || advertisedPeer.isLoopback || ["0.0.0.0", "::"].contains(advertise)
    }

    /// The option through which other machines may reach the node; `nil` if there is none.
    package var publicOption: String? {
        if publicURL != nil { return "--public-url" }
        let addresses: KeyValuePairs<String, HostPort> = [
            "--http": http, "--peer": peer, "--advertise": advertisedPeer,
        ]
        return addresses.first { !$0.value.isLoopback }.map { "\($0.key) \($0.value.host)" }
    }

    /// A playground keeps its settings in its folder and its backups, also without the option.
    func refuseToPublish(_ registry: Registry) throws(StartError) {
        let unaware: String? = isConsole && !foundsPlayground ? "--open" : nil
        guard registry.isPlayground, let option = publicOption ?? unaware else { return }
        throw StartError(
            "this cluster is a playground, which lacks the protections against strangers, so \(option) is refused",
            remedy: "found a new cluster in another folder, and add your exported datasets to it")
    }

    func outOfReach(from member: String) -> StartError {
        let place: String = boundPeer == peer ? "\(peer)" : "\(peer), which is \(boundPeer.host) here"
        let fault: String =
            advertisedPeer.isLoopback || !boundPeer.isLoopback
            ? "advertises \(advertise)" : "listens for peers on \(place)"
        return StartError(
            "this node \(fault), where \(member) on another machine cannot reach it",
            remedy: "give --advertise this machine's name or address, and --peer 0.0.0.0:\(peer.port)")
    }

    /// What is wrong with ``advertise``; `nil` if it is a host name or an address.
    package var advertiseFault: StartError? {
        guard !Self.isHost(advertise) else { return nil }
        let problem = "--advertise is '\(advertise)', which is not a host name or an address"
        guard let host = HostPort(advertise)?.host, Self.isHost(host) else {
            return StartError(problem, remedy: "write it as check-a1.example.org, 192.0.2.7 or 2001:db8::7")
        }
        return StartError(problem, remedy: "give only \(host); the ports are those of --http and --peer")
    }

    /// Names follow RFC 1123, section 2.1. They may also contain `_`, as those of containers do.
    private static func isHost(_ text: String) -> Bool {
        if InternetAddress(text) != nil { return text.contains(":") || !text.contains("%") }
        let name = text.hasSuffix(".") ? text.dropLast() : text[...]
        let labels = name.split(separator: ".", omittingEmptySubsequences: false)
        let areLabels = labels.allSatisfy { label in
            (1...63).contains(label.count)
                && label.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_".contains($0)) }
        }
        let isMistypedAddress = labels.count > 1 && labels.allSatisfy { $0.allSatisfy(\.isNumber) }
        return PeerLimits.hostBytes.contains(text.utf8.count) && areLabels && !isMistypedAddress
    }

    /// The address advertised to clients.
    var advertisedHTTP: HostPort { HostPort(host: advertise, port: http.port) }
    /// The address advertised to peers.
    var advertisedPeer: HostPort { HostPort(host: advertise, port: peer.port) }
}

extension StandardNodeRules: ShardRules {}
