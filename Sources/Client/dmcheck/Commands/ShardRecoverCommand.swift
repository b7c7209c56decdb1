import ArgumentParser
import CheckClient
import CommandIO
import Foundation
import Node

struct ShardRecoverCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "recover", abstract: "Recover from this node's replicas after the permanent loss of a majority.",
        discussion: """
            Stop the node first. Its replicas become the only voters of each Raft group that has lost its majority. \
            Acknowledged writes that this node lacks are lost, also refusals ("do not contact") and deletions. Without \
            --gone, all other members count as lost. Never start a lost member with its old folder again.

            Use --shard if the other nodes are running, but their replicas of a shard are damaged. Those nodes stay \
            members. Their replicas of that shard are overwritten with this node's, even if they are newer.

            The command first asks the other nodes, and refuses if a majority has good copies. It cannot see the \
            copies of nodes that are stopped, unreachable or of an older release.
            """)

    private static let losses: String = """
        recent refusals ("do not contact"), contacts, notes and deletions may be lost: repeat them before you write to anybody
        if a dataset has lost rows, it is removed and must be added again: see "After a recovery" in Runbooks.md
        """

    @Flag(help: "Confirm that writes missing on this node are lost.")
    var acceptDataLoss = false

    @Option(help: ArgumentHelp("The data folder of the surviving node.", valueName: "dir"), completion: .directory)
    var data: String

    @Option(
        help: ArgumentHelp(
            "A permanently lost member; may be repeated (default: all others).", valueName: "name"))
    var gone: [String] = []

    @Option(help: ArgumentHelp("Overwrite this shard on all other nodes; may be repeated.", valueName: "id"))
    var shard: [String] = []

    @Flag(help: "Print JSON.")
    var json = false

    func validate() throws {
        guard acceptDataLoss else {
            throw ValidationError(
                "Recovery loses the writes that this node lacks, which may include refusals (\"do not contact\") and "
                    + "deletions. Confirm that with --accept-data-loss.")
        }
    }

    func run() async throws {
        let replies = try await MajorityProbe.ask(around: data)
        for reply in replies { Terminal.printError("dmcheck: \(reply)") }
        let healthy = Set(replies.flatMap(\.healthyShards))
        let report = try Recovery.run(
            data, gone: gone.isEmpty ? nil : gone, shards: shard, healthy: healthy, at: Wording.time(Date()))
        if replies.isEmpty { Terminal.printError("dmcheck: asked nobody, because the folder lists no other node") }
        if json, report.recovered > 0 { Terminal.printError(Self.losses) }
        Terminal.output(json ? try report.line : text(report))
    }

    private func text(_ report: RecoveryReport) -> String {
        var table = TextTable("GROUP", "OUTCOME", "WHAT MAY BE LOST")
        let rows = report.groups.map { group in
            guard group.outcome == .recovered else {
                return [group.name, "left alone", "nothing: it has a majority, or another node should recover it"]
            }
            let kept = group.lastEntry - group.committedEntry
            return [
                group.name, "recovered",
                "what others acknowledged after entry \(group.lastEntry)"
                    + (kept > 0 ? "; the last \(kept) are kept, acknowledged or not" : ""),
            ]
        }
        return table.lines(rows).joined(separator: "\n") + "\n" + """
            \(report.node) recovered \(report.recovered) of \(report.groups.count) groups; noted in recoveries.log
            \(report.recovered > 0 ? Self.losses : "nothing was lost")
            next: \(nextSteps(after: report))
            """
    }

    private func nextSteps(after report: RecoveryReport) -> String {
        guard shard.isEmpty else {
            return "start this node. Its copy then OVERWRITES the other nodes' replicas, even newer ones. If dmcheck "
                + "node list shows no damage there, do not start it: treat it as a lost node"
        }
        guard !report.gone.isEmpty else { return "start this node" }
        // Advise no removal by name here: soon after the start, the name belongs to the healthy replacement.
        guard !report.hasClusterSecret else {
            return "start this node, and start \(report.gone.joined(separator: ", ")) with empty folders and the "
                + "cluster secret. They replace the lost members by themselves. Remove a member only if its machine "
                + "will not return."
        }
        let removals: String = report.gone.map { "dmcheck node remove \($0) --wait" }.joined(separator: "; ")
        return "start this node; then \(removals); then add new nodes with empty folders"
    }
}
