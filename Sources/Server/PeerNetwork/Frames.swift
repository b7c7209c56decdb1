import NIOCore
import Synchronization

/// A framing error.
package enum FrameError: Error, Equatable {
    /// The declared length exceeds the limit.
    case long(UInt32)
    /// The connection closed in the middle of a frame.
    case truncated
}

/// Splits a byte stream into frames: a four-byte big-endian length, then the payload.
package struct FrameDecoder: ByteToMessageDecoder {
    package typealias InboundOut = ByteBuffer

    /// Maximum payload size.
    let limit: Int

    /// Size of the length prefix.
    package static let headBytes = 4

    package init(limit: Int) { self.limit = limit }

    package mutating func decode(context: ChannelHandlerContext, buffer: inout ByteBuffer) throws -> DecodingState {
        guard let length = buffer.getInteger(at: buffer.readerIndex, as: UInt32.self) else { return .needMoreData }
        // Check the length before buffering the payload.
        guard length <= limit else { throw FrameError.long(length) }
        guard buffer.readableBytes >= Self.headBytes + Int(length) else { return .needMoreData }
        buffer.moveReaderIndex(forwardBy: Self.headBytes)
        guard let frame = buffer.readSlice(length: Int(length)) else { return .needMoreData }
        context.fireChannelRead(wrapInboundOut(frame))
        return .continue
    }

    package mutating func decodeLast(
        context: ChannelHandlerContext, buffer: inout ByteBuffer, seenEOF: Bool
    ) throws -> DecodingState {
        while try decode(context: context, buffer: &buffer) == .continue {}
        if buffer.readableBytes > 0, seenEOF {
            buffer.clear()
            throw FrameError.truncated
        }
        return .needMoreData
    }
}

extension ByteBuffer {
    /// Adds a frame.
    mutating func writeFrame(_ payload: some Collection<UInt8>) {
        precondition(payload.count <= PeerLimits.frameBytes, "no frame is longer than the limit")
        writeInteger(UInt32(payload.count))
        writeBytes(payload)
    }

    /// A buffer that contains one frame.
    package static func frame(_ payload: some Collection<UInt8>) -> ByteBuffer {
        var buffer = ByteBuffer()
        buffer.reserveCapacity(FrameDecoder.headBytes + payload.count)
        buffer.writeFrame(payload)
        return buffer
    }
}

/// A non-blocking queue for one consumer on an event loop, bounded by count and bytes. A producer that finds the
/// consumer idle must wake it.
///
/// The lock is held for one append or one batch.
final class BoundedQueue<Element: Sendable>: Sendable {
    enum Outcome: Equatable {
        /// The caller must wake the consumer.
        case wake
        /// The consumer is already awake.
        case queued
        case full
        /// The queue is closed and the element was dropped.
        case closed
    }

    private struct State {
        var waiting = CircularBuffer<(element: Element, bytes: Int)>()
        var bytes = 0
        var isOpen: Bool
        /// The consumer was woken and has not found the queue empty since.
        var awake = false
    }

    private let countLimit: Int
    private let byteLimit: Int
    private let state: Mutex<State>

    init(countLimit: Int, byteLimit: Int, isOpen: Bool) {
        self.countLimit = countLimit
        self.byteLimit = byteLimit
        state = Mutex(State(isOpen: isOpen))
    }

    func put(_ element: Element, bytes: Int) -> Outcome {
        state.withLock { state in
            guard state.isOpen else { return .closed }
            guard state.waiting.count < countLimit, state.bytes + bytes <= byteLimit else { return .full }
            state.waiting.append((element, bytes))
            state.bytes += bytes
            defer { state.awake = true }
            return state.awake ? .queued : .wake
        }
    }

    /// Takes elements up to `limit` bytes, but at least one. An empty result marks the consumer as idle.
    func take(bytes limit: Int) -> [Element] {
        state.withLock { state in
            var batch: [Element] = []
            var bytes = 0
            while let next = state.waiting.first, batch.isEmpty || bytes + next.bytes <= limit {
                bytes += next.bytes
                batch.append(next.element)
                state.waiting.removeFirst()
            }
            state.bytes -= bytes
            if batch.isEmpty { state.awake = false }
            return batch
        }
    }

    /// Starts accepting elements.
    func open() {
        state.withLock { state in
            state.isOpen = true
            state.awake = false
        }
    }

    /// Drops the queued elements and rejects new ones.
    ///
    /// - Returns: the number of dropped elements.
    func close() -> Int {
        state.withLock { state in
            defer { state = State(isOpen: false) }
            return state.waiting.count
        }
    }
}

/// The frame that the accepting side of a link sends to a removed node instead of the welcome frame.
enum RemovalNotice {
    /// The dialling node was permanently removed from the cluster.
    static let removed: [UInt8] = [1]
}
