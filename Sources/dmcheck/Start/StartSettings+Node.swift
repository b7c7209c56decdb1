import ArgumentParser
import Foundation
import Node

extension StartSettings {
    /// Whether `text` is a valid node or zone name.
    static func isLabel(_ text: String) -> Bool { NodeConfiguration.isName(text) }

    /// Whether `text` is a valid zone. An empty zone is allowed.
    static func isZone(_ text: String) -> Bool { text.isEmpty || isLabel(text) }

    static let labelRule = NodeConfiguration.nameRule

    static func name(ofHost host: String) -> String { NodeConfiguration.name(ofHost: host) }

    /// Builds the node's configuration.
    ///
    /// - Throws: ``CommandFailure`` for an invalid address, or for incomplete join options, which could otherwise found
    ///   a cluster by mistake.
    package func configuration() throws -> NodeConfiguration {
        var configuration = NodeConfiguration(
            dataFolder: data, name: name, http: try Self.address(http, "http"), peer: try Self.address(peer, "peer"),
            advertise: advertise, zone: zone, weight: weight, shards: shards, replicas: replicas,
            insecureHTTP: insecureHTTP, join: try join.map { try Self.address($0, "join") }, joinToken: try joinToken())
        if let blueskyURL, !blueskyURL.isEmpty {
            guard let address = PlatformAddress(blueskyURL) else {
                throw CommandFailure("blueskyURL is '\(blueskyURL)'; write it as \(PlatformAddress.rule)")
            }
            configuration.bluesky = address
        }
        guard let proxies = TrustedProxies(trustedProxies) else {
            throw CommandFailure(
                "trustedProxy is \(trustedProxies); write addresses or ranges such as 10.0.0.0/8")
        }
        configuration.publicCertificate = try publicCertificate()
        configuration.trustedProxies = proxies
        configuration.protectPages = protectPages
        return configuration
    }

    private func publicCertificate() throws -> PublicCertificate.Files? {
        if httpCertificate == nil, httpKey == nil { return nil }
        guard let httpCertificate, let httpKey else {
            throw ValidationError("--http-certificate and --http-key belong together; give both")
        }
        guard !insecureHTTP else {
            throw ValidationError("--insecure-http uses no certificate; leave out either it or --http-certificate")
        }
        return PublicCertificate.Files(certificate: httpCertificate, key: httpKey)
    }

    private static func address(_ text: String, _ key: String) throws -> HostPort {
        guard let address = HostPort(text) else {
            throw CommandFailure("\(key) is '\(text)'; write it as HOST:PORT")
        }
        return address
    }

    /// Reads the join token. An existing node needs it only to find the members again, so a missing file is not an
    /// error. A service definition can then keep its options after the file is deleted.
    private func joinToken() throws -> String? {
        guard !FileManager.default.fileExists(atPath: data + "/node.json") else {
            return joinTokenFile.flatMap { FileManager.default.contents(atPath: $0) }
                .map { String(decoding: $0, as: UTF8.self).trimmingCharacters(in: .whitespacesAndNewlines) }
        }
        guard !join.isEmpty else {
            guard joinTokenFile == nil else {
                throw CommandFailure(
                    "there is a join token, but no address to join; name a member's peer address with --join, or leave "
                        + "--join-token-file out to found a new cluster")
            }
            return nil
        }
        let remedy = "make one on a member with dmcheck join-token create and give its file with --join-token-file"
        guard let joinTokenFile else { throw CommandFailure("a new node cannot join without a token; \(remedy)") }
        guard let contents = FileManager.default.contents(atPath: joinTokenFile) else {
            throw CommandFailure("cannot read the join token from \(joinTokenFile); \(remedy)")
        }
        let text = String(decoding: contents, as: UTF8.self).trimmingCharacters(in: .whitespacesAndNewlines)
        guard !text.isEmpty else { throw CommandFailure("\(joinTokenFile) is empty; \(remedy)") }
        return text
    }
}
