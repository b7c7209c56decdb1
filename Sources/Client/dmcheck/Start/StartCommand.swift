import ArgumentParser
import CheckClient
import CommandIO
import Foundation
import HTTPServer
import Logging
import Node
import Pages
import Values

struct StartCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "start", abstract: "Run a node. With --open, work in your browser.",
        discussion: """
            On your own, give --open: the node then checks Bluesky accounts itself, and opens its console in your \
            browser. Your lists, contact dates and notes stay in ~/.local/share/dmcheck (under $XDG_DATA_HOME if that is \
            set), where the other commands find them. If ./dmcheck-data exists, it is used instead.

            With an empty data folder the node founds a new cluster: it creates the certificate authority, its own \
            certificate, the keys and an operator token. With --join and a join token it joins an existing cluster \
            instead. After a restart it continues from its folder. It then needs --join only if all other members have \
            new addresses, and a token only if all were replaced.

            Nodes can also start together, all with the same --expect 3 --join A,B,C --cluster-secret-file FILE, in \
            any order. Once all are running with empty folders, they form one cluster. A node that starts later with \
            an empty folder joins that cluster. If a dead member has the same name, the node replaces it.

            Every option can also be given in the environment (DMCHECK_HTTP for --http, and so on) or in the JSON file \
            of --config ({"http": "...", "insecureHTTP": true}). The command line overrides the environment, which \
            overrides the file.
            """)

    @Option(
        help: ArgumentHelp("The data folder (default: ./dmcheck-data, or that of --open).", valueName: "dir"),
        completion: .directory)
    var data: String?

    @Option(help: "The node's name: letters, digits and . - _ (default: the host's name).")
    var name: String?

    @Option(help: ArgumentHelp("Where clients reach it (default: 127.0.0.1:7480).", valueName: "host:port"))
    var http: String?

    @Option(
        help: ArgumentHelp(
            "Your own certificate for clients (PEM, with its chain); read again when it changes.", valueName: "file"),
        completion: .file())
    var httpCertificate: String?

    @Option(help: ArgumentHelp("The key of --http-certificate (PEM).", valueName: "file"), completion: .file())
    var httpKey: String?

    @Option(help: ArgumentHelp("Where other nodes reach it (default: 127.0.0.1:7481).", valueName: "host:port"))
    var peer: String?

    @Option(
        help: ArgumentHelp("The host name that other nodes and clients use (default: 127.0.0.1).", valueName: "host"))
    var advertise: String?

    @Option(
        name: .customLong("public-url"),
        help: ArgumentHelp(
            "The URL of a proxy or tunnel to this node. Local pages then need a token too. See --trusted-proxy.",
            valueName: "url"))
    var publicURL: String?

    @Option(help: "The node's zone, such as its rack. Replicas of a shard go to different zones.")
    var zone: String?

    @Option(help: "Its share of the shards, relative to other nodes (default: 1).")
    var weight: Int?

    @Option(help: ArgumentHelp("The memory budget; more makes large shards faster (default: 184).", valueName: "MiB"))
    var memory: Int?

    @Option(
        help: ArgumentHelp(
            "Peer addresses of members, with commas. Needed if the node is new or finds no other member.",
            valueName: "host:port"))
    var join: [String] = []

    @Option(
        help: ArgumentHelp("The file with the join token (dmcheck join-token create).", valueName: "file"),
        completion: .file())
    var joinTokenFile: String?

    @Option(help: ArgumentHelp("How many nodes form the new cluster; list them all in --join.", valueName: "n"))
    var expect: Int?

    @Option(
        help: ArgumentHelp("The secret that admits nodes (dmcheck cluster-secret create).", valueName: "file"),
        completion: .file())
    var clusterSecretFile: String?

    @Option(
        help: ArgumentHelp("The first operator's token of a new or restored cluster.", valueName: "file"),
        completion: .file())
    var operatorTokenFile: String?

    @Option(
        name: .customLong("trusted-proxy"),
        help: ArgumentHelp(
            "A proxy trusted to pass on client addresses by the PROXY protocol or X-Forwarded-For; may be repeated.",
            valueName: "cidr"))
    var trustedProxies: [String] = []

    @Flag(help: "Require an operator's token for the Cluster page and metrics, even on this machine.")
    var protectPages = false

    @Option(help: "Shards of a new cluster, 1 to 1024 (default: 16).")
    var shards: Int?

    @Option(help: "Replicas of a shard in a new cluster, 1 to 7 (default: 3).")
    var replicas: Int?

    @Option(
        name: .customLong("bluesky-url"),
        help: ArgumentHelp(
            "Where the node and its pages look accounts up (default: \(WebAddress.bluesky.base)).", valueName: "url"))
    var blueskyURL: String?

    @Option(help: ArgumentHelp("A JSON file with these settings.", valueName: "file"), completion: .file())
    var config: String?

    @Flag(name: .customLong("insecure-http"), help: "Plain HTTP, on loopback only.")
    var insecureHTTP = false

    @Flag(
        inversion: .prefixedNo, exclusivity: .exclusive,
        help: "Take all work on Bluesky, or none. By default, the node only confirms the results of other volunteers.")
    var work: Bool?

    @Flag(help: "For one person: implies --insecure-http and --work, and opens the console.")
    var open: Bool = false

    @Flag(help: "Found a cluster for trying things, on loopback only: anybody may register, and is believed.")
    var playground: Bool = false

    private var flags: [String: StartFlag] {
        var flags: [String: StartFlag] = insecureHTTP || open ? ["insecureHTTP": .flag(true)] : [:]
        flags["work"] = (work ?? (open ? true : nil)).map(StartFlag.flag)
        if playground { flags["playground"] = .flag(true) }
        if protectPages { flags["protectPages"] = .flag(true) }
        let texts = [
            "data": data, "name": name, "http": http, "peer": peer, "advertise": advertise, "zone": zone,
            "joinTokenFile": joinTokenFile, "httpCertificate": httpCertificate, "httpKey": httpKey,
            "publicURL": publicURL, "clusterSecretFile": clusterSecretFile, "operatorTokenFile": operatorTokenFile,
        ]
        for (name, text) in texts { flags[name] = text.map(StartFlag.text) }
        let numbers: [String: Int?] = [
            "weight": weight, "shards": shards, "replicas": replicas, "memory": memory, "expect": expect,
        ]
        for (name, number) in numbers {
            flags[name] = number.map(StartFlag.number)
        }
        if !join.isEmpty { flags["join"] = .texts(join) }
        if !trustedProxies.isEmpty { flags["trustedProxy"] = .texts(trustedProxies) }
        flags["blueskyURL"] = blueskyURL.map(StartFlag.text)
        return flags
    }

    func validate() throws {
        // With a cluster secret, an address in --join needs no port.
        let members: [String] = StartSettings.addresses(in: join).filter {
            clusterSecretFile == nil || $0.contains(":")
        }
        for (option, value) in [("--http", http), ("--peer", peer)] + members.map({ ("--join", $0) }) {
            if let value, HostPort(value) == nil { throw ValidationError("\(option) takes HOST:PORT, not '\(value)'.") }
        }
        if let wrong = trustedProxies.first(where: { TrustedProxies([$0]) == nil }) {
            throw ValidationError("--trusted-proxy takes an address or a range such as 10.0.0.0/8, not '\(wrong)'.")
        }
        if let blueskyURL, WebAddress(blueskyURL) == nil {
            throw ValidationError("--bluesky-url takes \(WebAddress.rule).")
        }
        if let publicURL, StartSettings.publicAddress(publicURL) == nil {
            throw ValidationError("--public-url takes \(StartSettings.publicRule).")
        }
        if let name, !NodeConfiguration.isName(name) {
            throw ValidationError("--name is \(NodeConfiguration.nameRule).")
        }
        if let zone, !StartSettings.isZone(zone) { throw ValidationError("--zone is \(NodeConfiguration.nameRule).") }
        for (option, value, range) in [
            ("--weight", weight, CommonLimits.weights), ("--shards", shards, CommonLimits.shardCounts),
            ("--replicas", replicas, CommonLimits.replicaCounts), ("--memory", memory, CommonLimits.memoryBudgets),
            ("--expect", expect, StartSettings.expectable),
        ] {
            if let value, !range.contains(value) {
                throw ValidationError("\(option) is \(range.lowerBound) to \(range.upperBound).")
            }
        }
    }

    func run() async throws {
        let settings = try await StartSettings(
            flags: flags, environment: ProcessInfo.processInfo.environment, file: config,
            hostName: ProcessInfo.processInfo.hostName, isConsole: open)
        let configuration = try settings.configuration(isConsole: open)
        // Log to standard error. Standard output is reserved for command results.
        LoggingSystem.bootstrap { LogStream.handler(label: $0) }
        SignalMask.clear()
        if settings.publicURL != nil, settings.trustedProxies.isEmpty {
            Logger(label: "dmcheck").warning(
                "without --trusted-proxy, all volunteers behind the proxy count as one network and share its limits")
        }
        let logger = Logger(label: "dmcheck")
        guard !open || configuration.http.isLoopback else {
            throw ValidationError("--open serves only this machine; leave --http out, or give --work instead.")
        }
        let volunteer: OwnVolunteer = try OwnVolunteer(settings.work, for: configuration, logger: logger)
        let isNew: Bool = configuration.join.isEmpty && !configuration.hasDataFolder
        var working: Task<Void, Never>?
        defer { working?.cancel() }
        try await NodeProgram.run(configuration, logger: logger) { node in
            if open {
                if isNew { Terminal.printError(Welcome.newConsole(in: configuration.dataFolder)) }
                try await Self.openConsole(configuration, at: node.http)
            }
            if open || Terminal.isWatched, let note = Welcome.proxyNote(for: configuration, at: node.http) {
                Terminal.printError(note)
            }
            working = Task { await volunteer.work(with: node.volunteerAccess) }
            guard Terminal.isWatched else { return }
            let hasToken = FileManager.default.fileExists(atPath: "\(configuration.dataFolder)/operator.token")
            Terminal.printError(
                Welcome.text(
                    for: configuration, at: node.http, hasToken: hasToken, isWorking: settings.work == .allWork,
                    isConsole: open, environment: ProcessInfo.processInfo.environment))
        }
    }

    private static func openConsole(_ configuration: NodeConfiguration, at http: HostPort) async throws {
        try await ClusterClient.with(OwnNode(configuration).operatorsClient()) { client in
            let given: String = try await client.send(.signInLink).link
            let link: String = Welcome.localLink(given, for: configuration, at: http)
            Terminal.output(link)
            Browser.open(link)
        }
    }
}

/// Resets the signal mask. Signals blocked by the parent stay blocked across `exec`, which could disable SIGTERM.
enum SignalMask {
    /// Unblocks all signals for this thread and the threads that it starts.
    static func clear() {
        var none = sigset_t()
        sigemptyset(&none)
        pthread_sigmask(SIG_SETMASK, &none, nil)
    }
}
