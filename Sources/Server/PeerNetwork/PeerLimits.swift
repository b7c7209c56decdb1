import NIOCore
import Values

import enum Membership.Limits

/// The limits of the peer network. Timeouts are variables so that tests can shorten them.
package struct PeerLimits: Sendable {
    /// A frame's largest payload: the largest messages are an append of up to a megabyte of entries and an image of the
    /// registry; 8 MiB leaves room and takes a gigabit link less than a tenth of a second.
    package static let frameBytes = 8 << 20
    /// Maximum frames queued for one peer: one second of traffic from a busy node.
    static let queuedFrames = 16_384
    /// Maximum bytes queued for one peer: two of the largest frames.
    static let queuedBytes = 16 << 20
    /// Bytes handed to the connection at once: one write, a few TLS records.
    static let batchBytes = 256 << 10
    /// High-water mark of a link's write buffer. Above it frames stay queued; writing resumes below half of it.
    static let writeBufferBytes = 1 << 20

    /// A datagram's largest payload. Only gossip sends datagrams, so this is its limit.
    package static let datagramBytes: Int = Limits.datagramBytes
    /// Datagrams that wait to be sent, or for a name to be resolved: a round of gossip to every node of a large
    /// cluster.
    package static let queuedDatagrams = 1024
    /// Lifetime of a cached DNS result. It is short because containers change addresses within seconds.
    static let addressLifetime = TimeAmount.seconds(10)
    /// How long datagrams wait for the first look-up of a name. Gossip has given up on them by then.
    static let datagramLookUp: TimeAmount = .seconds(1)
    /// A datagram goes to at most this many addresses of one name. A machine has few.
    static let datagramCopies: Int = 8
    /// Names remembered: more than a cluster has nodes.
    package static let rememberedNames = 1024

    /// Maximum number of unauthenticated connections. Half are reserved for members' addresses, because the restart of
    /// a large cluster needs 128 concurrent handshakes.
    package static let unidentifiedConnections = 512
    /// The listen backlog; a common system limit.
    static let backlog: Int32 = 256
    /// Bind attempts with port 0. The port that the system picks for TCP may be in use for UDP.
    static let portAttempts = 16

    /// Maximum size of a join request.
    static let joinRequestBytes = 64 << 10
    /// Length of a host name. DNS and gossip have the same limit.
    package static let hostBytes = 1...253
    /// Names and addresses in a certificate, besides the loopback's: a machine has few.
    package static let certificateHosts = 8
    /// Maximum concurrent join requests. Each may need a registry commit.
    static let joinsAtOnce = 8
    /// Concurrent join requests per source. Several nodes may start on one machine.
    static let joinsAtOncePerSource = 4
    /// Join connections per source and minute. It allows a whole cluster on one machine and bounds the handshake cost.
    static let joinsPerMinute = 60
    /// Sources of join links that are remembered.
    static let joinSources = 1024

    /// Maximum size of a file's header.
    static let fileHeaderBytes = 64 << 10
    /// Bytes of a file in one frame.
    static let fileChunkBytes = 256 << 10
    /// The largest file: a thousand times the shard of a usual cluster.
    static let fileBytes: Int64 = 1 << 40
    /// Concurrent file transfers in each direction. It is low to leave disk bandwidth for clients.
    static let filesAtOnce = 1
    /// Rate limit of a file transfer: half of a gigabit link, which leaves the rest for normal traffic.
    static let fileBytesPerSecond = 64 << 20

    /// Keep-alive interval.
    package var ping = TimeAmount.milliseconds(500)
    /// Idle timeout of a link: four keep-alives. Calls to a paused node fail after this time. Its groups have elected
    /// new leaders by then.
    package var silence = TimeAmount.seconds(2)
    /// Timeout for the look-up of a name that has no known address: two tries at each of three silent name servers.
    package var lookUp: TimeAmount = .seconds(30)
    /// Timeout from the end of the look-up to the peer's welcome frame.
    package var dialing = TimeAmount.seconds(3)
    /// How long a peer may turn connections away before that is logged. A node that joins needs about a second.
    package var starting: TimeAmount = .seconds(5)
    /// Timeout for an incoming connection to authenticate, or to send its join request.
    package var introduction = TimeAmount.seconds(10)
    /// Timeout for the answer to a join request; long enough for several elections.
    package var joinAnswer = TimeAmount.seconds(30)
    /// Timeout for a file transfer without progress. The final sync of a large file can take this long.
    var fileStall = TimeAmount.seconds(60)

    /// Slots for unauthenticated connections; reduced if the open file limit is low.
    package var unidentified = unidentifiedConnections

    package init() {}
}
