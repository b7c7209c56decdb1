import NIOCore

/// Limits of the HTTP server. Timeouts are variables so that tests can shorten them.
package struct HTTPLimits: Sendable {
    /// Timeout for a request head, from the connection's start or the request's first byte (see the Reference page).
    package var head: TimeAmount = .seconds(10)
    /// Timeout for a body, from the end of the head. For a stream, the longest pause while the node is ready to read.
    package var body: TimeAmount = .seconds(30)
    /// Idle timeout between requests. It exceeds the 60 s of common client pools, so that the client closes first and
    /// no request is sent on a closing connection.
    package var keepAlive: TimeAmount = .seconds(75)
    /// How long a peer may take no byte of an answer before its connection is closed.
    package var unread: TimeAmount = .seconds(30)
    /// How long input is read and discarded after the last response, so that a TCP reset does not destroy the response.
    package var linger: TimeAmount = .seconds(2)
    /// Timeout for the peer's TLS `close_notify`. It is short because many clients never send one, and a stopping node
    /// waits for every idle connection.
    static let tlsShutdownTimeout = TimeAmount.seconds(2)
    /// Maximum number of connections: 232 MiB at about 58 KiB each. Beyond it, the longest idle connection is closed.
    package var connections = 4096
    /// Connections per source: a quarter, so that one address leaves room for others. A university or a local proxy may
    /// be a single source; it needs more only with over a thousand simultaneous requests.
    package var connectionsPerSource: Int { max(1, connections / 4) }
    /// Connections per client; enough for many processes that share an identity.
    package var connectionsPerClient: Int { max(1, connections / 16) }
    /// Extra allowance for connections that were evicted but are not closed yet.
    package static let closingConnections = 64
    /// Long polls per source and per client. Beyond the quota, the oldest poll ends with `granted: 0`.
    package static let longPollsPerSource = 1024
    package static let longPollsPerClient = 64

    /// Bytes of all request bodies that the node holds at a time: 8 of the largest, or some 5,000 reports.
    package var bodyMemory = 64 * 1024 * 1024
    /// The quota per source: two of the largest, or a thousand reports from behind one address.
    package var bodyMemoryPerSource = 16 * 1024 * 1024
    /// Bytes of each body that are exempt from these budgets. Registrations and typical reports fit, so other traffic
    /// cannot block them. The connection limit bounds their total.
    package static let uncountedBody = 16 * 1024
    /// Bytes of a body at which a connection stops reading until the responder has taken them.
    static let unreadBody = 64 * 1024
    /// Connections that wait in the kernel to be accepted.
    static let backlog: Int32 = 256
    /// The most bytes of one read from a socket. A connection keeps several buffers of this size for as long as it is open.
    static let readBytes: Int = 8 * 1024
    /// The budget charged for a row stream of any length: one batch being read and one being stored.
    package static let streamMemory = 2 * 1024 * 1024

    /// Request line and fields together. A token is at most 150 bytes; 16 KiB leave room for proxies' fields.
    package static let headBytes = 16 * 1024
    static let headFieldBytes = 8 * 1024
    static let headFields = 100

    /// Maximum size of a body with a few fields.
    package static let smallBody = 64 * 1024
    /// The largest body that is parsed on an event loop. A usual report fits.
    package static let eventLoopBody = 32 << 10
    /// Results of one lease: 180 rows need 11 KB, and notes may fill the rest.
    package static let resultsBody = 1024 * 1024
    /// 18,000 users of at most 414 bytes (the longest handle and DID), and some white space.
    package static let usersBody = 8 * 1024 * 1024

    /// Rows of one report: no bucket is larger in practice, and more would not fit the body.
    package static let rowsPerReport = 18_000
    /// Maximum size of a text field that declares no rule, in characters.
    package static let textWithoutRule = 200
    /// Rows per stored batch of a stream. It is half the limit of a JSON body, so that reading one batch while storing
    /// another needs no more memory than such a body.
    package static let importBatch = 9_000
    /// Nodes that a GraphML export remembers as declared: 32 MiB for names of X.
    package static let exportedNodes = 1_500_000
    /// Maximum number of invalid rows listed in a response.
    package static let invalidRowsShown = 100

    package init() {}
}
