import ArgumentParser
import CheckClient

struct OriginCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "origin", abstract: "Show who reported a user's verdict, and which others may have the same cause."
    )

    @Argument(help: "The screen name or handle.")
    var name: String

    @Option(help: "The service (dmcheck).")
    var service: String?

    @Option(help: PointInTime.help("Trace the verdict of this time"))
    var asOf: PointInTime?

    @OptionGroup var cluster: ClusterOptions

    func run() async throws { try await cluster.show(.origin(of: name, service: service, asOf: asOf?.text), Self.text) }

    private static func text(_ origin: VerdictOrigin) -> String {
        let since = origin.validFrom.map { ", since \(Wording.time($0))" } ?? ""
        var facts: [(name: String, value: String)] = [
            ("name", origin.screenName), ("service", origin.service), ("verdict", (origin.verdict ?? "none") + since),
        ]
        for source in origin.sources {
            facts += [
                ("reported by", "client \(source.client) at \(Wording.time(source.at))"), ("  lease", source.lease),
                ("  verdicts of that lease", source.sameLease.verdictsText),
                ("  verdicts of that client", source.sameClient.verdictsText),
                ("  to list them", "dmcheck client observations \(source.client)"),
            ]
        }
        guard !origin.observations.isEmpty else { return TextTable.facts(facts) }
        var table = TextTable("TIME", "CLIENT", "VERDICT", "STATUS", "LEASE")
        let rows = origin.observations.map { [Wording.time($0.at), $0.client, $0.verdict, $0.status, $0.lease] }
        return ([TextTable.facts(facts), ""] + table.lines(rows)).joined(separator: "\n")
    }
}

struct ObservationsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "observations", abstract: "List what a client reported.",
        discussion: "STATUS is current if the user's current verdict rests on the row; otherwise unused or reverted.")

    @Argument(help: "The client's id.")
    var id: String

    @OptionGroup var period: PeriodOptions

    @Option(parsing: .unconditional, help: ArgumentHelp("Only the rows of this lease.", valueName: "id"))
    var lease: String?

    @OptionGroup var rows: RowLimit
    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        let call = Call.observations(of: id, from: period.from?.text, to: period.to?.text, lease: lease)
        let table = TextTable("TIME", "NAME", "SERVICE", "VERDICT", "STATUS", "LEASE")
        try await cluster.list(call, limit: rows.limit, table) {
            [Wording.time($0.at), $0.screenName, $0.service, $0.verdict, $0.status, $0.lease]
        }
    }
}

extension WorkCounts {
    /// The current verdicts that rest on the work, formatted for display.
    var verdictsText: String { "\(verdicts) (\(unconfirmed) not confirmed by another client)" }
}
