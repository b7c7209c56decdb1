import ArgumentParser
import CheckClient
import CommandIO
import Foundation
import Routes

import enum Values.Platform
import struct Values.ServiceName

struct ServiceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "service", abstract: "Manage services. A service is one question on one platform.",
        subcommands: [List.self, Show.self, Set.self, Pause.self, Resume.self, Revoke.self, Stop.self, Discover.self])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(commandName: "list", abstract: "List the services.")

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            try await cluster.list(.services, TextTable("NAME", "SCHEMA", "STATE", "PLATFORM")) { service in
                [service.name, service.schema, service.state, service.platform]
            }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show a service and its settings.")

        @Argument(help: "The service's name.")
        var name: String

        @OptionGroup var cluster: ClusterOptions

        func run() async throws { try await cluster.show(.service(name), \.text) }
    }

    struct Set: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set",
            abstract: "Create a service, or change the given settings.",
            discussion: """
                dmcheck service set dmcheck leaseSeconds=600 redundancy=2
                dmcheck service set dmcheck trust=sampled spotCheckShare=0.1
                dmcheck service set followings maxDepth=3 discoverFor=followings,dmcheck
                dmcheck service set fans --schema users --platform bluesky direction=followers
                dmcheck service set group-chats --platform bluesky ownChecker=true

                With an empty "discoverFor=", users found in lists are stored but not checked. With maxDepth=0, they \
                are not added. "dmcheck service show NAME" lists all settings.
                """.withUnbrokenCommands)

        @Argument(help: "The service's name.")
        var name: String

        @Argument(help: ArgumentHelp("The settings to change.", valueName: "setting=value"))
        var settings: [Assignment] = []

        @Option(help: "verdict or users; only for a new service.", completion: .list(["verdict", "users"]))
        var schema: String?

        @Option(
            help: "\(Platform.allCases.map(\.rawValue).joined(separator: " or ")); only for a new service.",
            completion: .list(Platform.allCases.map(\.rawValue)))
        var platform: String?

        @OptionGroup var cluster: ClusterOptions

        func validate() throws { _ = try change() }

        func run() async throws {
            let change = try change()
            let before = change.settings["maxDepth"] == nil ? nil : try? await cluster.answer(to: .service(name)).value
            let (service, isNew) = try await cluster.connected {
                try await $0.createOrChange(Call.setService(name, change).verbatim)
            }
            if isNew {
                tell("created the new service \(name); for all services see \(cluster.advice("service list"))")
                if service.value.settings["ownChecker"] != .bool(true) { tell(warning(about: service.value)) }
            }
            Terminal.output(cluster.json ? try service.json.line : service.value.text)
            for warning in await CrawlWarnings(cluster: cluster).about(change, of: service.value, before: before) {
                Terminal.printError("dmcheck: warning: \(warning)")
            }
        }

        private func tell(_ notice: String) {
            if cluster.json { Terminal.printError("dmcheck: \(notice)") } else { Terminal.output(notice) }
        }

        private func warning(about service: Service) -> String {
            let answer = service.schema == "users" ? "lists of follows" : "each account's setting for direct messages"
            return "the checker \"\(service.platform)\" of any volunteer will answer it with \(answer); "
                + "if it asks something else, run \(cluster.advice("service set \(name) ownChecker=true")) "
                + "before you mark accounts"
        }

        private func change() throws -> ServiceChange {
            try Assignment.requireDistinct(settings)
            var change = ServiceChange(schema: schema, platform: platform)
            for setting in settings {
                let name = setting.path.joined(separator: ".")
                let shape = ServiceChange.schemaFields.expanded.first { $0.name == name }?.shape
                switch (shape, setting.value) {
                case (.optional(.list), let value):
                    let names = value.text.split { !$0.isLetter && !$0.isNumber && !"-_.".contains($0) }
                    change.settings[name] = .array(names.map { .string(String($0)) })
                case (.optional(.text), let value): change.settings[name] = value
                case (.optional(.flag), .string): throw ValidationError("\(name) takes true or false.")
                case (_, .string): throw ValidationError("\(name) takes a number.")
                case (_, let value): change.settings[name] = value
                }
            }
            return change
        }
    }

    struct Pause: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "pause", abstract: "Stop granting leases until the service is resumed.")

        @Argument(help: "The service's name.")
        var name: String

        @OptionGroup var cluster: ClusterOptions

        func run() async throws { try await cluster.perform(.pauseService(name), "\(name) is paused") }
    }

    struct Resume: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "resume", abstract: "Grant leases of a service again.")

        @Argument(help: "The service's name.")
        var name: String

        @OptionGroup var cluster: ClusterOptions

        func run() async throws { try await cluster.perform(.resumeService(name), "\(name) is active") }
    }

    struct Revoke: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "revoke", abstract: "End a service permanently. Its results are kept.")

        @Argument(help: "The service's name.")
        var name: String

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            if ServiceName(name)?.isBuiltIn == true, isatty(STDIN_FILENO) == 1, isatty(STDERR_FILENO) == 1 {
                let question =
                    "\(name) is built in. If you revoke it, this cluster can never ask its question again, also not for a "
                    + "dataset. To halt it for a while, run \(cluster.advice("service pause \(name)")). To end a crawl, run "
                    + "\(cluster.advice("service stop \(name)")). Revoke it for good?"
                guard Terminal.agrees(to: question) else { throw CommandFailure("\(name) was not revoked") }
            }
            try await cluster.perform(.revokeService(name), "\(name) is revoked")
        }
    }
}

extension Service {
    /// The service, formatted for display.
    fileprivate var text: String {
        TextTable.facts(
            [
                (name: "name", value: name), (name: "schema", value: schema), (name: "platform", value: platform),
                (name: "state", value: state),
            ]
                + settings.sorted { $0.key < $1.key }.map {
                    (name: $0.key, value: $0.value == .array([]) ? "-" : $0.value.text)
                })
    }
}
