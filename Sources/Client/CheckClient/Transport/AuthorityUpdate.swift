import AsyncHTTPClient
import Cryptography
import Files
import Foundation
import NIOCore
import NIOHTTP1
import NIOSSL
import Synchronization

/// Keeps a client's authority file and its list of nodes up to date. The cluster replaces its authority whenever a node is removed, and the
/// old one stops verifying the nodes a day later.
///
/// On first contact, the members' keys are pinned in a file beside it. They never change. Afterwards, a new authority
/// or member list is accepted only if more than half of the pinned members confirm it. A removed node's disk holds the
/// old authority's key, but only one member key.
package struct AuthorityUpdate: Sendable {
    private let file: String

    /// - Parameter file: the authority's certificate, as it is given with `--ca`.
    package init(file: String) { self.file = file }

    private var membersFile: String { file + ".members" }

    /// The addresses of the remembered members.
    package var knownNodes: [NodeAddress] { remembered().compactMap(\.address) }

    /// Asks the cluster for its current authority and updates the file. The client then trusts the file's contents,
    /// also when an operator has replaced it.
    ///
    /// - Returns: whether a new authority was written.
    /// - Throws: ``ClientError/badInput(_:)`` if the nodes are no longer trusted and too few pinned members confirm a
    ///   new authority.
    package func check(_ client: ClusterClient) async throws(ClientError) -> Bool {
        try client.reloadTrust()
        let known = remembered()
        learn(known, for: client)
        var believed: Authority?
        var distrust: String?
        do {
            believed = try await client.send(.authority)
        } catch .untrusted {
            distrust = client.latestDistrust.withLock { $0 }
        } catch {
            // That node gave no usable answer. The next call to the cluster reports the reason.
        }
        if known.isEmpty { learn(believed?.members ?? [], for: client) }
        let isPresent = believed.map { Self.certificate($0.certificate) == present } ?? false
        // A single node is trusted only at first contact, because a removed node would keep naming the old authority.
        if let believed, isPresent, known.isEmpty {
            remember(believed.members)
            return false
        }
        if let confirmed = await confirmed(by: known, proxies: client.proxies),
            let certificate = Self.certificate(confirmed.certificate)
        {
            let isNew = certificate != present
            if isNew {
                try write(confirmed.certificate, to: file)
                try client.reloadTrust()
            }
            remember(confirmed.members)
            learn(confirmed.members, for: client)
            return isNew
        }
        // Otherwise no node is reachable, or the new authority is still cross-signed by the old one.
        guard let distrust else { return false }
        throw .badInput(
            "the node's certificate is not trusted: \(distrust); if the cluster has another authority, "
                + "too few of the members known here confirm it: "
                + "ask its operator for a new invite link, or for the new ca.pem to give with --ca")
    }

    /// Adds the members' addresses to an HTTPS client. An address does not say whether its node serves plain HTTP.
    private func learn(_ members: [MemberKey], for client: ClusterClient) {
        guard client.nodes.allSatisfy({ $0.description.hasPrefix("https:") }) else { return }
        client.learn(members.compactMap(\.address))
    }

    /// Calls ``check(_:)`` every hour, and soon after the members have changed or a certificate was refused, until the task
    /// is cancelled.
    ///
    /// - Returns: the error that ended the checks, if any.
    package func follow(_ client: ClusterClient) async -> ClientError? {
        var checked = ContinuousClock.now
        var asked = checked
        while (try? await Task.sleep(for: .seconds(Limits.authorityRetrySeconds))) != nil {
            if checked.duration(to: .now) >= .seconds(Limits.authorityCheckSeconds) {
                checked = .now
                do throws(ClientError) { _ = try await check(client) } catch { return error }
            } else if client.latestDistrust.withLock({ $0.take() }) != nil {
                // The members may not agree yet. Only the hourly check gives up.
                _ = try? await check(client)
            } else if asked.duration(to: .now) >= .seconds(Limits.memberCheckSeconds) {
                asked = .now
                guard let members = try? await client.sendBetweenPolls(.authority).members, members != remembered()
                else {
                    continue
                }
                _ = try? await check(client)
            }
        }
        return nil
    }

    // MARK: Confirmation by pinned members

    /// The answer on which more than half of `members` agree.
    private func confirmed(by members: [MemberKey], proxies: ProxySettings) async -> Authority? {
        guard !members.isEmpty else { return nil }
        return await withTaskGroup(of: Authority?.self) { group in
            for member in members { group.addTask { await Self.ask(member, proxies: proxies) } }
            defer { group.cancelAll() }
            var votes: [Authority: Int] = [:]
            for await case let answer? in group {
                votes[answer, default: 0] += 1
                if votes[answer, default: 0] * 2 > members.count { return answer }
            }
            return nil
        }
    }

    /// The member's answer; `nil` if the call fails or the server's key does not match.
    static func ask(_ member: MemberKey, proxies: ProxySettings) async -> Authority? {
        guard let node = member.address else { return nil }
        do {
            return try await Self.fetch(from: node, key: member.key, proxies: proxies)
        } catch {
            if NetworkFault(error) == .silence { return nil }
        }
        // Under its own name the member may show a public certificate, which has another key.
        guard let alias = NodeAlias(node) else { return nil }
        return try? await Self.fetch(from: node, alias: alias, key: member.key, proxies: proxies)
    }

    /// Calls `GET /authority` without a credential and without verifying the certificate.
    ///
    /// - Parameter key: the key that the node must show. Without one, the answer may come from anybody.
    static func fetch(
        from node: NodeAddress, alias: NodeAlias? = nil, key: String? = nil, proxies: ProxySettings
    ) async throws -> Authority {
        var tls = TLSConfiguration.makeClientConfiguration()
        tls.certificateVerification = .none
        let proxy: ProxyServer? = try proxies.proxy(to: node.description)
        var configuration: HTTPClient.Configuration = .singleAttempt(
            proxy: proxy, connectSeconds: node.connectSeconds(by: proxy))
        configuration.tlsConfiguration = tls
        configuration.httpVersion = .http1Only
        if let alias { configuration.dnsOverride = [alias.name: alias.host] }
        configuration.http1_1ConnectionDebugInitializer = { channel in
            channel.eventLoop.submit {
                guard let key else { return }
                let tls = try channel.pipeline.syncOperations.handler(type: NIOSSLHandler.self)
                guard let shown = tls.peerCertificate, try Self.key(of: shown) == key else {
                    throw ClientError.untrusted(node.description)
                }
            }
        }
        let request = HTTPClientRequest(url: "\(alias?.url ?? node.description)/authority")
        return try await Connections(configuration, on: EventLoops.group(for: node, by: proxy)).use { pool in
            try await withDeadline(seconds: Limits.attemptSeconds) { try await read(request, pool.http) }
        }
    }

    private static func read(_ request: HTTPClientRequest, _ http: HTTPClient) async throws -> Authority {
        let response = try await http.execute(request, timeout: .milliseconds(Int64(Limits.attemptSeconds * 1000)))
        let bytes = try await response.body.collect(upTo: Limits.answerBytes)
        guard response.status == .ok else { throw AttemptError(response, Array(buffer: bytes)) }
        return try JSONCoding.decode(Authority.self, from: Array(buffer: bytes))
    }

    // MARK: Files

    private var present: [UInt8]? {
        FileManager.default.contents(atPath: file).flatMap { Self.certificate(String(decoding: $0, as: UTF8.self)) }
    }

    private func remembered() -> [MemberKey] {
        guard let contents = FileManager.default.contents(atPath: membersFile) else { return [] }
        return (try? JSONCoding.decode([MemberKey].self, from: contents)) ?? []
    }

    /// Stores the pinned members. If that fails, an operator must distribute the next authority.
    private func remember(_ members: [MemberKey]) {
        guard members != remembered(), let contents = try? JSONCoding.encode(members) else { return }
        try? OpenFile<DiskError>.replace(membersFile, with: contents, mode: 0o666)
    }

    private func write(_ certificate: String, to path: String) throws(ClientError) {
        do {
            try OpenFile<DiskError>.replace(path, with: Array(certificate.utf8), mode: 0o666)
        } catch {
            throw .badInput("the cluster has a new authority, and its certificate cannot be written to \(path)")
        }
    }

    private static func certificate(_ pem: String) -> [UInt8]? {
        try? NIOSSLCertificate.fromPEMBytes(Array(pem.utf8)).first?.toDERBytes()
    }

    /// The fingerprint of the certificate's key, by which members are known.
    package static func key(of certificate: NIOSSLCertificate) throws -> String {
        SHA256.hash(try certificate.extractPublicKey().toSPKIBytes()).hex
    }
}

extension MemberKey {
    /// `nil` for a member that lets the system choose its port.
    var address: NodeAddress? { http.hasSuffix(":0") ? nil : try? NodeAddress("https://\(http)") }
}

extension ClusterClient {
    /// Asks each member for the authority and the member list, without a credential. Returns the answers that arrive.
    package func authorities(accordingTo members: [MemberKey]) async -> [Authority] {
        let isPlain: Bool = nodes.allSatisfy { $0.description.hasPrefix("http:") && $0.isLoopback }
        var answers: [Authority] = []
        for member in members {
            var answer: Authority? = await AuthorityUpdate.ask(member, proxies: proxies)
            if answer == nil, isPlain, let node = try? NodeAddress("http://\(member.http)"), node.isLoopback {
                answer = try? await AuthorityUpdate.fetch(from: node, proxies: proxies)
            }
            if let answer { answers.append(answer) }
        }
        return answers
    }
}

extension Authority {
    /// The current certificate, if it has this fingerprint or a chain of cross-certificates leads to it from one that has.
    package func certificate(following fingerprint: String?) -> Certificate? {
        guard let present = try? Certificate.all(inPEM: certificate).first else { return nil }
        let chain: [Certificate] = (try? Certificate.all(inPEM: succession ?? "")) ?? []
        var trusted: PublicKey?
        for place in stride(from: 0, to: chain.count - 1, by: 2) {
            if chain[place].fingerprint.hex == fingerprint { trusted = chain[place].publicKey }
            // A cross-certificate expires after a day, but its signature still proves the succession.
            let next: Certificate = chain[place + 1]
            trusted = trusted.flatMap { next.isAuthority && next.isSigned(by: $0) ? next.publicKey : nil }
        }
        let follows: Bool = present.publicKey == trusted && present.isSigned(by: present.publicKey)
        return present.fingerprint.hex == fingerprint || follows ? present : nil
    }
}
