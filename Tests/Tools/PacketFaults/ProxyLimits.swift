import NIOCore

/// The limits of the proxy, each with its reason.
enum ProxyLimits {
    /// The bytes that one direction buffers before it stops reading: about the size of a kernel's send buffer.
    static let heldBytes = 256 << 10
    /// TCP's retransmission timeout: the minimum in Linux, which applies to a nearby peer.
    static let retransmission = 0.2
    /// The same for the first packet of a connection, before the round-trip time is known (RFC 6298, section 2.1).
    static let firstRetransmission = 1.0
    /// The maximum size of a datagram.
    static let datagramBytes = 65_535
    /// The maximum number of delayed datagrams of all nodes. Gossip sends dozens per second, so fewer than a hundred
    /// are in flight.
    static let waitingDatagrams = 10_000
    /// The loopback accepts at once or not at all.
    static let dialing = TimeAmount.seconds(1)
    static let backlog: Int32 = 128
}
