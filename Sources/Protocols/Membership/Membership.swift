/// One member of a SWIM cluster with the Lifeguard extensions, as a state machine without I/O or a clock.
///
/// Pass each input with its time, perform the effects in order, and call ``tick(now:)`` by ``nextDeadline``:
///
/// ```swift
/// var membership = Membership(own: record, seed: 7, now: clock())
/// run(try membership.join(through: seeds, now: clock()))
/// // for each datagram:
/// run(membership.receive(datagram, from: address, now: clock()))
/// ```
///
/// Times are monotonic durations since any origin. The same inputs always give the same outputs. A full state
/// costs O(n); other inputs cost amortised O(1).
package struct Membership: Sendable {
    /// Work for the caller.
    package enum Effect: Hashable, Sendable {
        /// Seal and send this datagram. It may be lost.
        case send(Datagram, to: PeerAddress)
        /// Send this message over the peer link, and open the link if needed. A failure need not be reported.
        case pushPull(PushPull, to: PeerAddress)
        /// The view changed.
        case event(Event)
    }

    /// A change in this member's view.
    package enum Event: Hashable, Sendable {
        /// A member is new, or came back after it died or left.
        case alive(MemberRecord)
        /// A live member changed its address or application data.
        case updated(MemberRecord)
        /// A member may be dead. Do not act on this yet.
        case suspected(MemberID)
        /// A suspicion was wrong.
        case refuted(MemberID)
        /// A member was declared dead.
        case dead(MemberID)
        /// A member announced that it leaves.
        case left(MemberID)
        /// A member was removed from the view: it was expelled, or `Parameters.deadRetention` passed.
        case forgotten(MemberID)
        /// A member has a newer registry version than any seen before.
        case registryVersion(UInt64, at: MemberID)
        /// A different record with this member's id was received. This is normal once after a restart. If it repeats, a
        /// second process uses the same id.
        case contested(MemberRecord)
        /// This member has joined.
        case joined
        /// This member has announced its departure. The process may end.
        case departed
    }

    let parameters: Parameters
    var random: RandomSource
    var roster: Roster
    var rumors = RumorQueue()
    var phase: Phase = .active
    var health = LocalHealth()
    var seeds: [PeerAddress] = []
    var expelled = ExpelledIDs()

    var lastSequence: UInt32 = 0
    var probes: [Probe] = []
    var relayed: [RelayedPing] = []
    var suspects = Suspects()

    var timers: Timers
    /// The newest registry version seen, including this member's.
    var newestRegistryVersion: UInt64
    /// The latest time passed in.
    var clock: Duration
    /// Whether the sender of the current input has wrong information about this member.
    var senderNeedsOwnRecord = false
    var effects: [Effect] = []
    var tally = Tally()

    /// The time at which ``tick(now:)`` is next due. Any input may change it.
    package private(set) var nextDeadline: Duration

    /// Creates a member. The first member of a cluster does not need to join.
    ///
    /// - Parameters:
    ///   - own: its record. An incarnation kept from an earlier run saves a refutation.
    ///   - known: members from an earlier run, up to the limit of the view. They are alive until a probe fails.
    ///   - seed: the seed of its random choices. It must differ between members.
    package init(
        own: MemberRecord, known: [MemberRecord] = [], registryVersion: UInt64 = 0, parameters: Parameters = .lan,
        seed: UInt64, now: Duration
    ) {
        let periods = [
            parameters.protocolPeriod, parameters.gossipInterval, parameters.pushPullInterval,
            parameters.reconnectInterval, parameters.joinRetry,
        ]
        precondition(periods.allSatisfy { $0 > .zero }, "intervals must be positive")
        self.parameters = parameters
        random = RandomSource(seed: seed)
        roster = Roster(own: own, registryVersion: registryVersion)
        for record in known where roster.slot(of: record.id) == nil { _ = roster.insert(record, using: &random) }
        newestRegistryVersion = registryVersion
        clock = now
        timers = Timers(from: now, parameters: parameters, random: &random)
        nextDeadline = now
        nextDeadline = earliestDeadline
    }

    /// Runs the timers that are due, if any.
    package mutating func tick(now: Duration) -> [Effect] {
        begin(now)
        return finish()
    }

    /// Handles a datagram. Replies go to `address`.
    package mutating func receive(_ datagram: Datagram, from address: PeerAddress, now: Duration) -> [Effect] {
        begin(now)
        let expected = datagram.source != own.id && !expelled.contains(datagram.source)
        if phase.isPresent && expected { handleDatagram(datagram, from: address) }
        return finish()
    }

    /// Handles a push/pull message from a peer link.
    package mutating func receive(_ message: PushPull, now: Duration) -> [Effect] {
        begin(now)
        let expected = message.sender.id != own.id && !expelled.contains(message.sender.id)
        if phase.isPresent && expected { handlePushPull(message) }
        return finish()
    }

    /// Starts every input: advances the clock and detects a local pause.
    mutating func begin(_ now: Duration) {
        clock = max(clock, now)
        let lateness = clock - nextDeadline
        if lateness > parameters.stallTolerance { handleLocalPause(lateness) }
    }

    /// Ends every input. Timers run last, so that an answer that has just arrived counts even if it is late.
    mutating func finish() -> [Effect] {
        senderNeedsOwnRecord = false
        runTimers()
        nextDeadline = earliestDeadline
        defer { effects = [] }
        return effects
    }
}

// MARK: - Dispatch

extension Membership {
    /// Handles a datagram: first its rumors, then its message.
    private mutating func handleDatagram(_ datagram: Datagram, from address: PeerAddress) {
        recordRegistryVersion(datagram.registryVersion, of: datagram.source)
        for rumor in datagram.rumors { apply(rumor, from: datagram.source) }
        switch datagram.message {
        case .ping(let sequence, let target, let digest):
            guard target == own.id else { return }
            answer(.ack(sequence, member: own.id, digest: roster.digest), to: datagram.source, at: address)
            compare(digest, with: datagram.source)
        case .pingRequest(let sequence, let target, let targetAddress):
            relay(sequence, for: address, target: target, address: targetAddress)
        case .ack(let sequence, let member, let digest):
            handleAck(sequence, member: member)
            forwardAck(sequence, member: member)
            compare(digest, with: datagram.source)
        case .nack(let sequence): handleNack(sequence)
        case .gossip: break
        }
        let isAnswered = if case .ping = datagram.message { true } else { false }
        if senderNeedsOwnRecord && !isAnswered { answer(.gossip, to: datagram.source, at: address) }
    }

    mutating func recordRegistryVersion(_ version: UInt64, of source: MemberID) {
        if let slot = roster.slot(of: source) { roster.recordRegistryVersion(slot, version) }
        guard version > newestRegistryVersion else { return }
        newestRegistryVersion = version
        effects.append(.event(.registryVersion(version, at: source)))
    }
}

// MARK: - Timers

/// The deadlines of recurring work. Probes and suspicions keep their own.
struct Timers {
    var probe: Duration
    /// The earliest time for the next gossip round. After a quiet interval, a new rumor is sent at once.
    var gossip: Duration
    var pushPull: Duration
    var reconnect: Duration
    /// The earliest time for the next early comparison.
    var earlyPushPull: Duration
    /// The earliest time to refute another record with this member's id.
    var idConflict: Duration

    /// Uses random offsets, so that members started together do not send at the same time.
    init(from now: Duration, parameters: Parameters, random: inout RandomSource) {
        probe = now + random.duration(below: parameters.protocolPeriod)
        gossip = now
        pushPull = now + random.duration(below: parameters.pushPullInterval)
        reconnect = now + random.duration(below: parameters.reconnectInterval)
        earlyPushPull = now + parameters.pushPullFloor
        idConflict = now
    }
}

extension Membership {
    /// Runs all work that is due, in a fixed order.
    private mutating func runTimers() {
        guard phase.isPresent else { return }
        runProbes()
        runRelayedPings()
        runSuspicions()
        if clock >= timers.probe { probeNext() }
        runJoining()
        if clock >= timers.pushPull { startPushPull() }
        if clock >= timers.reconnect { reconnect() }
        if clock >= timers.gossip && hasGossip { gossip() }
        runLeaving()
    }

    private var earliestDeadline: Duration {
        guard phase.isPresent else { return clock + parameters.deadRetention }
        var earliest = min(timers.probe, min(timers.pushPull, timers.reconnect))
        for probe in probes { earliest = min(earliest, probe.deadline) }
        for ping in relayed { earliest = min(earliest, ping.deadline) }
        if let deadline = suspects.earliest { earliest = min(earliest, deadline) }
        if hasGossip { earliest = min(earliest, timers.gossip) }
        if let deadline = phase.deadline { earliest = min(earliest, deadline) }
        return earliest
    }

    /// Extends all probes and suspicions after this process was paused, because answers may be unread in its socket.
    /// Cassandra's failure detector has the same guard. Lifeguard only raises the health score.
    private mutating func handleLocalPause(_ delay: Duration) {
        tally.stalls += 1
        health.record(.stalled)
        let extra = delay + parameters.stallGrace
        for index in probes.indices { probes[index].postpone(by: extra) }
        for slot in suspects.slots { roster.updateSuspicion(slot) { $0.postpone(by: extra) } }
        suspects.refresh(from: roster)
    }
}

// MARK: - Reading the view

extension Membership {
    /// This member's record.
    package var own: MemberRecord { roster.entries[Roster.own].record }

    /// All known members in any status, including this one, sorted by id. O(n log n).
    package var members: [Member] { roster.members }

    /// One row of ``members``; `nil` when it is not known. O(1).
    package func member(_ id: MemberID) -> Member? { roster.slot(of: id).map { roster.entries[$0].member } }

    /// The number of alive or suspect members, including this one.
    package var liveCount: Int { roster.liveCount }

    /// A hash of the live members' records.
    package var digest: ViewDigest { roster.digest }

    /// The local health score, from 0 (healthy) to ``Parameters/healthCeiling`` - 1.
    package var healthScore: Int { health.score }

    /// The number of rumors that are still being gossiped.
    package var pendingRumors: Int { rumors.count }

    /// Counters since the start, for metrics.
    package var counters: Tally { tally }

    /// This member's registry version. Every datagram carries it, as a hint that a newer registry can be fetched. It is
    /// not a rumor, because one change of the registry would then cause one rumor per member.
    package var registryVersion: UInt64 {
        get { roster.entries[Roster.own].registryVersion }
        set {
            roster.recordRegistryVersion(Roster.own, newValue)
            newestRegistryVersion = max(newestRegistryVersion, newValue)
        }
    }
}

/// Counters since the start, for metrics.
package struct Tally: Hashable, Sendable {
    /// Probes started, second opinions included.
    package internal(set) var probes = 0
    /// Probes without an answer.
    package internal(set) var failedProbes = 0
    /// Pings sent for others.
    package internal(set) var relayedPings = 0
    /// Suspicions that timed out at this member.
    package internal(set) var declaredDead = 0
    /// Rumors that this member refuted.
    package internal(set) var refutations = 0
    /// Local pauses detected.
    package internal(set) var stalls = 0
    /// Full states sent.
    package internal(set) var statesSent = 0
    /// New members ignored because the view was full.
    package internal(set) var refusedMembers = 0
}
