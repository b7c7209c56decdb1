import NIOCore

/// The sender's frames in a file transfer: a header, the chunks and an end marker. Each starts with a kind byte.
package enum FileMessage: Equatable {
    case header(ByteBuffer)
    case chunk(ByteBuffer)
    /// SHA-256 of all chunks.
    case end(digest: ByteBuffer)

    private enum Kind: UInt8 {
        case header = 1
        case chunk = 2
        case end = 3
    }

    /// Returns `nil` for a malformed frame.
    package init?(_ frame: ByteBuffer) {
        var frame = frame
        switch frame.readInteger(as: UInt8.self).flatMap(Kind.init) {
        case .header where frame.readableBytes <= PeerLimits.fileHeaderBytes: self = .header(frame)
        case .chunk where frame.readableBytes > 0: self = .chunk(frame)
        case .end: self = .end(digest: frame)
        default: return nil
        }
    }

    /// The length-prefixed frame.
    package var framed: ByteBuffer {
        let (kind, payload): (Kind, ByteBuffer) =
            switch self {
            case .header(let bytes): (.header, bytes)
            case .chunk(let bytes): (.chunk, bytes)
            case .end(let digest): (.end, digest)
            }
        var frame = ByteBuffer()
        frame.reserveCapacity(FrameDecoder.headBytes + 1 + payload.readableBytes)
        frame.writeInteger(UInt32(1 + payload.readableBytes))
        frame.writeInteger(kind.rawValue)
        frame.writeImmutableBuffer(payload)
        return frame
    }
}

/// The receiver's one-byte frames in a file transfer.
enum FileAnswer: UInt8 {
    /// The sender may start.
    case ready = 1
    /// Another transfer is in progress.
    case busy = 2
    /// The file is complete, synced and delivered to the node.
    case stored = 3
    /// The file could not be stored.
    case refused = 4

    /// Returns `nil` for a malformed frame.
    init?(_ frame: ByteBuffer) {
        guard frame.readableBytes == 1, let byte = frame.getInteger(at: frame.readerIndex, as: UInt8.self) else {
            return nil
        }
        self.init(rawValue: byte)
    }

    /// The length-prefixed frame.
    var framed: ByteBuffer { .frame([rawValue]) }
}
