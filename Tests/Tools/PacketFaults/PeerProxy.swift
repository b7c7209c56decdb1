import NIOCore
import NIOPosix

/// A proxy for the UDP and TCP traffic between nodes, for machines on which the kernel cannot be made to drop packets.
///
/// Each node listens at a private address and advertises another, at which the proxy listens. The proxy forwards from
/// the sender's advertised address, so that answers pass through it too. A cut acts like dropped packets: datagrams are
/// lost, connections stall, and neither side gets an error.
///
/// It uses one event loop, so all events have a single order.
package actor PeerProxy {
    nonisolated let loop: any EventLoop
    nonisolated let executor: any SerialExecutor
    /// Decides the delay and loss of packets on diverted paths.
    package nonisolated let fates = PacketFates()
    /// Maps connections to nodes. Every process of a node must be registered with it.
    package nonisolated let owners = SocketOwners()

    struct Site {
        /// Where the node really listens, and from where its datagrams come.
        let real: SocketAddress
        let listener: any Channel
        let datagrams: any Channel
    }

    var sites: [Int: Site] = [:]
    /// The node for each source address.
    var senders: [SocketAddress: Int] = [:]
    var cuts: Set<Path> = []
    var diverted: Set<Path> = []
    /// The arrival time of the last datagram that must not be overtaken.
    var lastArrivals: [Path: NIODeadline] = [:]
    var waitingDatagrams = 0
    var relays: [Int: Relay] = [:]
    var accepted = 0

    package nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }

    package init(loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()) {
        self.loop = loop
        executor = loop.executor
    }

    /// Listens on behalf of a node.
    ///
    /// - Parameters:
    ///   - advertised: the address that its peers use, for TCP and UDP.
    ///   - real: where it listens.
    package func admit(_ number: Int, advertised: SocketAddress, real: SocketAddress) async throws {
        let listener = try await listen(for: number, at: advertised)
        do {
            let datagrams = try await bindDatagrams(for: number, at: advertised)
            sites[number] = Site(real: real, listener: listener, datagrams: datagrams)
            senders[real] = number
        } catch {
            try? await listener.close()
            throw error
        }
    }

    /// From now on nothing that `sender` sends reaches `receiver`.
    package func cut(from sender: Int, to receiver: Int) { cuts.insert(Path(sender: sender, receiver: receiver)) }

    /// Repairs the cut. Stalled connections resume.
    package func repair(from sender: Int, to receiver: Int) {
        cuts.remove(Path(sender: sender, receiver: receiver))
        for id in relays.keys { pump(id) }
    }

    /// From now on ``fates`` applies to the packets from `sender` to `receiver`.
    package func divert(from sender: Int, to receiver: Int) {
        diverted.insert(Path(sender: sender, receiver: receiver))
    }

    package func straighten(from sender: Int, to receiver: Int) {
        diverted.remove(Path(sender: sender, receiver: receiver))
    }

    package func close() async {
        for site in sites.values {
            try? await site.listener.close()
            try? await site.datagrams.close()
        }
        for relay in relays.values {
            try? await relay.near.close()
            try? await relay.channel(.far)?.close()
        }
        sites = [:]
        senders = [:]
    }
}
