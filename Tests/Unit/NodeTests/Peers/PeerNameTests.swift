import Cryptography
import Foundation
import HashRing
import Logging
import NIOCore
import NIOPosix
import Node
import PeerNetwork
import TestConditions
import Testing
import Values

@Suite("Peers whose names have several addresses", .needsRealNodes, .timeLimit(.minutes(1)))
struct PeerNameTests {
    /// What a name's first address does with a connection.
    enum Fault: CaseIterable, Sendable {
        case refuses, closes, staysSilent
    }

    private let names = NameServer()
    private let name = HostPort(host: "two.example", port: 1)

    private func loopback(_ port: Int) throws -> SocketAddress { try SocketAddress(ipAddress: "127.0.0.1", port: port) }

    /// Gives ``name`` a faulty address, and then that of the peer.
    private func withName(of peer: TestPeer, after fault: Fault, _ body: () async throws -> Void) async throws {
        defer { names.release() }
        let server = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { channel in
                if fault == .closes { channel.close(promise: nil) }
                return channel.eventLoop.makeSucceededVoidFuture()
            }
            .bind(host: "127.0.0.1", port: 0).get()
        defer { server.close(promise: nil) }
        let faulty = try fault == .refuses ? SocketAddress(ipAddress: "::1", port: 1) : #require(server.localAddress)
        names.set(name.host, .addresses([faulty, try loopback(peer.port)]))
        try await body()
    }

    @Test("a newcomer asks at the address that works, once", arguments: Fault.allCases)
    func I18_joinByName(fault: Fault) async throws {
        let cluster = try PeerCluster()
        try await TestPeer.run(2, in: cluster) { two in
            try await withName(of: two, after: fault) {
                names.set("stopped.example", .hanging)
                let answer = try await Joining.ask(
                    addresses: [HostPort(host: "stopped.example", port: 1), name],
                    authorityFingerprint: cluster.authority.certificate.fingerprint,
                    certificate: try NodeCertificate.proof(of: NodeCertificate.newKey(), now: Date()), request: [7],
                    addressBook: names.book())
                #expect(answer == [7])
                #expect(two.count("join_requests_total") == 1)
            }
        }
    }

    @Test("links, files and datagrams find it too, while another peer's name hangs", arguments: Fault.allCases)
    func I18_linkByName(fault: Fault) async throws {
        let cluster = try PeerCluster()
        try await TestPeer.run(1, in: cluster, addressBook: names.book()) { one in
            try await TestPeer.run(2, in: cluster) { two in
                try await withName(of: two, after: fault) {
                    let stopped = HostPort(host: "stopped.example", port: 1)
                    names.set(stopped.host, .hanging)
                    one.network.setPeers([PeerCluster.node(3): stopped])
                    one.network.sendDatagram([0], to: stopped)
                    one.network.setPeers([PeerCluster.node(3): stopped, two.node: name])
                    await one.recorder.wait(for: .connected(two.node))

                    try Data([1]).write(to: URL(fileURLWithPath: one.inbox + "/file"))
                    try await one.network.sendFile(header: [], path: one.inbox + "/file", to: two.node.description)
                    one.network.sendDatagram([2], to: name)
                    await two.recorder.wait(for: .datagram([2], one.address))
                }
            }
        }
    }

    @Test("an address to which the system refuses to send costs no other datagram")
    func I18_refusedDatagram() async throws {
        defer { names.release() }
        try await TestPeer.run(1, in: try PeerCluster(), addressBook: names.book()) { one in
            // No datagram can be sent to port 0.
            names.set(name.host, .addresses([try loopback(0), try loopback(one.port)]))
            one.network.sendDatagram([1], to: HostPort(host: "127.0.0.1", port: 0))
            one.network.sendDatagram([2], to: one.address)
            one.network.sendDatagram([3], to: name)
            await one.recorder.wait(for: .datagram([2], one.address))
            await one.recorder.wait(for: .datagram([3], one.address))
            #expect(one.count("datagrams_dropped_total{unreachable}") == 1)
        }
    }

    @Test("each cause of a failed dial is logged once")
    func causes() async throws {
        defer { names.release() }
        let log = ReasonLog()
        let logger = Logger(label: "test") { _ in log }
        var limits = PeerLimits()
        limits.starting = .milliseconds(100)
        let cluster = try PeerCluster()
        try await TestPeer.run(1, in: cluster, limits: limits, addressBook: names.book(), logger: logger) { one in
            try await TestPeer.run(2, in: try PeerCluster("c2")) { two in
                one.network.setPeers([two.node: name])
                await one.wait(forCount: "dials_failed_total", 2)
                for port in [1, two.port] {
                    names.set(name.host, .addresses([try loopback(port)]))
                    let logged = log.reasons.value.count
                    repeat {
                        names.advance(by: .minutes(1))
                        await one.wait(forCount: "dials_failed_total", Int64(one.count("dials_failed_total") + 2))
                    } while log.reasons.value.count == logged && !Task.isCancelled
                }
                let expected = [
                    "there is no host of that name", "connection refused at 127.0.0.1",
                    "the node at that address is not of this cluster",
                ]
                #expect(log.reasons.value == expected)
            }
        }
    }

    @Test("a peer that may still be starting is not logged as unreachable")
    func starting() async throws {
        let log = ReasonLog()
        let logger = Logger(label: "test") { _ in log }
        var limits = PeerLimits()
        limits.starting = .hours(1)
        try await TestPeer.run(1, in: try PeerCluster(), limits: limits, logger: logger) { one in
            one.network.setPeers([PeerCluster.node(2): HostPort(host: "127.0.0.1", port: 1)])
            await one.wait(forCount: "dials_failed_total", 3)
            #expect(log.reasons.value.isEmpty)
        }
    }

    @Test("a certificate tells a member from a node of another cluster, and from one that has none")
    func occupants() async throws {
        defer { names.release() }
        let cluster = try PeerCluster()
        let id = PeerCluster.node(2).description
        try await TestPeer.run(1, in: cluster, addressBook: names.book()) { one in
            let cases: [(PeerCluster, Occupant)] = [
                (cluster, .member(id: id)), (try PeerCluster("c2"), .otherCluster), (try PeerCluster(id), .newcomer),
            ]
            for (cluster, expected) in cases {
                let found = try await TestPeer.run(2, in: cluster) { await one.network.occupant(of: $0.address) }
                #expect(found == expected)
            }
            #expect(await one.network.occupant(of: name) == .nobody(.unknownName))
        }
    }
}

/// Collects the reasons that log messages give.
private struct ReasonLog: LogHandler {
    let reasons = Mutable<[String]>([])
    var logLevel = Logger.Level.trace
    var metadata = Logger.Metadata()

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        if let reason = event.metadata?["reason"] { reasons.set { $0.append("\(reason)") } }
    }
}
