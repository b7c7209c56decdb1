import NIOCore
import NIOHTTP1

/// A request from a connection. Plain `Request` is a request to the coordinator.
package struct IncomingRequest: Sendable {
    package let head: RequestHead
    package let body: RequestBody
    package let connection: ConnectionHandle
}

/// The body of a request, in the pieces in which it arrives. Read it once.
package struct RequestBody: AsyncSequence, AsyncIteratorProtocol, Sendable {
    /// What arrived with the head.
    var first: ByteBuffer?
    /// Where the rest comes from; `nil` if `first` is the whole body.
    let rest: ConnectionHandle?

    package func makeAsyncIterator() -> Self { self }

    /// - Throws: ``RequestAborted`` if the connection ends before the body does.
    package mutating func next() async throws -> ByteBuffer? {
        if let chunk = first.take() { return chunk }
        return try await rest?.call { $0.nextChunk($1) }
    }
}

extension RequestBody {
    /// A body that is read already.
    package init(_ bytes: [UInt8]) { self.init(first: ByteBuffer(bytes: bytes), rest: nil) }
}

/// The request was aborted, and the connection has already been answered or closed.
package struct RequestAborted: Error {
    package init() {}
}

/// Lets a task on any thread use an ``HTTPConnection``.
package struct ConnectionHandle: Sendable {
    package let channel: any Channel
    private let connection: NIOLoopBound<HTTPConnection>

    init(_ connection: HTTPConnection, on channel: any Channel) {
        self.channel = channel
        self.connection = NIOLoopBound(connection, eventLoop: channel.eventLoop)
    }

    /// Writes an answer. A stream is produced on the cooperative pool, and only as fast as the peer reads it.
    package func write(_ answer: Answer, to method: HTTPMethod) async throws {
        onLoop { $0.write(answer) }
        guard case .stream(_, let produce) = answer.body, method != .HEAD else { return }
        try await withTaskExecutorPreference(globalConcurrentExecutor) {
            try await produce { chunk in if !chunk.isEmpty { try await call { $0.write(chunk: chunk, $1) } } }
        }
        try await call { $0.write(chunk: [], $1) }
    }

    fileprivate func call<Value: Sendable>(
        _ body: @escaping @Sendable (HTTPConnection, EventLoopPromise<Value>) -> Void
    ) async throws -> Value {
        let promise = channel.eventLoop.makePromise(of: Value.self)
        onLoop { body($0, promise) }
        return try await promise.futureResult.get()
    }

    private func onLoop(_ body: @escaping @Sendable (HTTPConnection) -> Void) {
        let loop = connection.eventLoop
        if loop.inEventLoop { body(connection.value) } else { loop.execute { body(connection.value) } }
    }
}
