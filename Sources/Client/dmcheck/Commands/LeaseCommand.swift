import ArgumentParser
import CheckClient
import CommandIO
import Foundation
import Values

struct LeaseCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "lease", abstract: "See who holds work now.", subcommands: [List.self])

    struct List: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "list", abstract: "List the live leases by shard, in each the oldest first.",
            discussion: """
                A lease is slow when half of its time has passed without a report. It is dead after its deadline, and \
                its users go to another client when the grace period ends.
                """)

        @Option(help: ArgumentHelp("Only the leases of this client.", valueName: "id"))
        var client: String?

        @Option(help: "The service (default: all).")
        var service: String?

        @Flag(help: "Only the slow leases.")
        var slow: Bool = false

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let call: Call<Page<LiveLease>> = .liveLeases(client: client, service: service, slow: slow ? true : nil)
            try await cluster.list(call, LiveLease.table) { $0.cells }
        }
    }
}

extension LiveLease {
    fileprivate static var table: TextTable {
        TextTable("CLIENT", "SERVICE", "SHARD", "GRANTED", "DEADLINE", "STATE", "REMAINING")
    }

    fileprivate var cells: [String] {
        [
            client, service, shard, Wording.time(grantedAt), Wording.time(deadline), slow ? "\(state),slow" : state,
            "\(remaining)",
        ]
    }

    /// A table of one client's leases, or why there is none: a node may be older, and another shard may have no leader.
    static func text(heldBy client: String, at connection: ClusterClient) async throws -> String {
        var leases: [LiveLease] = []
        do {
            for try await lease in connection.items(of: Call<Page<LiveLease>>.liveLeases(client: client)) {
                leases.append(lease)
            }
        } catch ClientError.refused(let problem) where problem.kind == .notFound || problem.kind == .conflict {
            return "its leases can be listed when every node is upgraded"
        } catch let error as ClientError {
            return "its leases cannot be listed now: \(error)".shown()
        }
        var rows: TextTable = table
        return rows.lines(leases.sorted { $0.grantedAt < $1.grantedAt }.map(\.cells)).joined(separator: "\n")
    }
}
