import NIOCore
import NIOPosix
import Synchronization

/// Chooses the threads for the connections to a node, so that a name whose look-up hangs delays no other.
///
/// SwiftNIO looks up one name at a time for each event loop, and the HTTP client takes no other resolver. So each name
/// has an event loop of its own. It lasts as long as the process, because a look-up cannot be cancelled, and needs its loop
/// when it ends.
enum EventLoops {
    private static let byName: Mutex<[String: MultiThreadedEventLoopGroup]> = Mutex([:])

    /// Not the HTTP client's default: on Apple's systems that is Network.framework, which lacks the TLS options used here.
    static var shared: any EventLoopGroup { MultiThreadedEventLoopGroup.singleton }

    /// One loop for all connections to the node. With several, the HTTP client would keep a connection open on each.
    ///
    /// A process that uses more names than one client can have shares the loops for the rest.
    static func group(for node: NodeAddress, by proxy: ProxyServer?) -> any EventLoopGroup {
        // A proxy looks up the node's name itself.
        guard proxy == nil, !node.isSocket, let name = node.hostName else { return shared.next() }
        let own: MultiThreadedEventLoopGroup? = byName.withLock { groups in
            if groups[name] == nil, groups.count < Limits.nodes {
                groups[name] = MultiThreadedEventLoopGroup(numberOfThreads: 1)
            }
            return groups[name]
        }
        return own ?? shared.next()
    }
}
