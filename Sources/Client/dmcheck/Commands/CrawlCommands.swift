import ArgumentParser
import CheckClient
import CommandIO

/// The commands of `service` that steer a crawl.
extension ServiceCommand {
    struct Stop: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "stop", abstract: "End a crawl. Its results are kept, and the service stays usable.",
            discussion: """
                It withdraws the waiting tasks that only this crawl has asked for. Lists that are being read are stored, but \
                lead nowhere. A later seed starts a new crawl, and "dmcheck service discover NAME" continues the old one.
                """.withUnbrokenCommands)

        @Argument(help: "The service's name.")
        var name: String

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let service = try await cluster.answer(to: .stopCrawl(service: name))
            guard !cluster.json else { return Terminal.output(try service.json.line) }

            // The stop is in force, so a failure here is no error.
            let counts: Counts? = try? await cluster.answer(to: .counts(service: name)).value
            if let counts, counts.discovery?.status == nil { return Terminal.output("\(name) has had no crawl") }
            Terminal.output(
                "the crawl of \(name) is stopped; to continue it, run \(cluster.advice("service discover \(name)"))")
            guard let counts else { return }
            var facts = [(name: "withdrawn", value: Wording.count(counts.discovery?.stopped ?? 0, "account"))]
            if counts.leased > 0 { facts.append(("being read", Wording.count(counts.leased, "list"))) }
            let waiting: Int = counts.pending + counts.bucketed
            if waiting > 0 { facts.append(("still waiting", Wording.count(waiting, "list"))) }
            Terminal.output(TextTable.facts(facts))
            guard waiting > 0 else { return }
            Terminal.output(
                "those are seeds, rechecks or a dataset's; to hold them back too, run \(cluster.advice("service pause \(name)"))"
            )
        }
    }

    struct Discover: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "discover", abstract: "Continue a crawl, as far as its settings now allow.",
            discussion: """
                Run it after you raise maxDepth, dailyBudget or maxConnections, after you change discoverFor, after a stop, or \
                on the next day. It starts from all seeds, and uses the stored lists instead of reading them again.
                """)

        @Argument(help: "The service's name.")
        var name: String

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            guard !cluster.json else { return try await cluster.perform(.discoverUsers(service: name), "") }
            Terminal.output(try await cluster.connected(discover))
        }

        /// Returns what has come of it.
        private func discover(with client: ClusterClient) async throws -> String {
            let service = try await client.send(.service(name))
            guard service.schema == "users" else { return "nothing is left to continue: \(name) reads no lists" }
            let existing = try await client.usableServices()
            let targets = service.discoversFor.filter(existing.contains)
            let tasksBefore = try await tasks(of: targets, client)
            _ = try await client.send(.discoverUsers(service: name))

            // The node waits a few seconds with counts that would show no work while discovery is busy.
            let discovery = try await client.send(.counts(service: name)).discovery
            // An older node does not say whether the crawl runs.
            let isRunning = discovery.map { $0.running ?? true } ?? false
            let hasNewTasks = try await tasks(of: targets, client) > tasksBefore
            if isRunning || hasNewTasks {
                // A crawl that only feeds other services has no work of its own to show.
                let busy: String = isRunning || targets.contains(name) ? name : targets.first ?? name
                return "discovery continues; see \(cluster.advice("counts --service \(busy)"))"
            }
            let reason = discovery?.status.map { "the crawl \($0)" } ?? "\(name) has had no crawl"
            return "nothing is left to continue with the present settings: \(reason)"
        }

        private func tasks(of services: [String], _ client: ClusterClient) async throws -> Int {
            var sum = 0
            for service in services {
                let counts = try await client.send(.counts(service: service))
                sum += counts.unfinished + counts.done + counts.failed
            }
            return sum
        }
    }
}

/// What the owner of a crawl must know after `service set`. The change is made, so a call that fails here is no error.
struct CrawlWarnings {
    let cluster: ClusterOptions

    func about(_ change: ServiceChange, of service: Service, before: Service?) async -> [String] {
        var warnings = change.settings["discoverFor"] == nil ? [] : await unknownTargets(of: service)
        if let before, service.maxDepth < before.maxDepth, await haveFoundAccountsToWait(in: service) {
            warnings.append(
                "the accounts that were found already are still read, whatever their depth; to end the crawl, run "
                    + cluster.advice("service stop \(service.name)"))
        }
        return warnings
    }

    private func unknownTargets(of service: Service) async -> [String] {
        guard let existing = try? await cluster.connected({ try await $0.usableServices() }) else { return [] }
        return service.discoversFor.filter { !existing.contains($0) }.map {
            "discoverFor names \($0), but there is no such service, or it is revoked, so found accounts get no task in it; "
                + "see \(cluster.advice("service list"))"
        }
    }

    private func haveFoundAccountsToWait(in service: Service) async -> Bool {
        func counts(of name: String) async -> Counts? { try? await cluster.answer(to: .counts(service: name)).value }
        guard let discovery = await counts(of: service.name)?.discovery else { return false }
        let withdrawn: Int = discovery.stopped ?? 0
        guard discovery.discovered > withdrawn else { return false }
        for target in service.discoversFor where await counts(of: target)?.unfinished ?? 0 > 0 { return true }
        return false
    }
}

extension Service {
    fileprivate var maxDepth: Int { settings["maxDepth"].flatMap { Int($0.text) } ?? 0 }

    fileprivate var discoversFor: [String] {
        if case .array(let names) = settings["discoverFor"] { names.map(\.text) } else { [] }
    }
}

extension ClusterClient {
    fileprivate func usableServices() async throws -> Set<String> {
        var names: Set<String> = []
        for try await service in items(of: .services) where service.state != "revoked" { names.insert(service.name) }
        return names
    }
}
