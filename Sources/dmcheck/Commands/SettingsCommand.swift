import ArgumentParser
import CheckClient

struct SettingsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "settings", abstract: "Show or change the cluster's settings.", subcommands: [Show.self, Set.self])

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Show the settings.")

        @OptionGroup var cluster: ClusterOptions

        func run() async throws { try await cluster.show(Call<Settings>.settings.verbatim) { $0.json.facts } }
    }

    struct Set: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Change the given settings.",
            discussion: "For example: dmcheck settings set enrollment=invite malfunction.deadShare=0.4")

        @Argument(help: ArgumentHelp("Settings; a dot selects a nested field.", valueName: "setting=value"))
        var settings: [Assignment]

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let call = Call<Settings>.changeSettings(Assignment.object(settings))
            try await cluster.show(call.verbatim) { $0.json.facts }
        }
    }
}

extension JSONValue {
    /// An object as names and values, inner objects by dotted names.
    fileprivate var facts: String { TextTable.facts(flattened("")) }

    private func flattened(_ path: String) -> [(name: String, value: String)] {
        guard case .object(let fields) = self else { return [(path, text)] }
        return fields.sorted { $0.key < $1.key }.flatMap { name, value in
            value.flattened(path.isEmpty ? name : "\(path).\(name)")
        }
    }
}

struct InviteCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "invite", abstract: "Invite volunteers.", subcommands: [Create.self])

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Create an invite link, for dmcheck work or a browser.")

        @Option(help: "The number of registrations that it allows.")
        var uses = 1

        @Option(help: ArgumentHelp("How long it lasts, as in 12h or 7d.", valueName: "age"))
        var expires = LengthOfTime.day

        @Flag(help: "Vouch for those who use it: their results decide, and measure the other volunteers.")
        var vouch: Bool = false

        @OptionGroup var secret: SecretOutput
        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let call: Call<Invite> =
                vouch
                ? .createVouchingInvite(uses: uses, expiresInSeconds: expires.seconds)
                : .createInvite(uses: uses, expiresInSeconds: expires.seconds)
            try await secret.write(asJSON: cluster.json, \.linkOrInvite) { try await cluster.answer(to: call) }
            // The invite is made, so a failure here must not look like its own.
            guard !vouch, let unchecked = try? await uncheckedServices(), let first = unchecked.first else { return }
            Terminal.printError(
                "dmcheck: a volunteer's word is final in \(unchecked.joined(separator: ", ")), because sampling is off. "
                    + "For strangers, turn it on for each service that you use: \(cluster.advice("service set \(first) trust=sampled"))"
            )
        }

        /// The services in which one result decides: those with unfinished tasks, or all if none has any.
        private func uncheckedServices() async throws -> [String] {
            try await cluster.connected { client in
                var (all, busy): ([Service], [Service]) = ([], [])
                for try await service in client.items(of: .services) where service.state != "revoked" {
                    all.append(service)
                    if try await client.send(.counts(service: service.name)).unfinished > 0 { busy.append(service) }
                }
                return (busy.isEmpty ? all : busy)
                    .filter { $0.settings["trust"] != .string("sampled") && $0.settings["redundancy"] == .integer(1) }
                    .map(\.name)
            }
        }
    }
}

extension Invite {
    /// An older node sends no link.
    fileprivate var linkOrInvite: String { link ?? invite }
}
