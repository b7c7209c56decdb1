import Foundation
import HashRing
import NIOCore
import NIOPosix

/// The threads of a node. There are few, because handing work to another thread costs more than most steps of a request.
///
/// Their number has a bound on every machine, because each event loop keeps three files open.
struct NodeThreads: Sendable {
    /// The event loops for HTTP. They get half of the cores, up to eight, since all their requests pass one coordinator.
    static let network = MultiThreadedEventLoopGroup(numberOfThreads: min(8, max(1, System.coreCount / 2)))
    /// The event loop that the coordinator shares with the links to other nodes. It serves no HTTP, because a crowd's
    /// requests would hold up the heartbeats (I20).
    static let coordinator = MultiThreadedEventLoopGroup(numberOfThreads: 1).next()

    /// Appliers get half of the cores, but at least two threads, so that one can work while the other waits.
    static let applierCount: Int = min(4, max(2, System.coreCount / 2))

    /// Writes `node.db`.
    let log: any EventLoop
    private let appliers: [any EventLoop]
    private let disks: MultiThreadedEventLoopGroup

    /// Starts the threads that may wait for a disk.
    init() {
        let disks = MultiThreadedEventLoopGroup(numberOfThreads: 1 + Self.applierCount)
        self.disks = disks
        log = disks.next()
        appliers = (0..<Self.applierCount).map { _ in disks.next() }
    }

    static func applierIndex(of shard: ShardID, among threads: Int) -> Int { Int(shard.rawValue) % threads }

    func applier(of shard: ShardID) -> any EventLoop { appliers[Self.applierIndex(of: shard, among: appliers.count)] }

    func stop() async { try? await disks.shutdownGracefully() }
}

/// The threads that SwiftNIO shares within a process. They serve a command's connections, and a node's work on whole files.
package enum SharedThreads {
    /// By default SwiftNIO starts an event loop and a thread for each core. Call this once, before any of them is used.
    /// SwiftNIO's own variables still decide where they are set.
    package static func limit() {
        let environment = ProcessInfo.processInfo.environment
        if environment["NIO_SINGLETON_GROUP_LOOP_COUNT"] == nil {
            NIOSingletons.groupLoopCountSuggestion = min(4, System.coreCount)
        }
        if environment["NIO_SINGLETON_BLOCKING_POOL_THREAD_COUNT"] == nil {
            NIOSingletons.blockingPoolThreadCountSuggestion = min(16, System.coreCount)
        }
    }
}
