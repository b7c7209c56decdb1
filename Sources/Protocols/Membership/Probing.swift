// Failure detection (SWIM, section 3.1). A probe pings a member directly, then through relays. If neither gets an
// answer, the member becomes a suspect.

/// A probe in progress.
struct Probe {
    enum Stage {
        /// The ping was sent.
        case direct(until: Duration)
        /// Relays were asked too; a late answer to the ping still counts.
        case indirect(until: Duration, asked: Int, nacks: Int)
    }

    let sequence: ProbeSequence
    let target: MemberID
    var stage: Stage

    var deadline: Duration {
        switch stage {
        case .direct(let until), .indirect(let until, _, _): until
        }
    }

    mutating func postpone(by delay: Duration) {
        switch stage {
        case .direct(let until): stage = .direct(until: until + delay)
        case .indirect(let until, let asked, let nacks):
            stage = .indirect(until: until + delay, asked: asked, nacks: nacks)
        }
    }
}

extension Membership {
    /// Starts the probe of this protocol period.
    mutating func probeNext() {
        timers.probe = clock + health.scale(parameters.protocolPeriod)
        guard !phase.isDeparting, let slot = roster.nextToProbe(using: &random) else { return }
        startProbe(slot)
    }

    /// Probes a member out of turn, for tests. Does nothing if it is unknown or not live.
    package mutating func verify(_ id: MemberID, now: Duration) -> [Effect] {
        begin(now)
        if !phase.isDeparting, let slot = roster.slot(of: id), slot != Roster.own,
            roster.entries[slot].state.isLive
        {
            startProbe(slot)
        }
        return finish()
    }

    /// Pings a member, unless it is already being probed or the limit of probes is reached.
    mutating func startProbe(_ slot: Int) {
        let target = roster.entries[slot].record.id
        guard probes.count < Limits.probes, !probes.contains(where: { $0.target == target }) else { return }
        tally.probes += 1
        let sequence = nextSequence()
        let timeout = clock + health.scale(parameters.probeTimeout)
        probes.append(Probe(sequence: sequence, target: target, stage: .direct(until: timeout)))
        send(.ping(sequence, target: target, digest: roster.digest), to: slot)
    }

    mutating func nextSequence() -> ProbeSequence {
        lastSequence &+= 1
        return ProbeSequence(rawValue: lastSequence)
    }

    /// Completes a probe that was answered directly or through a relay.
    mutating func handleAck(_ sequence: ProbeSequence, member: MemberID) {
        guard let index = probes.firstIndex(where: { $0.sequence == sequence && $0.target == member }) else { return }
        probes.remove(at: index)
        health.record(.probeSucceeded)
    }

    /// Counts a relay that got no answer from the target.
    mutating func handleNack(_ sequence: ProbeSequence) {
        guard let index = probes.firstIndex(where: { $0.sequence == sequence }),
            case .indirect(let until, let asked, let nacks) = probes[index].stage
        else { return }
        probes[index].stage = .indirect(until: until, asked: asked, nacks: min(nacks + 1, asked))
    }

    /// Moves each probe that timed out to its next stage.
    mutating func runProbes() {
        var index = 0
        while index < probes.count {
            let probe = probes[index]
            guard clock >= probe.deadline else {
                index += 1
                continue
            }
            switch probe.stage {
            case .direct:
                probes[index].stage = askRelays(for: probe)
                index += 1
            case .indirect(_, let asked, let nacks):
                probes.remove(at: index)
                fail(probe, silentRelays: asked > 0 ? asked - nacks : nil)
            }
        }
    }

    private mutating func askRelays(for probe: Probe) -> Probe.Stage {
        let until = probe.deadline + health.scale(parameters.probeDeadline - parameters.probeTimeout)
        guard let target = roster.slot(of: probe.target) else { return .indirect(until: until, asked: 0, nacks: 0) }
        let entries = roster.entries
        let relays = roster.peers(parameters.relays, using: &random) { slot in
            slot != target && entries[slot].state.status == .alive
        }
        let request = Message.pingRequest(
            probe.sequence, target: probe.target, address: roster.entries[target].record.address)
        for relay in relays { send(request, to: relay) }
        return .indirect(until: until, asked: relays.count, nacks: 0)
    }

    private mutating func fail(_ probe: Probe, silentRelays: Int?) {
        tally.failedProbes += 1
        health.record(silentRelays.map { .probeFailed(silentRelays: $0) } ?? .probeFailedAlone)
        guard let slot = roster.slot(of: probe.target), roster.entries[slot].state.isLive else { return }
        suspect(slot, at: roster.entries[slot].incarnation, by: [own.id])
    }
}

// MARK: - Relaying for other members

/// A ping that this member sends for another.
struct RelayedPing {
    /// The sequence number of the ping to the target.
    let sequence: ProbeSequence
    let target: MemberID
    /// The requester's address and sequence number.
    let origin: PeerAddress
    let originSequence: ProbeSequence
    /// The time at which to send a nack.
    let deadline: Duration
}

extension Membership {
    /// Pings `target` for another member (SWIM, section 3.1). Requests beyond the limit are dropped.
    mutating func relay(_ origin: ProbeSequence, for requester: PeerAddress, target: MemberID, address: PeerAddress) {
        guard relayed.count < Limits.relayedPings, target != own.id else { return }
        tally.relayedPings += 1
        let sequence = nextSequence()
        let deadline = clock + parameters.relayTimeout
        relayed.append(
            RelayedPing(
                sequence: sequence, target: target, origin: requester, originSequence: origin, deadline: deadline))
        let ping = Message.ping(sequence, target: target, digest: roster.digest)
        effects.append(.send(pack(ping, for: roster.slot(of: target)), to: address))
    }

    /// Forwards the answer to a relayed ping.
    mutating func forwardAck(_ sequence: ProbeSequence, member: MemberID) {
        guard let index = relayed.firstIndex(where: { $0.sequence == sequence && $0.target == member }) else { return }
        let ping = relayed.remove(at: index)
        let ack = Message.ack(ping.originSequence, member: member, digest: roster.digest)
        effects.append(.send(pack(ack, for: nil), to: ping.origin))
    }

    /// Sends a nack for each relayed ping that timed out.
    mutating func runRelayedPings() {
        while let index = relayed.firstIndex(where: { clock >= $0.deadline }) {
            let ping = relayed.remove(at: index)
            effects.append(.send(pack(.nack(ping.originSequence), for: nil), to: ping.origin))
        }
    }
}

// MARK: - Local health

/// An estimate of this member's own slowness (Lifeguard, IV-A). 0 is healthy. Probe timeouts are multiplied by `score +
/// 1`.
struct LocalHealth {
    /// 0 ..< ``Parameters/healthCeiling``.
    private(set) var score = 0

    /// An observation that changes the score.
    enum Evidence {
        case probeSucceeded
        /// A probe failed, and this many relays did not answer either.
        case probeFailed(silentRelays: Int)
        /// A probe failed, and no relay was available.
        case probeFailedAlone
        /// This member had to refute a suspicion.
        case refuted
        /// An input came so late that this process must have been paused.
        case stalled
    }

    mutating func record(_ evidence: Evidence) {
        switch evidence {
        case .probeSucceeded: adjust(by: -1)
        case .probeFailed(let silentRelays): adjust(by: silentRelays)
        case .probeFailedAlone, .refuted, .stalled: adjust(by: 1)
        }
    }

    func scale(_ duration: Duration) -> Duration { score == 0 ? duration : duration * (score + 1) }

    private mutating func adjust(by delta: Int) {
        score = min(max(score + delta, 0), Parameters.healthCeiling - 1)
    }
}
