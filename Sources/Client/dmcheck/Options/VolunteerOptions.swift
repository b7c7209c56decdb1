import ArgumentParser
import CheckClient
import CommandIO
import Foundation
import LocalCheck

/// The options for a volunteer's identity and its access to the cluster.
struct VolunteerOptions: ParsableArguments {
    @Argument(help: "An invite link (dmcheck invite create), instead of --url, --ca and --invite.")
    var link: String?

    @Option(
        help: ArgumentHelp(
            "The volunteer's profile; created if missing (default: one per cluster in ~/.local/state/dmcheck).",
            valueName: "file"),
        completion: .file())
    var profile: String?

    @Option(help: "The public name of a new profile: 1-15 letters, digits and _.", transform: TypedName.plain)
    var name: String?

    @Option(help: "An invite, if the cluster requires one.")
    var invite: String?

    @OptionGroup var local: DataOption

    /// The options with the files that they name.
    struct Access {
        let profile: Profile
        let profilePath: String
        let invite: String?
        let nodes: [NodeAddress]
        let trust: Trust
        /// Whether the nodes' addresses come from a data folder on this machine.
        var isLocal: Bool = false

        var authority: AuthorityUpdate? {
            switch trust {
            case .system: nil
            case .authority(let file), .authorityOrSystem(let file), .pinned(let file):
                AuthorityUpdate(file: file)
            }
        }

        /// A client without retries: the volunteer decides when to repeat a call.
        func client(connections: Int) throws -> ClusterClient {
            // A node on this machine cannot be reached through a proxy, so loopback bypasses the proxy.
            let proxies = ProxySettings(
                environment: ProcessInfo.processInfo.environment, exceptLoopback: isLocal)
            return try ClusterClient(
                nodes: nodes, credential: profile.credential, trust: trust, patienceSeconds: 0,
                connections: connections, proxies: proxies, silent: .ofProcess)
        }
    }

    func validate(with node: NodeOptions) throws {
        if let name, !Profile.isScreenName(name) { throw ValidationError("--name must be 1-15 letters, digits and _.") }
        guard let link else {
            if profile == nil, node.urls == nil, localNode(node).urls.isEmpty { throw noNode }
            return
        }
        // A proxy's certificate may be from an authority that the system does not know.
        let takesAuthority: Bool = (try? InviteLink(link)).map { $0.fingerprint == nil } ?? false
        guard node.url.isEmpty, node.ca == nil || takesAuthority, invite == nil, local.data == nil else {
            throw ValidationError("An invite link cannot be combined with --url, --ca, --data or --invite.")
        }
        do { _ = try InviteLink(link) } catch { throw ValidationError("\(error)") }
    }

    /// Opens or makes the profile. The first start with a link also downloads the authority's certificate.
    func open(_ node: NodeOptions) async throws -> Access {
        if let link { return try await open(InviteLink(link), authority: node.ca) }
        try local.requireOneCluster(urls: node.url)
        let location = localNode(node)
        let path = try profile ?? Self.defaultProfile(Profile.key(of: NodeAddress.given(location.urls)))
        let (profile, invite) = (try openProfile(path), invite.map(InviteLink.invite(in:)))
        if local.data == nil, node.urls ?? profile.url != nil {
            return Access(
                profile: profile, profilePath: path, invite: invite, nodes: try node.nodes(for: profile),
                trust: node.trust(for: profile))
        }
        guard !location.urls.isEmpty else { throw noNode }
        return Access(
            profile: profile, profilePath: path, invite: invite, nodes: try NodeAddress.given(location.urls),
            trust: location.authority == nil ? node.trust(for: profile) : location.trust, isLocal: true)
    }

    /// The cluster as an operator's command would find it.
    private func localNode(_ node: NodeOptions) -> ClusterLocation {
        ClusterLocation(
            urls: node.url, authority: node.ca, tokenFile: nil, environment: ProcessInfo.processInfo.environment,
            folder: local.folder)
    }

    private var noNode: ValidationError {
        ValidationError(
            "There is no node data in \(local.folder). Give an invite link or --url, or the folder of a node on this "
                + "machine with --data.")
    }

    private func open(_ link: InviteLink, authority: String?) async throws -> Access {
        let path = try profile ?? Self.defaultProfile(link.fingerprint ?? Profile.key(of: link.nodes))
        var nodes = link.nodes
        var trust: Trust = authority.map { .authority(file: $0) } ?? .system
        if let fingerprint = link.fingerprint {
            let file = profile == nil ? "\(path).pem" : "\(path).\(fingerprint).pem"
            try await link.saveAuthority(to: file, proxies: NodeOptions.proxies, silent: .ofProcess)
            nodes += AuthorityUpdate(file: file).knownNodes.filter { !link.nodes.contains($0) }
            // Trust only the cluster's own authority. Anybody can write a link that combines this fingerprint with
            // their own host, which has a public certificate.
            trust = .pinned(file: file)
        }
        return Access(
            profile: try openProfile(path), profilePath: path, invite: link.invite,
            nodes: Array(nodes.prefix(Limits.nodes)), trust: trust)
    }

    private func openProfile(_ path: String) throws -> Profile {
        let isNew = !FileManager.default.fileExists(atPath: path)
        let opened = try Profile.open(path, name: name)
        if let name, name != opened.screenName {
            throw CommandFailure(
                "the profile \(path) has the name \(opened.screenName); leave --name out, or give another --profile")
        }
        if isNew, profile == nil {
            Terminal.printError(
                "dmcheck: your new profile is \(path); to keep an earlier name and daily limit, give --profile")
        }
        return opened
    }

    /// Each cluster gets its own profile, so that no cluster sees a secret that is valid in another.
    private static func defaultProfile(_ cluster: String) throws -> String {
        let folder = "\(StateFolder.path)/\(cluster)"
        guard StateFolder.make(folder) else {
            throw CommandFailure(
                "cannot make a folder for the profile in \(StateFolder.path); name a file with --profile")
        }
        return "\(folder)/volunteer.json"
    }
}

/// The options of every command that talks to a cluster. The methods are for a volunteer's commands.
struct NodeOptions: ParsableArguments {
    @Option(help: ArgumentHelp("A node's base URL; may be repeated.", valueName: "url"))
    var url: [String] = []

    @Option(
        help: ArgumentHelp("The authority that signed the nodes' certificates (PEM).", valueName: "file"),
        completion: .file())
    var ca: String?

    @Flag(help: "Print JSON.")
    var json = false

    static var proxies: ProxySettings {
        ProxySettings(environment: ProcessInfo.processInfo.environment, exceptLoopback: false)
    }

    /// The URLs that the options or the environment give.
    var urls: [String]? { url.isEmpty ? ProcessInfo.processInfo.environment["DMCHECK_URL"].map { [$0] } : url }

    func nodes(for profile: Profile) throws -> [NodeAddress] { try NodeAddress.given(urls ?? profile.url ?? []) }

    func trust(for profile: Profile) -> Trust {
        let file = ca ?? ProcessInfo.processInfo.environment["DMCHECK_CA"] ?? profile.ca
        return file.map { .authority(file: $0) } ?? .system
    }

    /// A client that acts as the profile's volunteer: from options, the environment, or the profile itself.
    func client(as profile: Profile) throws -> ClusterClient {
        try ClusterClient(
            nodes: try nodes(for: profile), credential: profile.credential, trust: trust(for: profile),
            proxies: Self.proxies, silent: .ofProcess)
    }

    /// Makes a call and shows its answer.
    func show<Answer>(_ call: Call<Answer>, as profile: Profile, _ render: (Answer) -> String) async throws {
        let answer = try await ClusterClient.with(try client(as: profile)) { try await $0.send(call.verbatim) }
        Terminal.output(json ? try answer.json.line : render(answer.value))
    }
}
