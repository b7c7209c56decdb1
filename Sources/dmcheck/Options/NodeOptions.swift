import ArgumentParser
import CheckClient
import Foundation

/// The options of a command that talks to a cluster as a volunteer.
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
            proxies: Self.proxies)
    }

    /// Makes a call and shows its answer.
    func show<Answer>(_ call: Call<Answer>, as profile: Profile, _ render: (Answer) -> String) async throws {
        let answer = try await ClusterClient.with(try client(as: profile)) { try await $0.send(call.verbatim) }
        Terminal.output(json ? try answer.json.line : render(answer.value))
    }
}

extension ClusterOptions {
    /// Converts to a volunteer's options. They are parsed again, because ArgumentParser allows reading only parsed
    /// values.
    func asVolunteer() throws -> NodeOptions {
        try NodeOptions.parse(
            url.map { "--url=\($0)" } + (ca.map { ["--ca=\($0)"] } ?? []) + (json ? ["--json"] : []))
    }
}
