import ArgumentParser
import CheckClient
import CommandIO
import Files
import Foundation
import LocalCheck
import Node
import Values

struct ClusterSecretCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster-secret", abstract: "Make and use the secret with which nodes start together.",
        subcommands: [Create.self, Authority.self])

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create",
            abstract: "Make a cluster secret and an operator's token, before there is a cluster.",
            discussion: """
                Give the files to dmcheck start with --cluster-secret-file and --operator-token-file. Anyone with the \
                secret can become a node. An existing file is never replaced.
                """)

        @Option(help: ArgumentHelp("The file for the secret.", valueName: "file"), completion: .file())
        var out: String

        @Option(help: ArgumentHelp("The file for the operator's token.", valueName: "file"), completion: .file())
        var operatorTokenOut: String?

        @Flag(help: "Print JSON.")
        var json: Bool = false

        func validate() throws {
            guard out != "-", operatorTokenOut != "-", operatorTokenOut.map({ OutputFile.isSameFile(out, $0) }) != true
            else { throw ValidationError("Give each secret a file of its own.") }
        }

        func run() async throws {
            let secrets: [(path: String, text: String)] =
                [(out, ClusterSecret.newText())]
                + (operatorTokenOut.map { [($0, ClusterSecret.newOperatorToken())] } ?? [])
            if let taken = secrets.first(where: { FileManager.default.fileExists(atPath: Paths.resolved($0.path)) }) {
                throw CommandFailure("\(taken.path) exists, and a cluster may depend on it; choose another name")
            }
            let files: [OutputFile] = try secrets.map { try OutputFile($0.path, isPrivate: true) }
            for (file, secret) in zip(files, secrets) {
                try await file.write { write in try await write(Array((secret.text + "\n").utf8)) }
            }
            let names: [String] = secrets.map(\.path)
            Terminal.output(
                json ? try ["files": names].line : "written to \(names.joined(separator: " and ")); keep that private")
        }
    }

    struct Authority: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "authority",
            abstract: "Get the cluster's ca.pem from a node, which must prove that it knows the secret.",
            discussion: "The options may come from DMCHECK_JOIN and DMCHECK_CLUSTER_SECRET_FILE, as for dmcheck start.")

        @Option(help: ArgumentHelp("Peer addresses of members, with commas.", valueName: "host:port"))
        var join: [String] = []

        @Option(help: ArgumentHelp("The file with the cluster secret.", valueName: "file"), completion: .file())
        var clusterSecretFile: String?

        @Option(
            help: ArgumentHelp("The file to write (default: standard output).", valueName: "file"), completion: .file())
        var out: String?

        @Flag(help: "Replace the file of --out even if it holds more than a certificate.")
        var force: Bool = false

        @Flag(help: "Print JSON.")
        var json: Bool = false

        func run() async throws {
            var flags: [String: StartFlag] = join.isEmpty ? [:] : ["join": .texts(join)]
            flags["clusterSecretFile"] = clusterSecretFile.map(StartFlag.text)
            let settings: StartSettings = try await StartSettings(
                flags: flags, environment: ProcessInfo.processInfo.environment, file: nil, hostName: "")
            guard let path = settings.clusterSecretFile, !settings.join.isEmpty, let peer = HostPort(settings.peer)
            else {
                throw ValidationError("give --join and --cluster-secret-file")
            }
            let file = try OutputFile(out)
            let certificate: OutputContents = .text("single certificate") {
                $0.hasPrefix("-----BEGIN CERTIFICATE-----") && $0.ranges(of: "-----BEGIN").count == 1
            }
            try await file.requireReplaceable(by: certificate, option: "--out", force: force)
            let pem: String = try await ClusterSecret.read(path)
                .authority(at: settings.join.map { try StartSettings.member($0, port: peer.port) })
            if file.path != nil || !json { try await file.write { write in try await write(Array(pem.utf8)) } }
            if json { Terminal.output(try ["certificate": pem].line) }
        }
    }
}

extension ClusterSecret {
    static func read(_ path: String) throws -> ClusterSecret {
        guard let secret = ClusterSecret(try SecretOutput.read(path, "the cluster secret")) else {
            throw CommandFailure(
                "the cluster secret in \(path) has fewer than \(shortestText) characters; dmcheck cluster-secret create "
                    + "makes one")
        }
        return secret
    }
}
