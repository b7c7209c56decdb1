import Checks
import NIOCore

/// Limits the unauthenticated connections of the peer port.
///
/// Any host can open one, so members' addresses have reserved slots. Beyond a quota the oldest connection is evicted. A
/// silent connection never evicts one that has started its handshake. So a member can connect even during a flood of
/// silent connections from its own address.
struct UnidentifiedConnections {
    private struct Connection {
        var channel: any Channel
        var source: Source
        var isMember: Bool
        /// The authentication timeout.
        var end: Scheduled<Void>
    }

    /// Connections of one kind share a pool of slots.
    private struct Kind: Hashable {
        var isMember: Bool
        var hasStartedHandshake: Bool
    }

    private var connections: [ObjectIdentifier: Connection] = [:]
    private var places: [Kind: SlotPool<ObjectIdentifier, Source>] = [:]

    /// - Parameter limit: connections in all; each kind has a quarter.
    init(limit: Int) {
        let quarter = limit / 4
        for hasStartedHandshake in [false, true] {
            places[Kind(isMember: true, hasStartedHandshake: hasStartedHandshake)] = SlotPool(
                limit: quarter, share: quarter)
            places[Kind(isMember: false, hasStartedHandshake: hasStartedHandshake)] = SlotPool(
                limit: quarter, share: quarter / 4)
        }
    }

    var channels: [any Channel] { connections.values.map(\.channel) }

    /// - Returns: the evicted connection, which the caller must close.
    mutating func add(_ channel: any Channel, from source: Source, isMember: Bool, end: Scheduled<Void>) -> (
        any Channel
    )? {
        connections[ObjectIdentifier(channel)] = Connection(
            channel: channel, source: source, isMember: isMember, end: end)
        return place(channel, hasStartedHandshake: false)
    }

    /// Records that the connection has started its handshake.
    ///
    /// - Returns: the evicted connection, which the caller must close.
    mutating func hasStartedHandshake(_ channel: any Channel) -> (any Channel)? {
        place(channel, hasStartedHandshake: true)
    }

    private mutating func place(_ channel: any Channel, hasStartedHandshake: Bool) -> (any Channel)? {
        let id = ObjectIdentifier(channel)
        guard let connection = connections[id] else { return nil }
        places[Kind(isMember: connection.isMember, hasStartedHandshake: false)]?.leave(id)
        let entry = places[Kind(isMember: connection.isMember, hasStartedHandshake: hasStartedHandshake)]?.enter(
            id, of: connection.source)
        guard case .instead(of: let oldest) = entry, let loser = connections[oldest]?.channel else { return nil }
        _ = remove(loser)
        return loser
    }

    /// Removes a connection that has authenticated or closed.
    ///
    /// - Returns: whether it was still tracked.
    mutating func remove(_ channel: any Channel) -> Bool {
        let id = ObjectIdentifier(channel)
        guard let connection = connections.removeValue(forKey: id) else { return false }
        connection.end.cancel()
        for hasStartedHandshake in [false, true] {
            places[Kind(isMember: connection.isMember, hasStartedHandshake: hasStartedHandshake)]?.leave(id)
        }
        return true
    }
}
