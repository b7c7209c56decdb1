import ArgumentParser
import CheckClient
import CommandIO

struct SettingsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "settings", abstract: "Show or change the cluster's settings.", subcommands: [Show.self, Set.self])

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(commandName: "show", abstract: "Show the settings.")

        @OptionGroup var cluster: ClusterOptions

        func run() async throws { try await cluster.show(Call<Settings>.settings.verbatim) { $0.json.facts } }
    }

    struct Set: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set",
            abstract: "Change the given settings.",
            discussion: "For example: dmcheck settings set enrollment=invite malfunction.deadShare=0.4")

        @Argument(help: ArgumentHelp("Settings; a dot selects a nested field.", valueName: "setting=value"))
        var settings: [Assignment]

        @OptionGroup var cluster: ClusterOptions

        func validate() throws { try Assignment.requireDistinct(settings) }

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
