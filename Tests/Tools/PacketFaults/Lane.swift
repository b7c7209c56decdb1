import NIOCore

/// One direction of a TCP connection: the queue of data that was read and not yet forwarded. It does no I/O, and the
/// caller supplies the time.
///
/// In a stream, lost and reordered packets appear only as a stall: later data waits for the retransmission.
struct Lane {
    enum Parcel {
        /// The opening of the connection.
        case opening
        case bytes(ByteBuffer)
        case end
    }

    private var waiting: CircularBuffer<(due: NIODeadline, parcel: Parcel)> = []
    private var last = NIODeadline.uptimeNanoseconds(0)
    private var heldBytes = 0
    /// Whether the sender has closed its end. Earlier data may still be queued.
    private(set) var hasEnded = false
    /// The moment for which the proxy has a timer.
    var timer: NIODeadline?

    var hasRoom: Bool { heldBytes < ProxyLimits.heldBytes }
    /// When the next parcel may be forwarded.
    var due: NIODeadline? { waiting.first?.due }

    /// - Parameter seconds: the parcel's delay. It never overtakes earlier parcels.
    mutating func add(_ parcel: Parcel, at now: NIODeadline, taking seconds: Double = 0) {
        last = max(last, now + .nanoseconds(Int64(seconds * 1e9)))
        waiting.append((last, parcel))
        switch parcel {
        case .opening: break
        case .bytes(let bytes): heldBytes += bytes.readableBytes
        case .end: hasEnded = true
        }
    }

    /// Takes the next parcel that is due.
    mutating func next(at now: NIODeadline) -> Parcel? {
        guard let first = waiting.first, first.due <= now else { return nil }
        waiting.removeFirst()
        if case .bytes(let bytes) = first.parcel { heldBytes -= bytes.readableBytes }
        return first.parcel
    }
}
