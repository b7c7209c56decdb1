import ArgumentParser
import CheckClient
import CommandIO

import enum Values.Platform
import enum Values.Question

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

        @Option(
            help: ArgumentHelp(
                "An account that is no seed any more; nothing about it is erased. May be repeated.",
                valueName: "account"),
            transform: TypedName.plain)
        var forgetSeed: [String] = []

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let service = try await cluster.answer(
                to: .stopCrawl(service: name, forgetSeeds: forgetSeed.isEmpty ? nil : forgetSeed))

            // The stop is in force, so a failure from here on is no error.
            let lost =
                (try? await cluster.answer(to: .cluster()).value.shards.filter { $0.leader == nil }.map(\.id)) ?? []
            guard !cluster.json else {
                Terminal.output(try service.json.line)
                if !lost.isEmpty { Terminal.printError("dmcheck: \(notice(ofLost: lost))") }
                return
            }
            let counts: Counts? = lost.isEmpty ? try? await cluster.answer(to: .counts(service: name)).value : nil
            if let counts, counts.discovery?.status == nil { return Terminal.output("\(name) has had no crawl") }

            Terminal.output(
                "the crawl of \(name) is stopped; to continue it, run \(cluster.advice("service discover \(name)"))")
            if !forgetSeed.isEmpty { Terminal.output("no seed any more: \(forgetSeed.joined(separator: ", "))") }
            if !lost.isEmpty { Terminal.output(notice(ofLost: lost)) }
            if let counts { Terminal.output(outcome(counts)) }
        }

        private func notice(ofLost shards: [String]) -> String {
            let list = shards.joined(separator: ", ")
            return shards.count == 1
                ? "the stop holds, but shard \(list) has no leader; it withdraws its tasks when it is back"
                : "the stop holds, but shards \(list) have no leader; they withdraw their tasks when they are back"
        }

        private func outcome(_ counts: Counts) -> String {
            let withdrawn = Wording.count(counts.discovery?.stopped ?? 0, "account")
            guard counts.discovery?.withdrawing != true else {
                return
                    "\(withdrawn) withdrawn so far, and the others follow; see \(cluster.advice("counts --service \(name)"))"
            }

            var facts = [(name: "withdrawn", value: withdrawn)]
            if counts.leased > 0 { facts.append(("being read", Wording.count(counts.leased, "list"))) }
            let waiting = counts.pending + counts.bucketed
            guard waiting > 0 else { return TextTable.facts(facts) }
            facts.append(("still waiting", Wording.count(waiting, "list")))
            return TextTable.facts(facts)
                + "\nthose are seeds, rechecks, a dataset's or another crawl's; to hold them back too, run "
                + cluster.advice("service pause \(name)")
        }
    }

    struct Discover: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "discover", abstract: "Continue a crawl, as far as its settings now allow.",
            discussion: """
                Run it after you change maxDepth, dailyBudget, maxConnections or discoverFor, after a stop, or on the next \
                day. It starts from all seeds, uses the stored lists instead of reading them again, and withdraws what waits \
                beyond a lower limit. With --older-than it is next month's crawl.
                """)

        @Argument(help: "The service's name.")
        var name: String

        @Option(help: ArgumentHelp("Read a list again if it is older than this: 12h, 20d.", valueName: "age"))
        var olderThan: LengthOfTime?

        @OptionGroup var cluster: ClusterOptions

        private var order: Call<Done> { .discoverUsers(service: name, olderThanSeconds: olderThan?.seconds) }

        func run() async throws {
            guard !cluster.json else { return try await cluster.perform(order, "") }
            Terminal.output(try await cluster.connected(discover))
        }

        /// Returns what has come of it.
        private func discover(with client: ClusterClient) async throws -> String {
            let service = try await client.send(.service(name))
            guard service.schema == "users" else { return "nothing is left to continue: \(name) reads no lists" }
            let existing = try await client.usableServices()
            let targets = service.discoversFor.filter(existing.contains)
            let tasksBefore = try await tasks(of: targets, client)
            _ = try await client.send(order)

            // The node waits a few seconds with counts that would show no work while discovery is busy.
            let discovery = try await client.send(.counts(service: name)).discovery
            let isRunning = discovery?.running == true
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

/// What the owner of a crawl must know after another command. That command has done its work, so a call that fails here is no error.
struct CrawlWarnings {
    let cluster: ClusterOptions

    func about(_ change: ServiceChange, of service: Service, before: Service?) async -> [String] {
        var warnings = change.settings["discoverFor"] == nil ? [] : await unknownTargets(of: service)
        if let before, service.maxDepth < before.maxDepth, await haveFoundAccountsToWait(in: service) {
            warnings.append(
                "the accounts that were found already are still read, whatever their depth; to withdraw those beyond the "
                    + "limit, run \(cluster.advice("service discover \(service.name)")); to end the crawl, run "
                    + cluster.advice("service stop \(service.name)"))
        }
        return warnings
    }

    /// After `users recheck --older-than`.
    func aboutRecheck(service: String?, ask: String?) async -> [String] {
        var warnings: [String] = []
        for name in await listServices(service: service, ask: ask) {
            guard (try? await cluster.answer(to: .counts(service: name)).value)?.discovery?.status != nil else {
                continue
            }
            warnings.append(
                "this reads every older list of \(name), and a stop does not withdraw it; to read only where the seeds "
                    + "lead now, use \(cluster.advice("service discover \(name) --older-than AGE"))")
        }
        return warnings
    }

    /// After `users add` of rows that have only an id. A list finds a user by its name, so it misses such a seed.
    func aboutSeedsWithoutName(_ count: Int, service: String?, ask: String?) async -> [String] {
        guard count > 0, await !listServices(service: service, ask: ask).isEmpty else { return [] }
        return [
            "\(Wording.count(count, "row")) had only an id; if a list names such a seed, its own list is read a second "
                + "time, so give the names too where you have them"
        ]
    }

    /// The services that read lists, among those that a command's `--service` or `--ask` means.
    private func listServices(service: String?, ask: String?) async -> [String] {
        if let service {
            return (try? await cluster.answer(to: .service(service)).value.schema) == "users" ? [service] : []
        }
        let questions = ask.flatMap(Question.list)?.filter { $0 != .dm } ?? []
        return questions.flatMap { question in Platform.allCases.map { question.service(on: $0).text } }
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
