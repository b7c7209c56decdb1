import Cryptography
import Foundation
import HashRing
import NIOCore
import Node
import PeerNetwork
import TestConditions
import Testing

@Suite("A link requires a member's key", .needsRealNodes, .timeLimit(.minutes(1)))
struct PeerRefusalTests {
    /// A stranger's certificate, and the reason for its refusal.
    enum Stranger: String, CaseIterable {
        case nobody, stolenAuthority, memberOfThatName, otherCluster, noIdentity, removed, copyOfThisNode, otherProtocol

        var reason: String {
            switch self {
            case .nobody: "certificate"
            case .otherCluster, .noIdentity: "cluster"
            case .stolenAuthority, .memberOfThatName, .removed: "member"
            case .copyOfThisNode: "node"
            case .otherProtocol: "use"
            }
        }

        func appearance(in cluster: PeerCluster) throws -> RawPeer.Appearance {
            let node = PeerCluster.node(2)
            switch self {
            case .nobody: return .init()
            case .stolenAuthority:
                // The authority's key can certify anything: here a member's id with another key.
                return .init(certificate: try cluster.certificate(node))
            case .memberOfThatName:
                // A member's id, signed by another authority.
                return .init(certificate: try PeerCluster().certificate(node))
            case .otherCluster:
                // The dialled node has another cluster's id.
                return .init(certificate: try cluster.certificate(PeerCluster.node(4)))
            case .noIdentity:
                return .init(certificate: try cluster.authority.issue(node: "somebody", hosts: [], now: Date()))
            case .removed: return .init(certificate: try cluster.certificate(PeerCluster.node(3)))
            case .copyOfThisNode: return .init(certificate: try cluster.certificate(PeerCluster.node(1)))
            case .otherProtocol:
                return .init(certificate: try cluster.certificate(PeerCluster.node(4)), use: "h2")
            }
        }
    }

    @Test("a stranger is refused, counted, and none of its frames is delivered", arguments: Stranger.allCases)
    func refused(_ stranger: Stranger) async throws {
        let cluster = try PeerCluster()
        let recorder = PeerRecorder()
        recorder.refuse(PeerCluster.node(3))
        try recorder.register(PeerCluster.node(2), try cluster.certificate(PeerCluster.node(2)))
        let home = stranger == .otherCluster ? cluster.renamed("c2") : cluster
        try await TestPeer.run(1, in: home, recorder: recorder) { one in
            let raw = try await RawPeer.open(port: one.port, try stranger.appearance(in: cluster))
            try? await raw.send([0, 0, 0, 1, 42])
            #expect(try await raw.closed().isEmpty)
            // TLS sends its alert before it reports the error, so the stranger may see the close before it is counted.
            let refusals = "handshakes_refused_total{\(stranger.reason)}"
            await one.wait(forCount: refusals)
            #expect(one.count(refusals) == 1)
            #expect(recorder.events.isEmpty)
        }
    }

    @Test("a member's key is accepted, regardless of who signed its certificate")
    func keyCounts() async throws {
        let (cluster, other) = (try PeerCluster(), try PeerCluster())
        let (node, recorder) = (PeerCluster.node(2), PeerRecorder())
        let member = try cluster.certificate(node)
        let again = try other.authority.issue(
            for: member.key.publicKey, node: node.description, hosts: [], now: Date())
        try recorder.register(node, member)
        try await TestPeer.run(1, in: cluster, recorder: recorder) { one in
            let raw = try await RawPeer.open(
                port: one.port, .init(certificate: NodeCertificate(certificate: again, key: member.key)))
            try await raw.send([0, 0, 0, 1, 42])
            await recorder.wait(for: .frame([42], node))
            try await raw.channel.close()
        }
    }

    @Test("an impostor at a member's address receives nothing and cannot send a removal notice")
    func impostor() async throws {
        let cluster = try PeerCluster()
        try await TestPeer.run(1, in: cluster) { one in
            try await TestPeer.run(2, in: cluster) { impostor in
                try one.recorder.register(impostor.node, try cluster.certificate(impostor.node))
                impostor.recorder.remove(one.node)
                one.network.setPeers([impostor.node: impostor.address])
                await one.wait(forCount: "handshakes_refused_total{member}", 2)
                #expect(one.recorder.events.isEmpty)
            }
        }
    }

    @Test("files are exchanged only with members")
    func files() async throws {
        let cluster = try PeerCluster()
        let member = try cluster.certificate(PeerCluster.node(2))
        try await TestPeer.run(1, in: cluster) { one in
            try await TestPeer.run(2, in: cluster) { two in
                try one.recorder.register(two.node, member)
                let path = two.inbox + "/sent"
                try Data([1, 2, 3]).write(to: URL(fileURLWithPath: path))
                two.network.setPeers([one.node: one.address])
                one.network.setPeers([two.node: two.address])
                await #expect(throws: FileTransferError.self) {
                    try await two.network.sendFile(header: [], path: path, to: one.node.description)
                }
                await #expect(throws: FileTransferError.self) {
                    try await one.network.sendFile(header: [], path: path, to: two.node.description)
                }
                #expect(!one.recorder.events.contains { if case .file = $0 { true } else { false } })
                #expect(!two.recorder.events.contains { if case .file = $0 { true } else { false } })
            }
        }
    }

    @Test("a member that has moved is found at another member's address or at a given one")
    func found() async throws {
        let cluster = try PeerCluster()
        try await TestPeer.run(1, in: cluster) { one in
            try await TestPeer.run(2, in: cluster) { two in
                try await TestPeer.run(3, in: cluster) { three in
                    one.network.setPeers([three.node: two.address])
                    await one.recorder.wait(for: .found(two.node, at: two.address))
                    one.network.probe(at: [one.address, three.address])
                    await one.recorder.wait(for: .found(three.node, at: three.address))
                    #expect(one.recorder.events.allSatisfy { if case .found = $0 { true } else { false } })
                }
            }
        }
    }

    @Test("a member that is removed loses its link when the peers are set again, and is refused from then on")
    func removed() async throws {
        let cluster = try PeerCluster()
        try await TestPeer.run(1, in: cluster) { one in
            try await TestPeer.run(2, in: cluster) { two in
                await PeerLinkTests.link(one, two)
                one.recorder.refuse(two.node)
                one.network.setPeers([:])
                await two.recorder.wait(for: .disconnected(one.node))
                let raw = try await RawPeer.open(port: one.port, .init(certificate: try cluster.certificate(two.node)))
                #expect(try await raw.closed().isEmpty)
                #expect(one.count("handshakes_refused_total{member}") >= 1)
                #expect(one.recorder.frames.isEmpty)
            }
        }
    }

    @Test("a removed node gets a removal notice when it reconnects")
    func toldOfRemoval() async throws {
        let cluster = try PeerCluster()
        try await TestPeer.run(1, in: cluster) { one in
            try await TestPeer.run(2, in: cluster) { two in
                one.recorder.remove(two.node)
                two.network.setPeers([one.node: one.address])
                await two.recorder.wait(for: .removed(by: one.node))
                #expect(!two.recorder.events.contains(.connected(one.node)))
            }
            try await TestPeer.run(3, in: cluster) { three in
                one.recorder.refuse(three.node)
                three.network.setPeers([one.node: one.address])
                await one.wait(forCount: "handshakes_refused_total{member}", 2)
                #expect(three.recorder.events.isEmpty)
            }
        }
    }

    @Test("a node that answers at another member's address is refused by the one that dialled")
    func otherNode() async throws {
        let cluster = try PeerCluster()
        try await TestPeer.run(1, in: cluster) { one in
            try await TestPeer.run(2, in: cluster) { two in
                try await TestPeer.run(3, in: cluster) { three in
                    // First at the wrong address, then at the right one: by then the wrong one was tried and refused.
                    one.network.setPeers([three.node: two.address])
                    await one.wait(forCount: "handshakes_refused_total{node}")
                    one.network.setPeers([three.node: three.address])
                    await one.recorder.wait(for: .connected(three.node))
                    #expect(!one.recorder.events.contains(.connected(two.node)))
                    #expect(!two.recorder.events.contains { if case .frame = $0 { true } else { false } })
                }
            }
        }
    }

    @Test("a frame that is too long, cut off or forged changes nothing, is counted, and ends its connection")
    func frames() async throws {
        let cluster = try PeerCluster()
        let certificate = try cluster.certificate(PeerCluster.node(2))
        try await TestPeer.run(1, in: cluster) { one in
            let long = try await RawPeer.open(port: one.port, .init(certificate: certificate))
            try await long.send([0, 0, 0, 1, 9, 0, 0x80, 0, 1] + [UInt8](repeating: 1, count: 100))
            _ = try await long.closed()
            #expect(one.count("frames_refused_total{long}") == 1)

            let garbage = try await RawPeer.open(port: one.port, .init(certificate: certificate))
            try await garbage.send(Array("GET / HTTP/1.1\r\n\r\n".utf8))
            _ = try await garbage.closed()
            #expect(one.count("frames_refused_total{long}") == 2)

            let forged = try await RawPeer.open(port: one.port, .init(certificate: certificate))
            try await forged.send([0, 0, 0, 1, 8])
            await one.recorder.wait(for: .frame([8], PeerCluster.node(2)))
            try await forged.forge([23, 3, 3, 0, 32] + [UInt8](repeating: 1, count: 32))
            _ = try await forged.closed()
            await one.wait(forCount: "frames_refused_total{forged}")
            #expect(one.count("frames_refused_total{forged}") == 1)

            let cut = try await RawPeer.open(port: one.port, .init(certificate: certificate))
            try await cut.send([0, 0, 0, 4, 7, 7])
            try await cut.channel.close()
            await one.wait(forCount: "frames_refused_total{truncated}")
            #expect(one.recorder.frames == [[9], [8]])
        }
    }

    @Test("a silent connection is closed after a timeout")
    func silent() async throws {
        var limits = PeerLimits()
        limits.introduction = .milliseconds(200)
        try await TestPeer.run(1, in: try PeerCluster(), limits: limits) { one in
            let raw = try await RawConnection.open(port: one.port) { connection in
                try await connection.isClosed()
            }
            #expect(raw)
            #expect(one.count("handshakes_refused_total{late}") == 1)
        }
    }
}
