import NIOCore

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
    static func frame(_ payload: some Collection<UInt8>) -> ByteBuffer {
        var buffer = ByteBuffer()
        buffer.reserveCapacity(FrameDecoder.headBytes + payload.count)
        buffer.writeFrame(payload)
        return buffer
    }
}
