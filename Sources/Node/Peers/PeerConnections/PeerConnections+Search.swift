import NIOCore
import NIOPosix
import NIOSSL

/// The state of the search for unreachable peers. Each round probes a list of additional addresses.
struct Search {
    /// The delay between rounds, which doubles up to the maximum. Early rounds are fast for a quick recovery; later
    /// ones are rare, because the member may be gone for good.
    static let pauses = (first: TimeAmount.milliseconds(250), longest: TimeAmount.seconds(5))

    var addresses: [HostPort] = []
    var pause = pauses.first
    var next: Scheduled<Void>?

    mutating func end() {
        next?.cancel()
        self = Search()
    }
}

extension PeerConnections {
    /// Starts probing these addresses for unreachable peers.
    func look(at addresses: [HostPort]) {
        search.end()
        guard !isStopped, !addresses.isEmpty else { return }
        search.addresses = addresses
        probeAddresses()
    }

    private func probeAddresses() {
        guard !isStopped, !search.addresses.isEmpty else { return }
        var reached: Set<HostPort> = []
        for peer in peers.values { if case .up = peer.phase { reached.insert(peer.address) } }
        if reached.count < peers.count {
            for address in search.addresses where !reached.contains(address) { ask(address) }
        }
        search.next = loop.scheduleTask(in: search.pause) { self.assumeIsolated { $0.probeAddresses() } }
        search.pause = min(search.pause * 2, Search.pauses.longest)
    }

    /// Reads the certificate at an address, then aborts the handshake so that the other side sets up no link.
    private func ask(_ address: HostPort) {
        let (context, limits) = (certificates.linking, limits)
        ClientBootstrap(group: loop)
            .connectTimeout(limits.dialing)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let end = channel.eventLoop.scheduleTask(in: limits.dialing) { channel.abort() }
                    channel.closeFuture.whenComplete { _ in end.cancel() }
                    let handler = try NIOSSLClientHandler(
                        context: context, serverHostname: nil,
                        customVerificationCallback: { chain, promise in
                            if let shown = PresentedIdentity(chain.first) {
                                self.assumeIsolated { $0.recognise(shown, at: address) }
                            }
                            promise.succeed(.failed)
                        })
                    try channel.pipeline.syncOperations.addHandler(handler)
                }
            }
            .connect(host: address.host, port: address.port)
            .whenComplete { _ in }
    }

    /// Reports the address if the certificate has another member's key.
    func recognise(_ shown: PresentedIdentity, at address: HostPort) {
        guard let events, shown.peer.cluster == identity.cluster, shown.peer.node != identity.node,
            events.admits(shown.peer.node, key: shown.key)
        else { return }
        events.found(shown.peer.node, at: address)
    }
}
