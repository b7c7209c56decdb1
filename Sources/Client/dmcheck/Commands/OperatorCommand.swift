import ArgumentParser
import CheckClient
import CommandIO
import Foundation
import Node

struct OperatorCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "operator", abstract: "Manage operators and their tokens.",
        discussion: """
            Each operator has its own token and full access. On a member's machine no token is needed: run the \
            command as the node's user, with --data. If the node is stopped, the change is saved in its folder and \
            committed after its next start.
            """,
        subcommands: [Create.self, List.self, Revoke.self])

    /// What a command says when its node is stopped.
    private static let later = "this node is stopped, so the change is committed after its next start"

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create",
            abstract: "Create an operator and print its token.",
            discussion: """
                The token is shown once. Save it with --out, and pass that file with --token-file. If the answer \
                was lost, repeat the command: within ten minutes, and before the token's first use, it prints a new \
                token.
                """)

        @Argument(help: "The operator's name: 1 to 32 characters of a-z 0-9 -.")
        var name: String

        @OptionGroup var secret: SecretOutput
        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            try await secret.write(asJSON: cluster.json, \.token, havingMark: "op-", make: create)
        }

        private func create() async throws -> Verbatim<OperatorToken> {
            switch try cluster.ownedNode() {
            case .stopped(let node):
                let answer = try JSONCoding.decode(Verbatim<OperatorToken>.self, from: try node.create(name))
                Terminal.printError("dmcheck: \(OperatorCommand.later); the token works from then on")
                return answer
            case .running(let socket):
                defer { withExtendedLifetime(socket) {} }
                return try await cluster.answer(to: .createOperator(name), at: socket.path)
            case nil: return try await cluster.answer(to: .createOperator(name))
            }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the operators.",
            discussion: """
                LAST USED may be up to an hour out of date. GOES WITH names the founding node: removing that node \
                revokes this operator. A stopped node shows its local state.
                """)

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let table = TextTable("NAME", "CREATED", "LAST USED", "GOES WITH")
            let cells = { (found: Operator) in
                [
                    found.name, Wording.time(found.createdAt), found.lastUsedAt.map(Wording.time) ?? "never",
                    found.node ?? "-",
                ]
            }
            switch try cluster.ownedNode() {
            case .stopped(let node):
                let page = try JSONCoding.decode(Page<Verbatim<Operator>>.self, from: try node.operators())
                var output = ListingOutput(json: cluster.json, table: table, cells: cells)
                for item in page.items { try output.add(item) }
                output.end()
            case .running(let socket):
                defer { withExtendedLifetime(socket) {} }
                try await cluster.list(.operators, at: socket.path, table, cells)
            case nil: try await cluster.list(.operators, table, cells)
            }
        }
    }

    struct Revoke: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "revoke",
            abstract: "Revoke an operator and invalidate its token.",
            discussion: """
                Operations that it has started continue. A disconnected node learns of the revocation when it \
                reconnects. The last operator cannot be revoked.
                """)

        @Argument(help: "Its name, without op-.")
        var name: String

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let done = "operator \(name) is revoked"
            switch try cluster.ownedNode() {
            case .stopped(let node):
                try node.revoke(name)
                Terminal.output(cluster.json ? "{}" : "operator \(name) will be revoked; \(OperatorCommand.later)")
            case .running(let socket):
                defer { withExtendedLifetime(socket) {} }
                try await cluster.perform(.revokeOperator(name), at: socket.path, done)
            case nil: try await cluster.perform(.revokeOperator(name), done)
            }
        }
    }
}

extension ClusterOptions {
    /// The local member whose data folder to use; `nil` if a URL or token was given instead.
    fileprivate func ownedNode() throws -> OwnedNode? {
        let environment = ProcessInfo.processInfo.environment
        func isGiven(_ name: String) -> Bool { environment[name]?.isEmpty == false }
        guard node.url.isEmpty, tokenFile == nil else { return nil }
        if data == nil, isGiven("DMCHECK_URL") || isGiven("DMCHECK_TOKEN_FILE") { return nil }
        return try OwnedNode.find(folder)
    }
}
