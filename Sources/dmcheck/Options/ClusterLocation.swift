import CheckClient
import Foundation

/// The cluster's URLs, authority file and operator token file. Each comes from the first source that has it: the
/// options, the environment or the local data folder.
package struct ClusterLocation: Hashable, Sendable {
    package var urls: [String]
    package var authority: String?
    package var tokenFile: String?

    /// Resolves each value. `read` reads files of the data folder.
    package init(
        urls: [String], authority: String?, tokenFile: String?, environment: [String: String], folder: String,
        read: (String) -> Data?
    ) {
        func given(_ name: String) -> String? { environment[name].flatMap { $0.isEmpty ? nil : $0 } }
        func inFolder(_ name: String) -> String? {
            let path = "\(folder)/\(name)"
            return read(path) == nil ? nil : path
        }
        self.urls = urls
        if self.urls.isEmpty { self.urls = given("DMCHECK_URL").map { [$0] } ?? [] }
        if self.urls.isEmpty {
            self.urls = read("\(folder)/node.json").flatMap(NodeFile.url).map { [$0] } ?? []
        }
        self.authority = authority ?? given("DMCHECK_CA") ?? inFolder("certs/ca.pem")
        self.tokenFile = tokenFile ?? given("DMCHECK_TOKEN_FILE") ?? inFolder("operator.token")
    }
}

/// What a data folder's `node.json` says about where its node listens.
private struct NodeFile: Decodable {
    let http: String
    let insecureHTTP: Bool?

    /// The URL at which the node is reached from its own machine.
    static func url(_ contents: Data) -> String? {
        guard let file = try? JSONDecoder().decode(NodeFile.self, from: contents) else { return nil }
        var address = file.http
        if address.hasPrefix("0.0.0.0:") { address = "127.0.0.1:" + address.dropFirst(8) }
        if address.hasPrefix("[::]:") { address = "[::1]:" + address.dropFirst(5) }
        return (file.insecureHTTP == true ? "http://" : "https://") + address
    }
}
