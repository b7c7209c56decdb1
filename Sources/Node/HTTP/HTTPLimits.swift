import NIOCore

/// Limits of the HTTP face. Times are fields, so that a test need not wait for them.
package struct HTTPLimits: Sendable {
    /// From a connection's opening, or a request's first byte, until its head is complete; the Interface article says so.
    package var head: TimeAmount = .seconds(10)
    /// From the head until the body is complete; of a stream, the longest pause while the node is ready to read.
    package var body: TimeAmount = .seconds(30)
    /// Between two requests on one connection. Longer than the 60 s that common client pools keep theirs, so that it
    /// is the client who closes and no request meets a closing connection.
    package var keepAlive: TimeAmount = .seconds(75)
    /// How long a peer may leave an answer unread before its connection is closed.
    package var unread: TimeAmount = .seconds(30)
    /// After a last answer: how long what still arrives is read and dropped, so that the answer is not lost to a reset.
    package var linger: TimeAmount = .seconds(2)
    /// How long a peer may leave the end of TLS unanswered. Many clients never answer it, and a node that stops waits
    /// for each of its idle connections; nothing is owed on them any more.
    package static let farewell = TimeAmount.seconds(2)
    /// Open connections: with 16 KiB or so each, 64 MiB. Beyond them the one that has idled longest is closed.
    package var connections = 4096
    /// Of these, what one source may have: a quarter, so that one address leaves room for others. All volunteers of a
    /// university, and everything that a proxy on this machine passes on, may come from one; they need more only while more than
    /// a thousand have a request under way at the same moment.
    var connectionsPerSource: Int { max(1, connections / 4) }
    /// What one client may have: processes that share an identity, with a few connections each.
    var connectionsPerClient: Int { max(1, connections / 16) }
    /// Connections that have lost their place and are not closed yet.
    static let closingConnections = 64
    /// Lease requests that wait for work at this node, for clients of any node; the coordinator's queue has as many places.
    package static let longPolls = 4096
    /// What one source and one client may have of them. Beyond it the longest wait ends with `granted: 0`.
    static let longPollsPerSource = 1024
    static let longPollsPerClient = 64

    /// Bytes of all request bodies that the node holds at a time: 8 of the largest, or some 5,000 reports.
    package var bodyMemory = 64 * 1024 * 1024
    /// What one source may hold of it: two of the largest, or a thousand reports from behind one address.
    package var bodyMemoryPerSource = 16 * 1024 * 1024
    /// Bytes of each body that do not count there. A registration and the report of a usual lease have no more, so that they
    /// find room whatever others send. There are no more such bodies than connections.
    package static let uncountedBody = 16 * 1024
    /// What a stream of rows counts for while it lasts, whatever its length: two batches, the one read and the one
    /// stored.
    package static let streamMemory = 2 * 1024 * 1024

    /// Request line and fields together. A token is at most 150 bytes; 16 KiB leave room for proxies' fields.
    package static let headBytes = 16 * 1024
    package static let headFieldBytes = 8 * 1024
    package static let headFields = 100

    /// A body of a few fields.
    package static let smallBody = 64 * 1024
    /// Results of one lease: 180 rows need 11 KB, and notes may fill the rest.
    package static let resultsBody = 1024 * 1024
    /// 18,000 users of at most 414 bytes (the longest handle and DID), and some white space.
    package static let usersBody = 8 * 1024 * 1024

    /// Rows of `POST /v1/users`, names of `POST /v1/marks` and `/rechecks`; the Interface article says so (Operators).
    package static let usersPerRequest = 18_000
    /// Rows of one report: no bucket is larger in practice, and more would not fit the body.
    package static let rowsPerReport = 18_000
    /// Of a result's note.
    package static let noteBytes = 200
    /// Rows of a stream that are stored together: as many as a JSON body may carry, halved, so that reading the next
    /// and storing the one before need no more memory than one such body.
    package static let importBatch = 9_000
    /// Bytes of an import that are read at a time: a row has two at least, so that with a batch that is not full yet and
    /// ``ImportLimits/recordLines`` that were waiting they make no more rows than a request may carry.
    package static let importPiece = 8192
    /// Rows of an export that are read together: 1000 is what a page of a listing may have.
    package static let exportPage = 1000
    /// Rows shown of those refused.
    package static let invalidRowsShown = 100

    package init() {}
}
