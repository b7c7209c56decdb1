import HashRing
import NIOCore
import NIOPosix
import NIOSSL
import PeerNetwork
import TestConditions
import Testing

@Suite("Silent connections do not keep members out", .needsRealNodes, .timeLimit(.minutes(1)))
struct SilentConnectionTests {
    /// Opens connections that send nothing or stall in the handshake. The last one is still open on return.
    private static func hold(_ count: Int, at port: Int, greeting: Bool = false) async throws -> [any Channel] {
        var tls = TLSConfiguration.makeClientConfiguration()
        tls.certificateVerification = .none
        let context = try NIOSSLContext(configuration: tls)
        var held: [any Channel] = []
        for _ in 0..<count {
            held.append(
                try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                    .channelInitializer { channel in
                        channel.eventLoop.makeCompletedFuture {
                            guard greeting else { return }
                            try channel.pipeline.syncOperations.addHandlers([
                                InputDropper(), try NIOSSLClientHandler(context: context, serverHostname: nil),
                            ])
                        }
                    }
                    .connect(host: "127.0.0.1", port: port).get())
        }
        return held
    }

    /// Drops everything that the other side sends.
    private final class InputDropper: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        func channelRead(context: ChannelHandlerContext, data: NIOAny) {}
    }

    @Test(
        "peers and newcomers connect although silent connections from their address exceed the limit"
    )
    func members() async throws {
        let cluster = try PeerCluster()
        var limits = PeerLimits()
        limits.unidentified = 32
        try await TestPeer.run(1, in: cluster, limits: limits) { one in
            let held = try await Self.hold(100, at: one.port)
            try await TestPeer.run(2, in: cluster) { two in
                two.network.setPeers([one.node: one.address])
                await two.recorder.wait(for: .connected(one.node))
            }
            let newcomer = try await RawPeer.open(
                port: one.port, .init(use: "dmcheck-join/1", name: "join.dmcheck.invalid"))
            try await newcomer.send([0, 0, 0, 1, 7])
            _ = try await newcomer.closed()
            #expect(one.count("join_requests_total") == 1)
            #expect(one.count("handshakes_refused_total{busy}") > 0, "the oldest silent connections were closed")
            for channel in held { channel.close(promise: nil) }
        }
    }

    @Test("a peer reconnects although stalled handshakes from its address exceed the limit")
    func stalledHandshakes() async throws {
        let cluster = try PeerCluster()
        var limits = PeerLimits()
        // A quarter is for members' addresses that have begun a handshake.
        limits.unidentified = 128
        try await TestPeer.run(1, in: cluster, limits: limits) { one in
            try await TestPeer.run(2, in: cluster) { two in
                two.network.setPeers([one.node: one.address])
                await two.recorder.wait(for: .connected(one.node))
            }
            let held = try await Self.hold(100, at: one.port, greeting: true)
            await one.wait(forCount: "handshakes_refused_total{busy}", 100 - 32)
            try await TestPeer.run(2, in: cluster) { two in
                two.network.setPeers([one.node: one.address])
                await two.recorder.wait(for: .connected(one.node))
            }
            for channel in held { channel.close(promise: nil) }
        }
    }
}
