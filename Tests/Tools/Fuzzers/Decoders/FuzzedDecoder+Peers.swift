import Coding
import Coordinator
import NIOCore
import NIOEmbedded
import PeerNetwork

/// Decoders of the messages on links between nodes.
extension FuzzedDecoder {
    /// The messages of consensus in one frame.
    static let raft = FuzzedDecoder("raft") { bytes throws(ViolatedGuarantee) in
        let frame = [1] + bytes
        guard let message = try? PeerMessage(encoded: frame) else { return }
        try expect(message.encoded() == frame, "messages are written as they were read")
    }

    static let peerMessage = rewritten("peer-message") {
        try PeerMessage(encoded: $0)
    } writing: {
        $0.encoded()
    }

    static let snapshotHeader = rewritten("snapshot-header") {
        try SnapshotHeader(encoded: $0)
    } writing: {
        $0.encoded()
    }

    static let fileMessage = FuzzedDecoder("file-message") { bytes throws(ViolatedGuarantee) in
        guard let message = FileMessage(ByteBuffer(bytes: bytes)) else { return }
        let framed = message.framed
        try expect(
            framed.getInteger(at: 0, as: UInt32.self) == UInt32(bytes.count)
                && framed.getBytes(at: FrameDecoder.headBytes, length: bytes.count) == bytes,
            "a message is framed as it was read")
    }

    /// A stream in chunks whose size is given by the first byte. It must give the same frames as in one piece.
    static let frames = FuzzedDecoder("frames") { bytes throws(ViolatedGuarantee) in
        guard let piece = bytes.first else { return }
        let stream = bytes.dropFirst()
        let whole = frames(of: stream, inPiecesOf: max(stream.count, 1))
        try expect(frames(of: stream, inPiecesOf: Int(piece) + 1) == whole, "the pieces do not matter")
        let total = whole.reduce(0) { $0 + FrameDecoder.headBytes + $1.readableBytes }
        try expect(total <= stream.count, "the frames are not longer than the input")
    }

    private static func frames(of stream: ArraySlice<UInt8>, inPiecesOf size: Int) -> [ByteBuffer] {
        let channel = EmbeddedChannel(handler: ByteToMessageHandler(FrameDecoder(limit: 4096)))
        var frames: [ByteBuffer] = []
        var rest = stream
        while !rest.isEmpty {
            // After an error the channel closes, as a link does; the frames before the error count.
            let failed = (try? channel.writeInbound(ByteBuffer(bytes: rest.prefix(size)))) == nil
            rest = rest.dropFirst(size)
            while let frame = (try? channel.readInbound(as: ByteBuffer.self)) ?? nil { frames.append(frame) }
            if failed { break }
        }
        _ = try? channel.finish(acceptAlreadyClosed: true)
        return frames
    }

    /// A decoder of values with several encodings. The written encoding must survive a round trip unchanged.
    static func rewritten<Value>(
        _ name: String, reading read: @escaping @Sendable ([UInt8]) throws -> Value,
        writing write: @escaping @Sendable (Value) -> [UInt8]
    ) -> FuzzedDecoder {
        FuzzedDecoder(name) { bytes throws(ViolatedGuarantee) in
            guard let value = try? read(bytes) else { return }
            let written = write(value)
            guard let again = try? read(written) else {
                throw ViolatedGuarantee(description: "an encoded value can be decoded: \(value)")
            }
            try expect(write(again) == written, "a decoded value encodes to the same bytes: \(value)")
        }
    }
}
