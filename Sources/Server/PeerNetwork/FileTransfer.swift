import Cryptography
import Files
import HashRing
import Metrics
import NIOCore
import NIOSSL
import Networking
import Values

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
        case .header, .chunk, nil: return nil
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

/// Sends one file to a peer.
struct FileSender: Sendable {
    let peerConnections: PeerConnections
    let node: NodeID
    let address: HostPort

    private typealias Connection = NIOAsyncChannel<ByteBuffer, ByteBuffer>
    private typealias Inbound = NIOAsyncChannelInboundStream<ByteBuffer>.AsyncIterator
    private typealias Outbound = NIOAsyncChannelOutboundWriter<ByteBuffer>

    func send(header: [UInt8], path: String) async throws(FileTransferError) {
        guard header.count <= PeerLimits.fileHeaderBytes else { throw .tooLarge }
        guard await peerConnections.beginOutgoingFile() else { throw .busy }
        do {
            try await transfer(header, path)
            peerConnections.metrics.filesOut.increment()
            await peerConnections.endOutgoingFile()
        } catch {
            if error != .busy { peerConnections.metrics.filesFailed.increment() }
            await peerConnections.endOutgoingFile()
            throw error
        }
    }

    private func transfer(_ header: [UInt8], _ path: String) async throws(FileTransferError) {
        do {
            let file = try await DiskFile.reading(path)
            try await connect().executeThenClose { inbound, outbound in
                var inbound = inbound.makeAsyncIterator()
                try await expect(.ready, &inbound)
                try await outbound.write(FileMessage.header(ByteBuffer(bytes: header)).framed)
                let digest = try await stream(file, outbound)
                try await outbound.write(FileMessage.end(digest: digest).framed)
                try await expect(.stored, &inbound)
            }
        } catch let error as FileTransferError {
            throw error
        } catch let error as DiskError {
            throw .unreadable("\(error)")
        } catch is CancellationError {
            throw .cancelled
        } catch {
            throw .unreachable("\(address): \(DialFailure(error, dialling: address))")
        }
    }

    private func stream(_ file: DiskFile, _ outbound: Outbound) async throws -> ByteBuffer {
        let clock = ContinuousClock()
        let start = clock.now
        var pace = TransferPacer(bytesPerSecond: PeerLimits.fileBytesPerSecond)
        var hash = SHA256()
        while true {
            let chunk = try await file.read(PeerLimits.fileChunkBytes)
            if chunk.readableBytes == 0 { return ByteBuffer(bytes: hash.finalize()) }
            chunk.withUnsafeReadableBytes { hash.update($0) }
            try await outbound.write(FileMessage.chunk(chunk).framed)
            peerConnections.metrics.bytesOut.increment(by: chunk.readableBytes)
            let wait = pace.wait(after: chunk.readableBytes, elapsed: start.duration(to: clock.now))
            if wait > .zero { try await clock.sleep(for: wait) }
        }
    }

    private func expect(_ wanted: FileAnswer, _ inbound: inout Inbound) async throws {
        guard let frame = try await inbound.next() else {
            throw FileTransferError.unreachable("\(address): the connection broke")
        }
        switch FileAnswer(frame) {
        case wanted: return
        case .busy: throw FileTransferError.busy
        case .ready, .stored, .refused, nil: throw FileTransferError.refused
        }
    }

    private func connect() async throws -> Connection {
        let certificates = await peerConnections.certificates
        let (limits, metrics) = (peerConnections.limits, peerConnections.metrics)
        let (peerConnections, node, address) = (peerConnections, node, address)
        let loop = peerConnections.loop
        let addresses = try await peerConnections.addressBook.addresses(of: address, on: loop, patience: limits.lookUp)
            .getUnlessCancelled()
        return try await Connecting.connect(to: addresses, on: loop, within: limits.dialing) { channel in
            try channel.pipeline.syncOperations.addHandlers([
                try peerConnections.handshake(certificates.sending, with: node, at: address),
                ByteToMessageHandler(FrameDecoder(limit: 1)),
                PeerAuthenticator(metrics: metrics, isDialling: true) { _, use, _ in use == .file ? nil : .use },
            ])
            try FileStallHandler.watch(channel, limits)
            return try Connection(wrappingChannelSynchronously: channel)
        }.get()
    }
}

/// Receives one file from a peer.
struct FileReceiver: Sendable {
    let inbox: Inbox
    let events: any PeerEvents
    let metrics: PeerMetrics

    private typealias Inbound = NIOAsyncChannelInboundStream<ByteBuffer>.AsyncIterator

    /// On failure, closes the connection and deletes the partial file. The sender retries.
    func receive(_ channel: NIOAsyncChannel<ByteBuffer, ByteBuffer>, from node: NodeID) async {
        do {
            try await channel.executeThenClose { inbound, outbound in
                try await outbound.write(FileAnswer.ready.framed)
                var inbound = inbound.makeAsyncIterator()
                let (header, path): ([UInt8], String)
                do {
                    (header, path) = try await file(&inbound)
                } catch {
                    metrics.refused(error)
                    try? await outbound.write(FileAnswer.refused.framed)
                    throw error
                }
                metrics.filesIn.increment()
                events.receivedFile(header: header, path: path, from: node)
                try await outbound.write(FileAnswer.stored.framed)
            }
        } catch {
            metrics.filesFailed.increment()
        }
    }

    private func file(_ inbound: inout Inbound) async throws -> (header: [UInt8], path: String) {
        guard case .header(let header)? = try await inbound.next().flatMap(FileMessage.init) else { throw unexpected() }
        var file = try await inbox.begin()
        do {
            while let frame = try await inbound.next() {
                switch FileMessage(frame) {
                case .chunk(let bytes):
                    metrics.bytesIn.increment(by: bytes.readableBytes)
                    try await file.append(bytes)
                case .end(let digest):
                    return (Array(header.readableBytesView), try await file.keep(digest: digest))
                case .header, nil: throw unexpected()
                }
            }
            throw ChannelError.eof
        } catch {
            file.discard()
            throw error
        }
    }

    private func unexpected() -> FileTransferError {
        metrics.refused(.unexpected)
        return .refused
    }
}

/// Ends a connection on which a file makes no progress in either direction.
final class FileStallHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    /// Adds it to a connection's pipeline.
    static func watch(_ channel: any Channel, _ limits: PeerLimits) throws {
        try channel.pipeline.syncOperations.addHandlers([
            IdleStateHandler(allTimeout: limits.fileStall), FileStallHandler(),
        ])
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is IdleStateHandler.IdleStateEvent { return context.channel.abort() }
        context.fireUserInboundEventTriggered(event)
    }
}

/// Limits the average rate of a transfer since its start. The caller supplies the time.
struct TransferPacer: Sendable {
    private let bytesPerSecond: Int
    private var bytes = 0

    init(bytesPerSecond: Int) {
        self.bytesPerSecond = bytesPerSecond
    }

    /// Records `count` sent bytes and returns the delay before the next chunk.
    mutating func wait(after count: Int, elapsed: Duration) -> Duration {
        bytes += count
        let due = Duration.nanoseconds(Int64(Double(bytes) / Double(bytesPerSecond) * 1e9))
        return max(.zero, due - elapsed)
    }
}

/// Why a file did not arrive.
package enum FileTransferError: Error, Equatable, CustomStringConvertible {
    /// No connection to the node, or one that broke before its acknowledgement.
    case unreachable(String)
    /// Another file is under way, here or at the receiver: try again later.
    case busy
    /// It cannot be read here.
    case unreadable(String)
    /// The receiver could not store the file, or the digest did not match.
    case refused
    /// The header or the file is larger than the limit.
    case tooLarge
    /// The caller's task was cancelled.
    case cancelled

    package var description: String {
        switch self {
        case .unreachable(let reason): "the node cannot be reached (\(reason))"
        case .busy: "another transfer is in progress"
        case .unreadable(let reason): "the file cannot be read (\(reason))"
        case .refused: "the receiver could not store the file"
        case .tooLarge: "the file or its header is larger than the limit"
        case .cancelled: "cancelled"
        }
    }
}
