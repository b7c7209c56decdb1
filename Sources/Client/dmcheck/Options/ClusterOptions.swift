import ArgumentParser
import CheckClient
import CommandIO
import Foundation
import Values

/// The options of every command that talks to a cluster as its operator.
struct ClusterOptions: ParsableArguments {
    @OptionGroup var node: NodeOptions

    @Option(help: ArgumentHelp("The file with the operator's token.", valueName: "file"), completion: .file())
    var tokenFile: String?

    @OptionGroup var local: DataOption

    var json: Bool { node.json }
    var data: String? { local.data }

    /// The token of the user's own console is not meant for an address on another machine.
    var folder: String {
        let isRemote: Bool = (try? NodeAddress.list(node.urls ?? []))?.allSatisfy(\.isLoopback) == false
        return isRemote ? local.named ?? DefaultFolder.local : local.folder
    }

    /// A command line to suggest to the user, with the options that make it reach the same cluster as this command.
    func advice(_ command: String) -> String {
        let options: [(String, String?)] =
            node.url.map { ("--url", $0) } + [("--ca", node.ca), ("--token-file", tokenFile), ("--data", data)]
        return (["dmcheck", command] + options.compactMap { name, value in value.map { "\(name) \($0.shellWord)" } })
            .joined(separator: " ")
    }

    /// A node's sentence for the terminal. The commands in it get the options that reach this cluster, so they work as printed.
    func advising(_ sentence: String) -> String {
        sentence.shown().replacing(/"dmcheck ((?!login|check)[^"]+)"/) { "\"\(advice(String($0.1)))\"" }
    }

    /// Runs `body` with an operator's client. With `socket`, connects as the owner of that data folder instead.
    func connected<Result: Sendable>(
        at socket: String? = nil, _ body: (ClusterClient) async throws -> Result
    ) async throws -> Result {
        if let socket { return try await connected(toOwnersSocket: socket, body) }
        let environment = ProcessInfo.processInfo.environment
        try local.requireOneCluster(urls: node.url)
        let location = ClusterLocation(
            urls: node.url, authority: node.ca, tokenFile: tokenFile, environment: environment, folder: folder)
        guard let tokenFile = location.tokenFile else {
            throw ValidationError(
                "there is no operator's token in \(folder); give the founding node's folder with --data, or --url, --ca and "
                    + "--token-file (on a member's machine dmcheck operator create NAME --data DIR makes a token)")
        }
        guard let token = FileManager.default.contents(atPath: tokenFile) else {
            throw CommandFailure(
                "cannot read the operator's token from \(tokenFile); give another file with --token-file")
        }
        SecretFile.warnIfExposed(tokenFile)
        // The cluster stores only a digest of the token, so the folder's token cannot be written again.
        let isOwn: Bool = tokenFile == "\(folder)/operator.token"
        let lostToken: String =
            "the token in \(tokenFile) is damaged, revoked or of another cluster; as the folder's owner, replace it with "
            + "dmcheck operator create NAME --data \(folder.shellWord) --out \(tokenFile.shellWord) --force"
        let text = String(decoding: token, as: UTF8.self)
        if isOwn, (try? Credential(token: text)) == nil { throw CommandFailure(lostToken) }
        let client = try ClusterClient(
            nodes: try NodeAddress.given(location.urls), credential: try Credential(token: text),
            trust: location.trust,
            // An operator is often on the node's own machine, which no proxy reaches.
            proxies: ProxySettings(environment: environment, exceptLoopback: true), silent: .ofProcess)
        return try await ClusterClient.with(client) { client in
            do { return try await body(client) } catch ClientError.refused(let problem) {
                if isOwn, problem.kind == .unauthenticated { throw CommandFailure("Not authenticated; \(lostToken)") }
                if problem.kind == .unavailable { try await client.throwIfDamaged(after: "the cluster cannot answer") }
                throw ClientError.refused(problem)
            }
        }
    }

    private func connected<Result: Sendable>(
        toOwnersSocket socket: String, _ body: (ClusterClient) async throws -> Result
    ) async throws -> Result {
        do {
            return try await ClusterClient.with(try ClusterClient(nodes: [NodeAddress(socket: socket)]), body)
        } catch ClientError.unreachable {
            throw CommandFailure("the node of this folder is just starting or stopping; try again in a moment")
        }
    }

    /// Makes a call and shows its answer: the whole JSON, or the text from `render`.
    func show<Answer>(
        _ call: Call<Answer>, at socket: String? = nil, _ render: (Answer) -> String
    ) async throws {
        let answer = try await answer(to: call, at: socket)
        Terminal.output(json ? try answer.json.line : render(answer.value))
    }

    func answer<Answer>(to call: Call<Answer>, at socket: String? = nil) async throws -> Verbatim<Answer> {
        try await connected(at: socket) { try await $0.send(call.verbatim) }
    }

    /// Makes a call and says what was done.
    func perform<Answer>(_ call: Call<Answer>, at socket: String? = nil, _ done: String) async throws {
        try await show(call.answering(Done.self), at: socket) { _ in done }
    }

    /// Shows a listing: a table in parts of a page each, or one JSON object with all items.
    func list<Item>(
        _ call: Call<Page<Item>>, at socket: String? = nil, limit: Int? = nil, _ table: TextTable,
        where isWanted: (Item) -> Bool = { _ in true }, _ cells: @escaping (Item) -> [String]
    ) async throws {
        try await connected(at: socket) { try await list(call, over: $0, limit: limit, table, where: isWanted, cells) }
    }

    func list<Item>(
        _ call: Call<Page<Item>>, over client: ClusterClient, limit: Int? = nil, _ table: TextTable,
        where isWanted: (Item) -> Bool, _ cells: @escaping (Item) -> [String]
    ) async throws {
        var output = ListingOutput(json: json, table: table, cells: cells)
        var left = limit ?? .max
        for try await item in client.items(of: call.verbatimItems()) where left > 0 && isWanted(item.value) {
            try output.add(item)
            left -= 1
            if left == 0 { break }
        }
        output.end()
    }
}

extension SilentNodes {
    /// Shared by all clients of a command, since it may make several.
    static let ofProcess: SilentNodes = SilentNodes { sentence in
        Terminal.endProgress()
        Terminal.printError("dmcheck: \(sentence)")
    }
}

/// The `--data` option of a command that looks for the node on this machine.
struct DataOption: ParsableArguments {
    @Option(help: ArgumentHelp("The local data folder.", valueName: "dir"), completion: .directory)
    var data: String?

    var named: String? { data ?? ProcessInfo.processInfo.environment["DMCHECK_DATA"] }
    var folder: String { named ?? DefaultFolder(environment: ProcessInfo.processInfo.environment).found }

    /// Refuses `--data` while `DMCHECK_URL` names what may be another cluster.
    ///
    /// - Parameter urls: those of `--url`, which take precedence over both.
    func requireOneCluster(urls: [String]) throws {
        guard let data, urls.isEmpty, let url = ProcessInfo.processInfo.environment["DMCHECK_URL"], !url.isEmpty
        else { return }
        throw ValidationError(
            "DMCHECK_URL names \(url), which may be another cluster than that of --data \(data.shellWord). Leave --data "
                + "out, or unset DMCHECK_URL, DMCHECK_CA and DMCHECK_TOKEN_FILE.")
    }
}

/// The `--limit` option of a listing.
struct RowLimit: ParsableArguments {
    @Option(help: "The maximum number of rows.")
    var limit: Int?

    func validate() throws {
        guard (limit ?? 1) > 0 else { throw ValidationError("--limit must be at least 1.") }
    }
}

extension NodeAddress {
    /// Parses base URLs from the command line. An invalid URL is a usage error.
    static func given(_ urls: [String]) throws -> [NodeAddress] {
        do {
            return try list(urls)
        } catch {
            throw ValidationError("\(error)")
        }
    }
}

/// The cluster's URLs, authority file and operator token file. Each comes from the first source that has it: the
/// options, the environment or the local data folder.
package struct ClusterLocation: Hashable, Sendable {
    package var urls: [String]
    package var authority: String?
    package var tokenFile: String?
    /// An authority that is given is the only one. That of the folder may be for another cluster than a given address.
    package let trust: Trust

    /// Resolves each value. `read` reads files of the data folder.
    package init(
        urls: [String], authority: String?, tokenFile: String?, environment: [String: String], folder: String,
        read: (String) -> Data? = { FileManager.default.contents(atPath: $0) }
    ) {
        func given(_ name: String) -> String? { environment[name].flatMap { $0.isEmpty ? nil : $0 } }
        func inFolder(_ name: String) -> String? {
            let path = "\(folder)/\(name)"
            return read(path) == nil ? nil : path
        }
        self.urls = urls
        if self.urls.isEmpty { self.urls = given("DMCHECK_URL").map { [$0] } ?? [] }
        if self.urls.isEmpty {
            self.urls = read("\(folder)/node.json").flatMap(NodeFile.url).map { [$0] } ?? []
        }
        let named: String? = authority ?? given("DMCHECK_CA")
        self.authority = named ?? inFolder("certs/ca.pem")
        trust = self.authority.map { named == nil ? .authorityOrSystem(file: $0) : .authority(file: $0) } ?? .system
        self.tokenFile = tokenFile ?? given("DMCHECK_TOKEN_FILE") ?? inFolder("operator.token")
    }

    /// The URL at which a node that listens on `HOST:PORT` is reached from its own machine.
    static func url(ofListener listener: String, isPlain: Bool) -> String {
        var address = listener
        if address.hasPrefix("0.0.0.0:") { address = "127.0.0.1:" + address.dropFirst(8) }
        if address.hasPrefix("[::]:") { address = "[::1]:" + address.dropFirst(5) }
        return (isPlain ? "http://" : "https://") + address
    }
}

/// What a data folder's `node.json` says about where its node listens.
private struct NodeFile: Decodable {
    let http: String
    let insecureHTTP: Bool?

    static func url(_ contents: Data) -> String? {
        guard let file = try? JSONDecoder().decode(NodeFile.self, from: contents) else { return nil }
        return ClusterLocation.url(ofListener: file.http, isPlain: file.insecureHTTP == true)
    }
}
