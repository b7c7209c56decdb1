import Foundation
import NIOCore
import Synchronization
import Values

/// The addresses of host names, for connections and datagrams.
///
/// A look-up can block for many seconds, so each has a thread of its own, and a name has one at a time. If it fails or
/// is slow, the name's last known addresses are used. That is safe, because a node is recognised by its key.
package final class AddressBook: Sendable {
    /// Finds at least one address of a name. It may block.
    package typealias LookUp = @Sendable (HostPort) -> Result<[SocketAddress], DialFailure>

    private struct Name {
        /// The last known addresses, in the order in which they are tried.
        var addresses: [SocketAddress] = []
        /// When the latest look-up ended, and why it found nothing.
        var ended: NIODeadline?
        var failure: DialFailure?
        /// When the running look-up began, and who waits for it.
        var began: NIODeadline?
        var waiting: [EventLoopPromise<Void>] = []
    }

    /// A connection uses the result of a look-up for this long without a new one.
    private static let reuse: TimeAmount = .seconds(1)
    /// How long a connection waits for a look-up if it has addresses to fall back on.
    private static let grace: TimeAmount = .milliseconds(250)

    private let names: Mutex<[HostPort: Name]> = Mutex([:])
    private let observer: Mutex<(@Sendable (AddressBook) -> Void)?> = Mutex(nil)
    private let lookUp: LookUp
    private let now: @Sendable () -> NIODeadline

    package init(
        now: @escaping @Sendable () -> NIODeadline = { .now() },
        lookUp: @escaping LookUp = { AddressBook.askSystem(for: $0) }
    ) {
        self.now = now
        self.lookUp = lookUp
    }

    /// The addresses at which to dial a host. The future fails with a ``DialFailure``.
    ///
    /// - Parameter patience: the longest wait for a name without known addresses, counted from the start of its
    ///   look-up. The look-up goes on, so a later call can use its result.
    package func addresses(of host: HostPort, on loop: any EventLoop, patience: TimeAmount)
        -> EventLoopFuture<[SocketAddress]>
    {
        if let address = host.numeric { return loop.makeSucceededFuture([address]) }
        let done = loop.makePromise(of: Void.self)
        let wait: TimeAmount = names.withLock { names in
            refresh(host, ifOlderThan: Self.reuse, in: &names)
            guard let name = names[host], let began = name.began else { return .zero }
            let wait = began + (name.addresses.isEmpty ? patience : Self.grace) - now()
            if wait > .zero { names[host]?.waiting.append(done) }
            return wait
        }
        let timeout = loop.scheduleTask(in: wait) { done.succeed() }
        return done.futureResult.flatMapThrowing {
            timeout.cancel()
            let name = self.names.withLock { $0[host] } ?? Name()
            guard !name.addresses.isEmpty else { throw name.failure ?? DialFailure.slowLookUp }
            return name.addresses
        }
    }

    /// The last known addresses of a host, without waiting. Old ones are refreshed in the background.
    func knownAddresses(of host: HostPort) -> [SocketAddress] {
        if let address = host.numeric { return [address] }
        return names.withLock { names in
            refresh(host, ifOlderThan: PeerLimits.addressLifetime, in: &names)
            return names[host]?.addresses ?? []
        }
    }

    /// Whether a recent look-up has confirmed the host's addresses. If not, they may belong to another host by now.
    func isCurrent(_ host: HostPort) -> Bool {
        if host.numeric != nil { return true }
        guard let name = names.withLock({ $0[host] }), let ended = name.ended else { return false }
        return name.failure == nil && now() < ended + PeerLimits.addressLifetime
    }

    /// Lets the host's other addresses be tried first. This one accepts connections, but they have failed afterwards.
    package func tryLast(_ address: SocketAddress?, of host: HostPort) {
        names.withLock { names in
            guard let addresses = names[host]?.addresses else { return }
            names[host]?.addresses = addresses.filter { $0 != address } + addresses.filter { $0 == address }
        }
    }

    /// Yields each host as soon as it has addresses, and at last those that have none. So a caller that asks one host
    /// after another is not held up by a name that hangs. In its next rounds, such a name is left out if others are known.
    package func inOrderOfLookUp(_ hosts: [HostPort], on loop: any EventLoop) -> AsyncStream<HostPort> {
        let (stream, continuation) = AsyncStream.makeStream(of: HostPort.self)
        let hanging: [HostPort] = names.withLock { names in
            hosts.filter { names[$0]?.began != nil || names[$0]?.failure == .noNameServer }
        }
        let unknown: [EventLoopFuture<[HostPort]>] = hosts.map { host in
            let patience = hanging.contains(host) ? Self.grace : PeerLimits().lookUp
            return addresses(of: host, on: loop, patience: patience).map { _ -> [HostPort] in
                continuation.yield(host)
                return []
            }.recover { _ in [host] }
        }
        EventLoopFuture.whenAllSucceed(unknown, on: loop).whenSuccess { lists in
            let unknown = Array(lists.joined())
            for host in unknown where unknown.count == hosts.count || !hanging.contains(host) {
                continuation.yield(host)
            }
            continuation.finish()
        }
        return stream
    }

    // MARK: Looking up

    private func refresh(_ host: HostPort, ifOlderThan age: TimeAmount, in names: inout [HostPort: Name]) {
        guard names[host]?.began == nil else { return }
        if let ended = names[host]?.ended, now() < ended + age { return }
        if names[host] == nil, names.count >= PeerLimits.rememberedNames {
            let idle = names.filter { $0.value.began == nil }
            guard let oldest = idle.min(by: { $0.value.ended ?? .distantPast < $1.value.ended ?? .distantPast }) else {
                return
            }
            names[oldest.key] = nil
        }
        names[host, default: Name()].began = now()
        Thread.detachNewThread { self.finish(host, with: self.lookUp(host)) }
    }

    private func finish(_ host: HostPort, with result: Result<[SocketAddress], DialFailure>) {
        let (before, after): (Name, Name) = names.withLock { names in
            let before = names[host] ?? Name()
            var after = Name(addresses: before.addresses, ended: now())
            switch result {
            case .success(let found) where Set(found) != Set(before.addresses): after.addresses = found
            case .success: break
            case .failure(let failure): after.failure = failure
            }
            names[host] = after
            return (before, after)
        }
        if after.addresses != before.addresses { observer.withLock { $0 }?(self) }
        for promise in before.waiting { promise.succeed() }
    }

    /// Asks the system's resolver, and keeps its order of preference.
    package static func askSystem(for host: HostPort) -> Result<[SocketAddress], DialFailure> {
        var hints = addrinfo()
        hints.ai_socktype = CInt(SOCK_STREAM.rawValue)
        var list: UnsafeMutablePointer<addrinfo>?
        let status = getaddrinfo(host.host, String(host.port), &hints, &list)
        guard status == 0, let first = list else { return .failure(status == EAI_AGAIN ? .noNameServer : .unknownName) }
        defer { freeaddrinfo(first) }
        var found: [SocketAddress] = []
        for entry in sequence(first: first, next: { $0.pointee.ai_next }) {
            guard let raw = UnsafeRawPointer(entry.pointee.ai_addr) else { continue }
            let address =
                entry.pointee.ai_family == AF_INET6
                ? SocketAddress(raw.load(as: sockaddr_in6.self)) : SocketAddress(raw.load(as: sockaddr_in.self))
            if !found.contains(address) { found.append(address) }
        }
        return found.isEmpty ? .failure(.unknownName) : .success(found)
    }

    // MARK: Across a restart

    /// The last known addresses, by `HOST:PORT`.
    package var contents: [String: [String]] {
        let known = names.withLock { $0 }.filter { !$0.value.addresses.isEmpty }
        return Dictionary(known.map { ("\($0.key)", $0.value.addresses.compactMap(\.ipAddress)) }) { first, _ in first }
    }

    /// Takes the ``contents`` of an earlier process, for names that have no addresses yet.
    package func restore(_ contents: [String: [String]]) {
        names.withLock { names in
            for (text, addresses) in contents.prefix(PeerLimits.rememberedNames) {
                guard let host = HostPort(text), names[host]?.addresses.isEmpty ?? true else { continue }
                names[host, default: Name()].addresses = addresses.compactMap {
                    HostPort(host: $0, port: host.port).numeric
                }
            }
        }
    }

    /// Calls `changed` whenever a look-up changes the ``contents``.
    package func observe(_ changed: @escaping @Sendable (AddressBook) -> Void) { observer.withLock { $0 = changed } }
}

extension HostPort {
    /// The address, if the host is not a name.
    fileprivate var numeric: SocketAddress? { try? SocketAddress(ipAddress: host, port: port) }
}
