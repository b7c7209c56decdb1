import Glibc
import HTTPServer
import Logging
import NIOCore
import PeerNetwork

/// The process's open file limit, and how a node divides it.
package struct ProcessLimits: Sendable {
    /// Files and sockets that may be open at once.
    let openFiles: Int

    /// More descriptors than a node needs for all its connections and 1024 shards.
    private static let usefulFiles = 65_536
    /// Descriptors reserved for logs, certificates, event loops, snapshots and links to a few dozen members.
    private static let ownFiles = 96
    /// A shard's database, its write-ahead log, its index and its checksums, and two more while it is copied.
    private static let filesPerShard = 6
    /// The minimum number of connections for a usable node.
    private static let fewestConnections = 16

    init(openFiles: Int) { self.openFiles = openFiles }

    /// Raises the soft open file limit up to the hard limit or ``usefulFiles``. Disables core dumps, which would
    /// contain the cluster's keys.
    static func prepare() -> ProcessLimits {
        forbidCoreDumps()
        var limit = limit(of: RLIMIT_NOFILE)
        let wanted = min(limit.rlim_max, rlim_t(usefulFiles))
        if limit.rlim_cur < wanted {
            limit.rlim_cur = wanted
            set(RLIMIT_NOFILE, limit)
            limit = self.limit(of: RLIMIT_NOFILE)
        }
        return ProcessLimits(openFiles: Int(clamping: limit.rlim_cur))
    }

    /// The limits for HTTP connections and unauthenticated peer connections. The node's own files are reserved first,
    /// because failing to open a shard is worse than delaying a connection.
    func connections(shards: Int) -> (http: Int, peers: Int) {
        let free = max(openFiles - Self.ownFiles - shards * Self.filesPerShard, 2 * Self.fewestConnections)
        let peers = min(free / 4, PeerLimits.unidentifiedConnections)
        let http = min(free - peers - min(HTTPLimits.closingConnections, free / 8), HTTPLimits().connections)
        return (http, peers)
    }

    /// Warns if the open file limit reduces the connection limit.
    func report(shards: Int, to logger: Logger) {
        let http = connections(shards: shards).http
        guard http < HTTPLimits().connections else { return }
        let wanted =
            HTTPLimits().connections + HTTPLimits.closingConnections + PeerLimits.unidentifiedConnections
            + Self.ownFiles + shards * Self.filesPerShard
        logger.warning(
            "the limit of open files reduces the connection limit: raise it (ulimit -n, LimitNOFILE)",
            metadata: ["openFiles": "\(openFiles)", "connections": "\(http)", "wanted": "\(wanted)"])
    }

    private static func forbidCoreDumps() {
        set(RLIMIT_CORE, rlimit(rlim_cur: 0, rlim_max: 0))
        // The limit does not apply to dumps piped to a program, so also exclude all memory from them.
        if let filter = fopen("/proc/self/coredump_filter", "w") {
            fputs("0", filter)
            fclose(filter)
        }
    }

    private static func limit(of resource: __rlimit_resource) -> rlimit {
        var limit = rlimit()
        getrlimit(__rlimit_resource_t(resource.rawValue), &limit)
        return limit
    }

    private static func set(_ resource: __rlimit_resource, _ limit: rlimit) {
        var limit = limit
        setrlimit(__rlimit_resource_t(resource.rawValue), &limit)
    }
}
