import CheckClient
import CommandIO
import Foundation

/// The volunteer's own cluster, if the person who runs `dmcheck work` is an operator.
///
/// A volunteer may work for anybody's cluster, so an operator's token is sent only to the addresses that belong to it.
package struct OwnCluster: Hashable, Sendable {
    package let urls: [String]
    package let trust: Trust
    package let tokenFile: String

    /// - Parameters:
    ///   - urls: the addresses of `--url`.
    ///   - tokenFile: `--token-file`, which goes with those addresses.
    package init?(
        urls: [String], authority: String?, tokenFile: String?, environment: [String: String], folder: String,
        read: (String) -> Data?
    ) {
        let isNamed: Bool = tokenFile != nil
        let isInEnvironment: Bool = environment["DMCHECK_TOKEN_FILE"]?.isEmpty == false
        let isLocal: Bool =
            environment["DMCHECK_URL"] == nil && (try? NodeAddress.list(urls))?.allSatisfy(\.isLoopback) == true
        let takesOptions: Bool = isNamed || isInEnvironment && isLocal
        let location: ClusterLocation = ClusterLocation(
            urls: takesOptions ? urls : [], authority: takesOptions ? authority : nil, tokenFile: tokenFile,
            environment: isNamed || isInEnvironment ? environment : [:], folder: folder, read: read)
        guard let file = location.tokenFile, !location.urls.isEmpty else { return nil }
        (self.urls, trust, self.tokenFile) = (location.urls, location.trust, file)
    }

    /// Vouches for the client. Nothing happens if it works for another cluster.
    func vouch(for id: String) async throws {
        do {
            _ = try await ClusterClient.with(operatorsClient()) { connection in
                do {
                    return try await connection.send(.vouchAsOwn(id))
                } catch ClientError.refused {
                    // A cluster of the previous release does not know whose a client is.
                    return try await connection.send(.vouch(id))
                }
            }
        } catch {
            // The client is not registered here.
            guard case ClientError.refused(let problem) = error, problem.status == 404 else { throw error }
        }
    }

    /// The invite that a client needs to register at these nodes. It is `nil` if they may be another cluster's, which must
    /// not learn it.
    func invite(for id: String, at nodes: [NodeAddress]) async throws -> String? {
        guard try NodeAddress.given(urls) == nodes else { return nil }
        return try await ClusterClient.with(operatorsClient()) { try await $0.inviteIfNeeded(for: id) }
    }

    private func operatorsClient() throws -> ClusterClient {
        guard let token = FileManager.default.contents(atPath: tokenFile) else {
            throw CommandFailure("cannot read the operator's token from \(tokenFile)")
        }
        return try ClusterClient(
            nodes: NodeAddress.given(urls), credential: Credential(token: String(decoding: token, as: UTF8.self)),
            trust: trust, patienceSeconds: 3,
            proxies: ProxySettings(environment: ProcessInfo.processInfo.environment, exceptLoopback: true),
            silent: .ofProcess)
    }
}

extension ClusterClient {
    /// As an operator: makes an invite for the first registration of one's own volunteer, if the cluster asks for one.
    func inviteIfNeeded(for id: String) async throws -> String? {
        let state: String? = try? await send(.client(id)).state
        guard state ?? "unregistered" == "unregistered", try await send(.settings).enrollment == "invite"
        else { return nil }
        return try await send(.createInvite(uses: 1, expiresInSeconds: 600)).invite
    }
}
