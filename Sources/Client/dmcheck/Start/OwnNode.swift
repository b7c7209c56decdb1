import CheckClient
import CommandIO
import Foundation
import Node

/// How `dmcheck start` calls the node that it runs: by what the data folder says, whatever the environment names.
struct OwnNode: Sendable {
    private let folder: String
    private let givenToken: String?

    init(_ configuration: NodeConfiguration) {
        (folder, givenToken) = (configuration.dataFolder, configuration.operatorToken)
    }

    private var location: ClusterLocation {
        ClusterLocation(urls: [], authority: nil, tokenFile: nil, environment: [:], folder: folder)
    }

    func client(_ credential: Credential, patienceSeconds: Double? = nil, connections: Int = 8) throws -> ClusterClient
    {
        let location: ClusterLocation = location
        return try ClusterClient(
            nodes: NodeAddress.given(location.urls), credential: credential,
            trust: location.trust, patienceSeconds: patienceSeconds,
            connections: connections, proxies: ProxySettings(environment: [:], exceptLoopback: true))
    }

    func operatorsClient() throws -> ClusterClient {
        guard let token = location.tokenFile.flatMap({ FileManager.default.contents(atPath: $0) }) else {
            if let givenToken { return try client(Credential(token: givenToken)) }
            throw CommandFailure("--open needs an operator's token in \(folder)/operator.token")
        }
        return try client(Credential(token: String(decoding: token, as: UTF8.self)))
    }
}
