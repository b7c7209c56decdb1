import ArgumentParser
import CheckClient
import Foundation
import Node

struct RestoreCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore", abstract: "Restore a backup as a new cluster of one node.",
        discussion: """
            The folder must be empty. Users, results, services, settings, clients and live leases come from the \
            backup. The authority, the certificates and the operator token are new. Start the node with dmcheck \
            start --data DIR, then add nodes as usual.
            """)

    @Argument(help: ArgumentHelp("A file written by dmcheck backup.", valueName: "file"), completion: .file())
    var file: String

    @Option(help: ArgumentHelp("The new data folder.", valueName: "dir"), completion: .directory)
    var data: String

    @Flag(help: "Print JSON.")
    var json = false

    func run() throws {
        let report: RestoreReport
        do {
            report = try Restore.run(file, into: data)
        } catch {
            throw CommandFailure("\(error)")
        }
        guard !json else { return Terminal.output(String(decoding: try JSONCoding.encode(report), as: UTF8.self)) }
        Terminal.output(
            """
            \(data): cluster \(report.cluster) with the \(report.shards) shards that cluster \(report.from) had at \
            \(report.takenAt)
            next, as the folder's owner: dmcheck start --data \(data); the operator's token is \(data)/operator.token, clients need \
            \(data)/certs/ca.pem
            """)
    }
}
