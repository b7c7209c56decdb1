import Foundation
import NIOCore
import NIOHTTP1
import NIOPosix
import Synchronization

/// Answers `getProfiles` and `getProfile` on loopback as Bluesky does, each after one round trip.
final class BlueskyStandIn: Sendable {
    /// One of its numbered accounts.
    struct Account {
        private static let (prefix, suffix) = ("member", ".bsky.social")

        let number: Int

        init(_ number: Int) { self.number = number }

        init?(handle: String) {
            guard let number = Int(handle.dropFirst(Self.prefix.count).dropLast(Self.suffix.count)) else { return nil }
            self.number = number
            guard handle == self.handle else { return nil }
        }

        var handle: String { "\(Self.prefix)\(number)\(Self.suffix)" }

        /// The accounts of the timed file are all live. Of the others, a few are gone.
        var exists: Bool { number < Limits.liveHandles || !number.isMultiple(of: Limits.goneOneIn) }

        /// The number in 24 letters.
        private var did: String {
            let letters = String(decoding: String(number).utf8.map { $0 - 0x30 + 0x61 }, as: UTF8.self)
            return "did:plc:" + String(repeating: "z", count: 24 - letters.count) + letters
        }

        private var allowIncoming: String { ["all", "none", "following"][number % 3] }

        /// What an answer table must say.
        var truth: [String: String] {
            guard exists else { return ["verdict": "nonexistent", "accountID": ""] }
            return ["verdict": allowIncoming == "all" ? "dm" : "non_dm", "accountID": did]
        }

        fileprivate var profile: String? {
            guard exists else { return nil }
            return """
                {"did":"\(did)","handle":"\(handle)","displayName":"Member \(number)","labels":[],\
                "description":"\(String(repeating: "A few words about me. ", count: 8))",\
                "associated":{"chat":{"allowIncoming":"\(allowIncoming)"}},"followersCount":310,"followsCount":220}
                """
        }
    }

    private let answered = Atomic<Int>(0)

    var requests: Int { answered.load(ordering: .relaxed) }

    /// Serves while `body` runs, which gets the address.
    func serve<Value>(in run: Run, _ body: (String) async throws -> Value) async throws -> Value {
        let listener = try await ServerBootstrap(group: run.group)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.configureHTTPServerPipeline()
                    try channel.pipeline.syncOperations.addHandler(Responder(standIn: self))
                }
            }
            .bind(host: "127.0.0.1", port: run.port).get()
        defer { listener.close(promise: nil) }
        return try await body("http://127.0.0.1:\(run.port)")
    }

    private func answer(to target: String) -> (status: HTTPResponseStatus, body: String) {
        answered.add(1, ordering: .relaxed)
        let parts = URLComponents(string: target)
        let actors = parts?.queryItems?.compactMap(\.value) ?? []
        let profiles = actors.compactMap { Account(handle: $0)?.profile }
        switch parts?.path {
        case "/xrpc/app.bsky.actor.getProfiles" where actors.count <= Limits.profilesPerRequest:
            return (.ok, #"{"profiles":[\#(profiles.joined(separator: ","))]}"#)
        case "/xrpc/app.bsky.actor.getProfile":
            return profiles.first.map { (.ok, $0) }
                ?? (.badRequest, #"{"error":"InvalidRequest","message":"Profile not found"}"#)
        default: return (.badRequest, #"{"error":"InvalidRequest","message":"Invalid parameters"}"#)
        }
    }

    private final class Responder: ChannelInboundHandler {
        typealias InboundIn = HTTPServerRequestPart

        private let standIn: BlueskyStandIn

        init(standIn: BlueskyStandIn) { self.standIn = standIn }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            guard case .head(let request) = unwrapInboundIn(data) else { return }
            let (due, channel) = (NIODeadline.now() + Limits.roundTrip, context.channel)
            let (status, body) = standIn.answer(to: request.uri)
            let headers: HTTPHeaders = ["content-type": "application/json", "content-length": "\(body.utf8.count)"]
            context.eventLoop.scheduleTask(deadline: due) {
                let head = HTTPResponseHead(version: .http1_1, status: status, headers: headers)
                channel.write(HTTPServerResponsePart.head(head), promise: nil)
                channel.write(HTTPServerResponsePart.body(.byteBuffer(ByteBuffer(string: body))), promise: nil)
                channel.writeAndFlush(HTTPServerResponsePart.end(nil), promise: nil)
            }
        }
    }
}
