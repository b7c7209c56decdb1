import ArgumentParser
import CheckClient
import CommandIO
import Files
import Foundation
import Values

struct LoginCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "login", abstract: "Get the token that a platform's checker needs. Bluesky needs none.",
        subcommands: [XLoginCommand.self])
}

struct XLoginCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "x", abstract: "Log in at X in the browser, and save the token for --checker x.",
        discussion: """
            First create an app of the type "Native App" in X's developer console, with the callback address \
            http://127.0.0.1:7489/callback. The token can only read, and the cluster never sees it. "dmcheck work" \
            refreshes it.

            \(policy)
            """.withUnbrokenCommands)

    private static let policy: String =
        "X's developer policy forbids several apps for one use case, working around rate limits, and passing more than "
        + "ids to third parties: volunteers who pool their keys risk their developer accounts."

    @Option(name: .customLong("client-id"), help: ArgumentHelp("The OAuth 2.0 client id of your app.", valueName: "id"))
    var clientID: String

    @Option(
        name: [.long, .customLong("out")], help: ArgumentHelp("Where to save the token.", valueName: "file"),
        completion: .file())
    var checkerTokenFile = "x.token"

    @Option(help: "The port in the app's callback address.")
    var port = 7489

    @Flag(help: "Print JSON.")
    var json = false

    func validate() throws {
        guard !clientID.isEmpty else { throw ValidationError("--client-id is empty.") }
        guard (0...65535).contains(port) else { throw ValidationError("--port is 0 to 65535.") }
    }

    func run() async throws {
        let folder = OpenFile<DiskError>.folder(of: Paths.resolved(checkerTokenFile))
        guard FileManager.default.isWritableFile(atPath: folder) else {
            throw CommandFailure("cannot write to the folder \(folder); give another --checker-token-file")
        }
        Terminal.printError("dmcheck: \(Self.policy)")
        let addresses = PlatformAddresses()
        let api = try PlatformConnection(base: addresses[.x], proxies: addresses.proxies)
        let login = XLogin(clientID: clientID, site: addresses.xSite)
        let token: XToken
        do {
            token = try await withDeadline(seconds: Limits.loginSeconds) { [port, json] in
                try await login.run(port: port, api: api) { try Self.show($0, json: json) }
            }
            await api.close()
        } catch {
            await api.close()
            guard error is DeadlineExceeded else { throw error }
            throw CommandFailure(
                "the browser did not come back from X; check the app's callback address and log in again")
        }
        try XTokenFile(path: checkerTokenFile).write(token)
        Terminal.output(
            json
                ? try JSONValue.object(["tokenFile": .string(checkerTokenFile)]).line
                : "Logged in. Give dmcheck work these options: --checker x --checker-token-file \(checkerTokenFile.shellWord) --limit 100"
        )
    }

    private static func show(_ address: String, json: Bool) throws {
        guard !json else { return Terminal.output(try JSONValue.object(["url": .string(address)]).line) }
        Terminal.output("Open this address in a browser on this machine, and authorize the app:\n\(address)")
        if Terminal.isWatched { Browser.open(address) }
    }
}
