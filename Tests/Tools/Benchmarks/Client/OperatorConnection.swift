import NIOCore

/// A connection for the calls before and after a measurement. It makes one call at a time.
struct OperatorConnection: Sendable {
    enum Failure: Error, CustomStringConvertible {
        case closed
        case silent
        case refused(String, HTTPResponse)

        var description: String {
            switch self {
            case .closed: "the server closed the connection"
            case .silent: "the node did not answer in time"
            case .refused(let call, let response):
                "\(call) was answered \(response.status): \(response.text.prefix(300))"
            }
        }
    }

    private let endpoint: Endpoint
    private let channel: any Channel
    private let token: String?

    init(_ endpoint: Endpoint, token: String?) async throws {
        self.endpoint = endpoint
        self.token = token
        channel = try await endpoint.connect { Exchange(ResponseParser()) }
    }

    /// Sends a request and waits for the answer. Throws if the status is unexpected or `patience` runs out.
    @discardableResult
    func call(
        _ method: String, _ path: String, type: String = "application/json", body: [UInt8] = [],
        idempotencyKey: String? = nil, expecting: Set<Int> = [200], patience: TimeAmount? = nil
    ) async throws -> HTTPResponse {
        let request = endpoint.request(
            method, path, token: token, type: type, body: body, idempotencyKey: idempotencyKey)
        let answer = Exchange<ResponseParser>.send(request, on: channel)
        let silence = patience.map { channel.eventLoop.scheduleTask(in: $0) { answer.fail(Failure.silent) } }
        defer { silence?.cancel() }
        let response = try await answer.futureResult.get()
        guard expecting.contains(response.status) else { throw Failure.refused("\(method) \(path)", response) }
        return response
    }

    /// Closes without waiting for the other side, which may be hanging.
    func abandon() { channel.close(promise: nil) }

    func close() async {
        try? await channel.close()
    }
}

/// Splits the bytes of a connection into replies.
protocol ReplyParser: Sendable {
    associatedtype Reply: Sendable

    mutating func append(_ bytes: inout ByteBuffer) throws
    /// The next complete reply, or `nil` if more bytes are needed.
    mutating func next() throws -> Reply?
}

/// Sends requests and matches the replies to them, in order.
final class Exchange<Parser: ReplyParser>: ChannelDuplexHandler {
    struct Call: Sendable {
        let request: ByteBuffer
        let answer: EventLoopPromise<Parser.Reply>
    }

    typealias InboundIn = ByteBuffer
    typealias OutboundIn = Call
    typealias OutboundOut = ByteBuffer

    private var parser: Parser
    private var waiting: CircularBuffer<EventLoopPromise<Parser.Reply>> = []

    init(_ parser: Parser) { self.parser = parser }

    static func send(_ request: ByteBuffer, on channel: any Channel) -> EventLoopPromise<Parser.Reply> {
        let answer = channel.eventLoop.makePromise(of: Parser.Reply.self)
        channel.writeAndFlush(Call(request: request, answer: answer)).cascadeFailure(to: answer)
        return answer
    }

    func channelInactive(context: ChannelHandlerContext) {
        errorCaught(context: context, error: OperatorConnection.Failure.closed)
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        let call = unwrapOutboundIn(data)
        waiting.append(call.answer)
        context.write(wrapOutboundOut(call.request), promise: promise)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var bytes = unwrapInboundIn(data)
        do {
            try parser.append(&bytes)
            while let response = try parser.next() {
                waiting.popFirst()?.succeed(response)
            }
        } catch {
            errorCaught(context: context, error: error)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        while let call = waiting.popFirst() { call.fail(error) }
        context.close(promise: nil)
    }
}
