import ArgumentParser
import CheckClient
import CommandIO
import Values

struct CountsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "counts", abstract: "Count users by state and by verdict.")

    @Option(help: "The service (default: those that answer dm, on every platform).")
    var service: String?

    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        try await cluster.show(.counts(service: service)) { counts in
            var facts = [
                (name: "unmarked", value: "\(counts.unmarked)"), (name: "pending", value: "\(counts.pending)"),
                (name: "bucketed", value: "\(counts.bucketed)"), (name: "leased", value: "\(counts.leased)"),
                (name: "done", value: "\(counts.done)"), (name: "failed", value: "\(counts.failed)"),
                (name: "deleted", value: "\(counts.deleted)"),
            ]
            facts += counts.byVerdict.sorted { $0.key < $1.key }.map { ("  \($0.key)", "\($0.value)") }
            if let discovery = counts.discovery {
                facts.append(("discovered", "\(discovery.discovered)"))
                // The figure counts the work of all services.
                if discovery.underWay > 0, discovery.running ?? true {
                    facts.append(("  under way", "\(discovery.underWay)"))
                }
                if let stopped = discovery.stopped, stopped > 0 { facts.append(("  stopped", "\(stopped)")) }
                facts.append(("  left out", Wording.tally(discovery.leftOut)))
                if let skipped = discovery.skippedRelations {
                    facts.append(("  not read", "\(skipped) relations in lists over maxConnections"))
                }
            }
            if let status = counts.discovery?.status { facts.append(("crawl", status)) }
            if let renamed = counts.possiblyRenamed, renamed > 0 {
                facts.append(("possibly renamed", "\(renamed); see \(cluster.advice("users list --possibly-renamed"))"))
            }
            if let oldest = counts.oldestWaitingSeconds {
                facts.append(("longest wait", Wording.duration(seconds: oldest)))
            }
            return ([TextTable.facts(facts)] + (counts.waitingFor ?? []).map(cluster.advising)).joined(separator: "\n")
        }
    }
}

struct LimitsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "limits", abstract: "List the cluster's limits, each with its reason.")

    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        try await cluster.list(.limits, TextTable("NAME", "VALUE", "UNIT", "SOURCE")) { limit in
            [limit.name, Wording.number(limit.value), limit.unit, limit.source]
        }
    }
}

struct StatsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(commandName: "stats", abstract: "Show the cluster's statistics.")

    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        guard !cluster.json else { return try await cluster.show(.stats) { _ in "" } }
        let text: String = try await cluster.connected { client in
            let stats = try await client.send(.stats)
            return StatisticsText(stats, members: ClusterReport(try await client.send(.cluster())).members).text
        }
        Terminal.output(text)
    }
}

struct ExportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "export",
        abstract:
            "Write all users with their verdicts, the follows, the accounts in them, all relations, or the do-not-contact list.",
        discussion: """
            For Gephi, igraph or networkx: dmcheck export --format graphml > follows.graphml

            In follows, an edge goes from the follower to the followed. Accounts are the nodes of that graph, each with its \
            depth in the crawl, and whether its list was read. Relations are the history of each follow list: \
            there, an edge goes from the list's owner to each account in it.
            """)

    @Option(help: "The service (default: for users, those that answer dm; otherwise all).")
    var service: String?

    @Option(help: "What to write (default: users, or follows with --format graphml).")
    var what: ExportContent?

    @Option(help: "The output format (default: ndjson, or csv for accounts and do-not-contact).")
    var format: ExportFormat?

    @Option(help: PointInTime.help("The follows, accounts or relations that were valid at this time"))
    var asOf: PointInTime?

    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        guard !cluster.json || format ?? .ndjson == .ndjson else {
            throw ValidationError("--json writes NDJSON; leave --format out.")
        }
        if format == .graphml, what == .users || what == .accounts || what == .doNotContact {
            throw ValidationError("--format graphml is for --what follows or relations.")
        }
        if what == .doNotContact, service != nil || asOf != nil {
            throw ValidationError("--what do-not-contact takes neither --service nor --as-of.")
        }
        if asOf != nil, format != .graphml, what ?? .users == .users {
            throw ValidationError("--as-of is for --what follows, accounts or relations.")
        }
    }

    func run() async throws {
        let chosen: ExportFormat = format ?? (cluster.json ? .ndjson : what?.usualFormat ?? .ndjson)
        try await write(.export(what, service: service, format: chosen, asOf: asOf?.text), as: chosen)
    }
}

extension ExportFormat: ExpressibleByArgument {}

extension ExportContent: ExpressibleByArgument {}
