import ArgumentParser
import CheckClient
import CommandIO
import Configuration
import Foundation
import HTTPServer
import Node
import Pages
import Values

/// The settings of `dmcheck start`. In order of precedence they come from flags, `DMCHECK_*` variables, the JSON file
/// of `--config` and defaults.
package struct StartSettings: Hashable, Sendable {
    package var data: String
    package var name: String
    package var http: String
    var httpCertificate: String?
    var httpKey: String?
    package var peer: String
    var advertise: String
    var publicURL: String?
    package var zone: String
    package var weight: Int
    package var shards: Int?
    package var replicas: Int?
    package var memory: Int
    package var blueskyURL: String?
    package var blueskyLinkURL: String?
    package var insecureHTTP: Bool
    /// Peer addresses of members, `HOST:PORT`; none: an empty folder founds a cluster.
    package var join: [String]
    /// The file with the join token.
    package var joinTokenFile: String?
    /// How many nodes found a cluster together.
    var expect: Int?
    var clusterSecretFile: String?
    var operatorTokenFile: String?
    /// Addresses or ranges of proxies that are trusted to report a client's address.
    package var trustedProxies: [String]
    package var protectPages: Bool
    var work: OwnVolunteer.Scope
    var playground: Bool

    private static let keys: Set = [
        "data", "name", "http", "peer", "advertise", "zone", "weight", "shards", "replicas", "insecureHTTP", "join",
        "joinTokenFile", "trustedProxy", "protectPages", "blueskyURL", "blueskyLinkURL", "httpCertificate", "httpKey",
        "memory",
        "publicURL", "work", "expect", "clusterSecretFile", "operatorTokenFile", "playground",
    ]

    /// Merges and validates the settings.
    ///
    /// - Parameters:
    ///   - flags: The command-line values, keyed by their names in a configuration file.
    ///   - environment: `DMCHECK_DATA`, `DMCHECK_HTTP`, `DMCHECK_INSECURE_HTTP` and so on; `DMCHECK_JOIN` with commas.
    ///   - file: A JSON object with the same names: `data`, `http`, `insecureHTTP`, `join` (a list), ...
    ///   - hostName: The basis of the default node name.
    ///   - isConsole: Whether the node is started with `--open`.
    /// - Throws: ``CommandFailure`` if the file or a value is invalid.
    package init(
        flags: [String: StartFlag], environment: [String: String], file: String?, hostName: String,
        isConsole: Bool = false
    ) async throws {
        var values: [AbsoluteConfigKey: ConfigValue] = [:]
        for (name, flag) in flags { values[AbsoluteConfigKey([name])] = flag.value }
        var providers: [any ConfigProvider] = [
            InMemoryProvider(name: "flags", values: values),
            EnvironmentVariablesProvider(environmentVariables: environment).prefixKeys(with: "dmcheck"),
        ]
        if let file { providers.append(try await Self.provider(file)) }
        let reader = SettingsReader(reader: ConfigReader(providers: providers))
        name = try await reader.text("name") ?? NodeConfiguration.name(ofHost: hostName)
        http = try await reader.text("http") ?? "127.0.0.1:7480"
        httpCertificate = try await reader.text("httpCertificate")
        httpKey = try await reader.text("httpKey")
        peer = try await reader.text("peer") ?? "127.0.0.1:7481"
        advertise = try await reader.text("advertise") ?? "127.0.0.1"
        publicURL = try await reader.text("publicURL").flatMap { $0.isEmpty ? nil : $0 }
        zone = try await reader.text("zone") ?? ""
        weight = try await reader.number("weight", in: CommonLimits.weights) ?? 1
        shards = try await reader.number("shards", in: CommonLimits.shardCounts)
        replicas = try await reader.number("replicas", in: CommonLimits.replicaCounts)
        memory = try await reader.number("memory", in: CommonLimits.memoryBudgets) ?? CommonLimits.usualMemoryBudget
        blueskyURL = try await reader.text("blueskyURL")
        blueskyLinkURL = try await reader.text("blueskyLinkURL")
        insecureHTTP = try await reader.flag("insecureHTTP") ?? false
        join = Self.addresses(in: try await reader.texts("join") ?? [])
        expect = try await reader.number("expect", in: Self.expectable)
        clusterSecretFile = try await reader.text("clusterSecretFile")
        operatorTokenFile = try await reader.text("operatorTokenFile")
        joinTokenFile = try await reader.text("joinTokenFile")
        trustedProxies = try await reader.texts("trustedProxy") ?? []
        protectPages = try await reader.flag("protectPages") ?? false
        work = try await reader.flag("work").map { $0 ? .allWork : .nothing } ?? .confirmations
        playground = try await reader.flag("playground") ?? false
        // The user's own console must not become a playground, or a member of somebody's cluster.
        let isPersonal: Bool = !playground && join.isEmpty
        let folders: DefaultFolder = DefaultFolder(environment: environment)
        let usual: String = isConsole ? folders.forConsole : folders.found
        data = try await reader.text("data") ?? (isPersonal ? usual : DefaultFolder.local)
        guard NodeConfiguration.isName(name) else {
            throw CommandFailure("name is '\(name)'; give \(NodeConfiguration.nameRule)")
        }
        guard Self.isZone(zone) else { throw CommandFailure("zone is '\(zone)'; give \(NodeConfiguration.nameRule)") }
    }

    private static func provider(_ file: String) async throws -> any ConfigProvider {
        struct AnyValue: Decodable { init(from decoder: any Decoder) {} }
        guard let contents = FileManager.default.contents(atPath: file) else {
            throw CommandFailure("cannot read the configuration \(file); give a JSON object with --config")
        }
        guard let object = try? JSONDecoder().decode([String: AnyValue].self, from: contents) else {
            throw CommandFailure("the configuration \(file) is not a JSON object; correct it")
        }
        if let unknown = object.keys.sorted().first(where: { !keys.contains($0) }) {
            let known = keys.sorted().joined(separator: ", ")
            throw CommandFailure(
                "the configuration \(file) has '\(unknown)', which is not a setting; the settings are \(known)")
        }
        let place: [AbsoluteConfigKey: ConfigValue] = [["filePath"]: ConfigValue(.string(file), isSecret: false)]
        do {
            return try await FileProvider<JSONSnapshot>(
                config: ConfigReader(provider: InMemoryProvider(name: "place", values: place)))
        } catch {
            throw CommandFailure(
                "cannot use the configuration \(file): \(error.inWords); give a JSON object with --config")
        }
    }
}

/// One value that the command line gives.
package enum StartFlag: Hashable, Sendable {
    case text(String)
    case texts([String])
    case number(Int)
    case flag(Bool)

    fileprivate var value: ConfigValue {
        switch self {
        case .text(let text): ConfigValue(.string(text), isSecret: false)
        case .texts(let texts): ConfigValue(.stringArray(texts), isSecret: false)
        case .number(let number): ConfigValue(.int(number), isSecret: false)
        case .flag(let flag): ConfigValue(.bool(flag), isSecret: false)
        }
    }
}

/// Reads settings, and throws for an invalid value instead of ignoring it.
private struct SettingsReader {
    let reader: ConfigReader

    func text(_ key: String) async throws -> String? {
        try await fetch(key, as: "a text") { try await reader.fetchString(forKey: $0) }
    }

    func texts(_ key: String) async throws -> [String]? {
        try await fetch(key, as: "a list of strings") { try await reader.fetchStringArray(forKey: $0) }
    }

    func number(_ key: String, in range: ClosedRange<Int>) async throws -> Int? {
        let number = try await fetch(key, as: "a whole number") { try await reader.fetchInt(forKey: $0) }
        if let number, !range.contains(number) {
            throw CommandFailure("\(key) is \(number); it must be \(range.lowerBound) to \(range.upperBound)")
        }
        return number
    }

    func flag(_ key: String) async throws -> Bool? {
        try await fetch(key, as: "true or false") { try await reader.fetchBool(forKey: $0) }
    }

    private func fetch<Value>(_ key: String, as kind: String, _ read: (ConfigKey) async throws -> Value) async throws
        -> Value
    {
        do {
            return try await read(ConfigKey([key]))
        } catch {
            throw CommandFailure(
                "\(key) cannot be read as \(kind); correct it in the environment or in the --config file")
        }
    }
}

extension StartSettings {
    /// Whether `text` is a valid zone. An empty zone is allowed.
    static func isZone(_ text: String) -> Bool { text.isEmpty || NodeConfiguration.isName(text) }

    /// The allowed values of `--expect`. At founding every node asks every other, so a large cluster is founded small
    /// and then grows.
    static let expectable: ClosedRange<Int> = 1...15

    static func addresses(in lists: [String]) -> [String] {
        lists.flatMap { $0.split(separator: ",") }.map { $0.trimmingCharacters(in: .whitespaces) }
    }

    /// Parses a peer address. `port` is used if the text has none.
    static func member(_ text: String, port: Int) throws -> HostPort {
        try HostPort(text) ?? address(text.contains(":") ? text : "\(text):\(port)", "join")
    }

    static let publicRule: String = "https://HOST[:PORT], without a path"

    /// Tokens are sent there, so plain HTTP is for loopback only.
    static func publicAddress(_ text: String) -> WebAddress? {
        guard let address = WebAddress(text), address.base == address.origin else { return nil }
        return text.hasPrefix("https:") || InternetAddress.isLoopback(host: address.host[...]) ? address : nil
    }

    /// Builds the node's configuration.
    ///
    /// - Throws: ``CommandFailure`` for an invalid address, or for incomplete join options, which could otherwise found
    ///   a cluster by mistake.
    package func configuration(isConsole: Bool = false) throws -> NodeConfiguration {
        let peer: HostPort = try Self.address(peer, "peer")
        let members: [HostPort] = try join.map {
            try clusterSecretFile == nil ? Self.address($0, "join") : Self.member($0, port: peer.port)
        }
        var configuration = NodeConfiguration(
            dataFolder: data, name: name, http: try Self.address(http, "http"), peer: peer,
            advertise: advertise, zone: zone, weight: weight, shards: shards, replicas: replicas,
            insecureHTTP: insecureHTTP, join: members, joinToken: try joinToken())
        try addFounding(to: &configuration)
        configuration.memory = memory
        configuration.bluesky = try Self.webAddress(blueskyURL, "blueskyURL") ?? .bluesky
        configuration.shortLinks = try Self.webAddress(blueskyLinkURL, "blueskyLinkURL") ?? .blueskyLinks
        configuration.hasOwnVolunteer = work == .allWork
        configuration.publicURL = try publicURL.map {
            guard let address = Self.publicAddress($0) else {
                throw CommandFailure("publicURL is '\($0)'; write it as \(Self.publicRule)")
            }
            return address
        }
        guard let proxies = TrustedProxies(trustedProxies) else {
            throw CommandFailure(
                "trustedProxy is \(trustedProxies); write addresses or ranges such as 10.0.0.0/8")
        }
        configuration.publicCertificate = try publicCertificate()
        configuration.trustedProxies = proxies
        configuration.protectPages = protectPages
        configuration.foundsPlayground = playground
        configuration.isConsole = isConsole
        if playground, let option = configuration.publicOption {
            throw ValidationError(
                "--playground lets anybody register, so it is refused with \(option); leave one of them out")
        }
        return configuration
    }

    private func addFounding(to configuration: inout NodeConfiguration) throws {
        if let expect {
            guard clusterSecretFile != nil else {
                throw ValidationError("--expect needs --cluster-secret-file; dmcheck cluster-secret create makes one")
            }
            guard Set(configuration.join).count >= expect else {
                throw ValidationError(
                    "--expect \(expect) needs the addresses of all \(expect) nodes in --join, its own too")
            }
        }
        guard clusterSecretFile == nil || !join.isEmpty || NodeConfiguration.belongsToCluster(folder: data) else {
            throw ValidationError(
                "with a cluster secret, an empty folder needs --join, or it would found a second cluster; for a new "
                    + "cluster, also give --expect")
        }
        configuration.expected = expect
        configuration.clusterSecret = try clusterSecretFile.map(ClusterSecret.read)
        // Only the first start needs the token, so its file may be deleted afterwards.
        guard let operatorTokenFile,
            !configuration.hasDataFolder || FileManager.default.fileExists(atPath: operatorTokenFile)
        else { return }
        let token: String = try SecretOutput.read(operatorTokenFile, "the operator's token")
        guard NodeConfiguration.isOperatorToken(token) else {
            throw CommandFailure(
                "\(operatorTokenFile) has no operator's token; dmcheck cluster-secret create makes one")
        }
        configuration.operatorToken = token
    }

    private func publicCertificate() throws -> PublicCertificate.Files? {
        if httpCertificate == nil, httpKey == nil { return nil }
        guard let httpCertificate, let httpKey else {
            throw ValidationError("--http-certificate and --http-key belong together; give both")
        }
        guard !insecureHTTP else {
            throw ValidationError("--insecure-http uses no certificate; leave out either it or --http-certificate")
        }
        return PublicCertificate.Files(certificate: httpCertificate, key: httpKey)
    }

    private static func webAddress(_ text: String?, _ key: String) throws -> WebAddress? {
        guard let text, !text.isEmpty else { return nil }
        guard let address = WebAddress(text) else {
            throw CommandFailure("\(key) is '\(text)'; write it as \(WebAddress.rule)")
        }
        return address
    }

    private static func address(_ text: String, _ key: String) throws -> HostPort {
        guard let address = HostPort(text) else {
            throw CommandFailure("\(key) is '\(text)'; write it as HOST:PORT")
        }
        return address
    }

    /// Reads the join token. An existing node needs it only to find the members again, so a missing file is not an
    /// error. A service definition can then keep its options after the file is deleted.
    private func joinToken() throws -> String? {
        guard !NodeConfiguration.belongsToCluster(folder: data) else {
            return joinTokenFile.flatMap { FileManager.default.contents(atPath: $0) }
                .map { String(decoding: $0, as: UTF8.self).trimmingCharacters(in: .whitespacesAndNewlines) }
        }
        guard !join.isEmpty else {
            guard joinTokenFile == nil else {
                throw CommandFailure(
                    "there is a join token, but no address to join; name a member's peer address with --join, or leave "
                        + "--join-token-file out to found a new cluster")
            }
            return nil
        }
        let remedy = "make one on a member with dmcheck join-token create and give its file with --join-token-file"
        if clusterSecretFile != nil, joinTokenFile.map(FileManager.default.fileExists) != true { return nil }
        guard let joinTokenFile else { throw CommandFailure("a new node cannot join without a token; \(remedy)") }
        SecretFile.warnIfExposed(joinTokenFile)
        guard let contents = FileManager.default.contents(atPath: joinTokenFile) else {
            throw CommandFailure("cannot read the join token from \(joinTokenFile); \(remedy)")
        }
        let text = String(decoding: contents, as: UTF8.self).trimmingCharacters(in: .whitespacesAndNewlines)
        guard !text.isEmpty || clusterSecretFile != nil else {
            throw CommandFailure("\(joinTokenFile) is empty; \(remedy)")
        }
        return text
    }
}
