import Foundation
import Values

/// Advice about a node's addresses, its public certificate and its proxy. A node's log and `node list` use the same words.
extension Wording {
    /// - Parameter isAlone: whether the node is the only member of its cluster.
    package static func otherCluster(at addresses: [String], joinedBy node: String, isAlone: Bool) -> String {
        let fact = "the --join of \(node) leads to another cluster, at \(addresses.joinedWithAnd). "
        guard isAlone else {
            return fact
                + "Clusters cannot merge: correct --join, or start the nodes of the cluster that you do not need "
                + "with empty folders"
        }
        return fact
            + "\(node) has not joined it, because its folder holds its own cluster from an earlier start. If you "
            + "do not need that data, stop \(node), move its data folder away, and start it again"
    }

    package static func wrongAdvertisement(of node: String, _ advertised: String, reachedAt: String) -> String {
        let fact = "\(node) answers at \(reachedAt), but not at \(advertised), where gossip is sent"
        guard let place = HostPort(reachedAt) else { return fact }
        let everywhere = HostPort(host: place.host.contains(":") ? "::" : "0.0.0.0", port: place.port)
        return fact + ": start it with --advertise \(place.host), or with --peer \(everywhere) and that port open"
    }

    package static func publicCertificate(of node: String, expiresAt: Date, isExpired: Bool) -> String {
        let fact: String =
            isExpired
            ? "expired at \(time(expiresAt)), so browsers refuse its pages"
            : "expires at \(time(expiresAt)), and browsers will then refuse its pages"
        return "the public certificate of \(node) \(fact): renew the files of --http-certificate and --http-key, "
            + "which the node reloads by itself"
    }

    package static func proxyWithoutClients(at address: String, of node: String) -> String {
        "the trusted proxy \(address) does not tell \(node) the addresses of its clients, so all volunteers behind it "
            + "count as one network: have it send X-Forwarded-For, in nginx with "
            + "\"proxy_set_header X-Forwarded-For $remote_addr;\""
    }

    package static func cannotReachBluesky(_ node: String, because cause: String) -> String {
        "\(node) cannot reach Bluesky (\(cause)), so it confirms no results"
    }

    package static func outvoted(_ node: String, client: String) -> String {
        "most volunteers disagree with \(node), whose results decide: look up some accounts of \"dmcheck client observations \(client)\" "
            + "yourself; if \(node) is wrong, run \"dmcheck client quarantine \(client) --reason wrong\" and "
            + "\"dmcheck client revert \(client)\", and otherwise revert those volunteers"
    }
}

extension ClusterReport {
    /// One line for each public certificate that ends soon or has ended, each proxy that names no clients, and each node that
    /// cannot reach Bluesky or is outvoted. They hinder the work, although the status stays `healthy`.
    package var warnings: [String] {
        members.flatMap { member -> [String] in
            let certificate: String? = member.certificateExpiresAt.map {
                Wording.publicCertificate(of: member.name, expiresAt: $0, isExpired: member.certificateExpired == true)
            }
            let proxy: String? = member.proxyWithoutClients.map { Wording.proxyWithoutClients(at: $0, of: member.name) }
            let bluesky: String? = member.blueskyUnreachable.map {
                Wording.cannotReachBluesky(member.name, because: $0)
            }
            let outvoted: String? = member.outvotedClient.map { Wording.outvoted(member.name, client: $0) }
            return [certificate, proxy, bluesky, outvoted].compactMap(\.self)
        }
    }

    /// One line for each `--join` and each `--advertise` that leads to the wrong place.
    var addressNotes: [String] {
        let joins: [String] = members.compactMap { member in
            member.otherClusterAt.map {
                Wording.otherCluster(at: $0, joinedBy: member.name, isAlone: members.count == 1)
            }
        }
        let advertisements: [String] = members.compactMap { member in
            member.reachedOnlyAt.map { Wording.wrongAdvertisement(of: member.name, member.peer, reachedAt: $0) }
        }
        return joins + advertisements
    }

    /// The members from which this one gets no UDP, unless a wrong `--advertise` explains it; `nil` if there are none.
    func blockedSenders(to member: Cluster.Member) -> [String]? {
        guard member.reachedOnlyAt == nil else { return nil }
        let misplaced: [String] = members.filter { $0.reachedOnlyAt != nil }.map(\.name)
        let senders: [String] = (member.noUDPFrom ?? []).filter { !misplaced.contains($0) }
        return senders.isEmpty ? nil : senders
    }
}
