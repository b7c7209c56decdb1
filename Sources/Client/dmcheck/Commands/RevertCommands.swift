import ArgumentParser
import CheckClient
import CommandIO

struct RevertCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "revert", abstract: "Take back what a client reported.",
        discussion: """
            The client's results no longer count: all of them, or those of the period that you give. Earlier verdicts \
            and relations come back, and the users are checked again. The client can still take leases: quarantine it \
            first. The cluster finishes the job even if you interrupt this command. "dmcheck client unrevert ID" \
            undoes it.
            """.withUnbrokenCommands)

    @Argument(help: ClientArgument.help)
    var client: ClientArgument

    @OptionGroup var period: PeriodOptions

    @Flag(help: "Only count what would be taken back.")
    var dryRun = false

    @OptionGroup var progress: RevertProgress
    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        let id: String = try await client.id(in: cluster)
        let from = period.from?.text
        let to = period.to?.text
        guard dryRun else { return try await progress.follow(.revert(client: id, from: from, to: to), cluster) }
        try await cluster.show(.revertDryRun(client: id, from: from, to: to)) { counts in
            TextTable.facts([
                ("observations", "\(counts.observations)"), ("users", "\(counts.users)"),
                ("current verdicts", counts.verdictsText), ("dry run", "nothing was changed"),
            ])
        }
    }
}

struct UnrevertCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "unrevert", abstract: "Undo a revert, so that the client's observations count again.")

    @Argument(help: "A revert's id. A client's id or name selects that client's latest revert that is still in effect.")
    var id: String

    @OptionGroup var progress: RevertProgress
    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        let revert = try await cluster.connected { try await findRevert(with: $0) }
        do {
            try await progress.follow(.undoRevert(revert), cluster)
        } catch let error as ClientError where error.kind == .notFound {
            throw CommandFailure("\(id) is neither a revert nor a client; see \(cluster.advice("client list"))")
        }
    }

    private func findRevert(with client: ClusterClient) async throws -> String {
        let id: String = try await ClientArgument(text: id).findID(at: client) ?? id
        var reverts: [Revert] = []
        do {
            for try await revert in client.items(of: .reverts(of: id)) { reverts.append(revert) }
        } catch let error as ClientError where error.kind == .notFound {
            return id
        }
        // If all are undone, undoing the last one again changes nothing and shows its state.
        guard let revert = reverts.last(where: { $0.undoneAt == nil }) ?? reverts.last else {
            throw CommandFailure("the client \(id) has no revert to undo")
        }
        return revert.id
    }
}

struct RevertsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(commandName: "reverts", abstract: "List the reverts of a client.")

    @Argument(help: ClientArgument.help)
    var client: ClientArgument

    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        let id: String = try await client.id(in: cluster)
        let table = TextTable("REVERT", "STARTED", "STATE", "OBSERVATIONS", "USERS", "PERIOD")
        try await cluster.list(.reverts(of: id), table) {
            [$0.id, Wording.time($0.startedAt), $0.status, "\($0.observations)", "\($0.users)", $0.period]
        }
    }
}

/// The options for waiting until a revert is done.
struct RevertProgress: ParsableArguments {
    @Flag(inversion: .prefixedNo, exclusivity: .exclusive, help: "Wait until the job is done.")
    var wait = true

    @Option(help: ArgumentHelp("The longest time to wait.", valueName: "duration"))
    var timeout = LengthOfTime.hour

    /// Starts a job, waits for it, and shows its state.
    fileprivate func follow(_ start: Call<Revert>, _ cluster: ClusterOptions) async throws {
        let answer = try await cluster.connected { client -> Verbatim<Revert> in
            let started = try await client.send(start.verbatim)
            guard wait else { return started }
            return try await client.poll(
                Call.revertStatus(started.value.id).verbatim, within: timeout,
                statusCommand: cluster.advice("client reverts \(started.value.client)")
            ) { answer in
                let revert = answer.value
                return revert.state == "done" ? nil : "\(revert.status), \(revert.observations) observations"
            }
        }
        Terminal.output(cluster.json ? try answer.json.line : answer.value.text(cluster))
    }
}

extension Revert {
    fileprivate var status: String {
        if state == "done" { return undoneAt == nil ? "done" : "undone" }
        return "\(undoneAt == nil ? "running" : "undoing"), \(shardsDone) of \(shards) shards"
    }

    fileprivate var period: String {
        "\(from.map(Wording.time) ?? "the beginning") to \(Wording.time(to ?? startedAt))"
    }

    fileprivate func text(_ cluster: ClusterOptions) -> String {
        var facts: [(name: String, value: String)] = [
            ("revert", id), ("client", client), ("period", period), ("state", status),
            ("observations", "\(observations)"), ("users", "\(users)"),
        ]
        if undoneAt == nil { facts.append(("to undo it", cluster.advice("client unrevert \(id)"))) }
        return TextTable.facts(facts)
    }
}

struct OriginCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "origin",
        abstract: "Show who reported a user's verdict, and how many other verdicts rest on the same client."
    )

    @Argument(help: "The screen name, handle or address of the profile.", transform: TypedName.plain)
    var name: String

    @Option(help: "The service (default: the one that answers dm on the user's platform).")
    var service: String?

    @Option(help: PointInTime.help("Trace the verdict that was valid at this time"))
    var asOf: PointInTime?

    @OptionGroup var cluster: ClusterOptions

    func run() async throws { try await cluster.show(.origin(of: name, service: service, asOf: asOf?.text), text) }

    private func text(_ origin: VerdictOrigin) -> String {
        let since = origin.validFrom.map { ", since \(Wording.time($0))" } ?? ""
        var facts: [(name: String, value: String)] = [
            ("name", origin.screenName), ("service", origin.service), ("verdict", (origin.verdict ?? "none") + since),
        ]
        for source in origin.sources {
            facts += [
                ("reported by", "client \(source.client) at \(Wording.time(source.at))"), ("  lease", source.lease),
                ("  verdicts of that lease", source.sameLease.verdictsText),
                ("  verdicts of that client", source.sameClient.verdictsText),
                ("  to list them", cluster.advice("client observations \(source.client)")),
            ]
        }
        guard !origin.observations.isEmpty else { return TextTable.facts(facts) }
        var table = TextTable("TIME", "CLIENT", "VERDICT", "STATUS", "LEASE")
        let rows = origin.observations.map {
            [Wording.time($0.at), $0.client, $0.verdict + $0.detailsText(flags: $0.flags), $0.status, $0.lease]
        }
        return ([TextTable.facts(facts), ""] + table.lines(rows)).joined(separator: "\n")
    }
}

struct ObservationsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "observations", abstract: "List what a client reported.",
        discussion: "STATUS is current if the user's current verdict rests on the row; otherwise unused or reverted.")

    @Argument(help: ClientArgument.help)
    var client: ClientArgument

    @OptionGroup var period: PeriodOptions

    @Option(parsing: .unconditional, help: ArgumentHelp("Only the rows of this lease.", valueName: "id"))
    var lease: String?

    @OptionGroup var rows: RowLimit
    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        let id: String = try await client.id(in: cluster)
        let call = Call.observations(of: id, from: period.from?.text, to: period.to?.text, lease: lease)
        let table = TextTable("TIME", "NAME", "SERVICE", "VERDICT", "STATUS", "LEASE")
        try await cluster.list(call, limit: rows.limit, table) {
            [
                Wording.time($0.at), $0.screenName, $0.service, $0.verdict + $0.detailsText(flags: $0.flags), $0.status,
                $0.lease,
            ]
        }
    }
}

extension WorkCounts {
    /// The current verdicts that rest on the work, formatted for display.
    var verdictsText: String { "\(verdicts) (\(unconfirmed) not confirmed by another client)" }
}
