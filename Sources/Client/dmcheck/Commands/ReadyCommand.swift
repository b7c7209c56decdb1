import ArgumentParser
import CheckClient
import CommandIO
import Foundation

struct ReadyCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "ready", abstract: "Exit with 0 if the node can serve. It needs no token.")

    @OptionGroup var node: NodeOptions
    @OptionGroup var local: DataOption

    func run() async throws {
        let environment: [String: String] = ProcessInfo.processInfo.environment
        try local.requireOneCluster(urls: node.url)
        let location: ClusterLocation = ClusterLocation(
            urls: node.url, authority: node.ca, tokenFile: nil, environment: environment, folder: local.folder)
        guard !location.urls.isEmpty else {
            throw CommandFailure("there is no node data in \(local.folder); give its folder with --data, or --url")
        }
        let client: ClusterClient = try ClusterClient(
            nodes: NodeAddress.given(location.urls), trust: location.trust,
            patienceSeconds: 0, proxies: ProxySettings(environment: environment, exceptLoopback: true))
        let answer: Verbatim<Done> = try await ClusterClient.with(client) {
            try await $0.send(Call<Done>.readiness.verbatim)
        }
        Terminal.output(node.json ? try answer.json.line : "ready")
    }
}
