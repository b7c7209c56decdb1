/// The packed form of an event, used in the outbox table and in ``Command/inbox(source:first:events:)``.
extension OutboxEvent {
    /// A byte for the kind, then its fields in order.
    package func packed() -> [UInt8] {
        var writer = PackedWriter(capacity: 48)
        switch self {
        case .graph(let event):
            writer.byte(60)
            event.pack(into: &writer)
        case .revert(let event):
            writer.byte(80)
            event.pack(into: &writer)
        case .leaseDead(let client, let slot, let lease, let at):
            writer.byte(1)
            writer.varint(client.rawValue)
            writer.varint(slot.rawValue)
            writer.lease(lease)
            writer.time(at)
        case .leaseEnded(let client, let slot, let lease, let ending, let users, let at):
            writer.byte(2)
            writer.varint(client.rawValue)
            writer.varint(slot.rawValue)
            writer.lease(lease)
            writer.byte(ending.rawValue)
            writer.count(users)
            writer.time(at)
        case .resultsAccepted(let client, let counts, let conclusive, let agreeing, let judged, let at):
            writer.byte(3)
            writer.varint(client.rawValue)
            writer.count(counts.count)
            for count in counts {
                writer.byte(count.verdict.rawValue)
                writer.count(count.count)
            }
            writer.count(conclusive)
            writer.count(agreeing)
            writer.count(judged)
            writer.time(at)
        case .compared(let client, let evidence):
            writer.byte(70)
            client.pack(into: &writer)
            evidence.pack(into: &writer)
        case .trustChanged(let client, let status):
            writer.byte(71)
            client.pack(into: &writer)
            status.pack(into: &writer)
        case .faults(let client, let fault, let count, let lease, let at):
            writer.byte(4)
            writer.varint(client.rawValue)
            writer.byte(fault.rawValue)
            writer.count(count)
            writer.lease(lease)
            writer.time(at)
        }
        return writer.bytes
    }

    /// Returns `nil` for invalid bytes.
    package init?(packed bytes: [UInt8]) {
        var reader = PackedReader(bytes)
        let kind = reader.byte()
        // The first four kinds start with the client.
        let client = ClientID(rawValue: kind <= 4 ? reader.varint() : 0)
        switch kind {
        case 1, 2:
            let slot = SlotID(rawValue: reader.varint())
            guard let lease = reader.lease() else { return nil }
            if kind == 1 {
                self = .leaseDead(client: client, slot: slot, lease: lease, at: reader.time())
            } else {
                guard let ending = Ending(rawValue: reader.byte()) else { return nil }
                guard let users = try? reader.tally() else { return nil }
                self = .leaseEnded(
                    client: client, slot: slot, lease: lease, ending: ending, users: users, at: reader.time())
            }
        case 3:
            var counts: [VerdictCount] = []
            let kinds = reader.count()
            guard kinds <= Verdict.allCases.count else { return nil }
            for _ in 0..<kinds {
                guard let verdict = Verdict(rawValue: reader.byte()) else { return nil }
                guard let count = try? reader.tally() else { return nil }
                counts.append(VerdictCount(verdict: verdict, count: count))
            }
            guard let conclusive = try? reader.tally(), let agreeing = try? reader.tally(),
                let judged = try? reader.tally()
            else { return nil }
            self = .resultsAccepted(
                client: client, counts: counts, conclusive: conclusive, agreeing: agreeing, judged: judged,
                at: reader.time())
        case 4:
            guard let fault = ClientFault(rawValue: reader.byte()) else { return nil }
            guard let count = try? reader.tally(), let lease = reader.lease() else { return nil }
            self = .faults(client: client, fault: fault, count: count, lease: lease, at: reader.time())
        case 60:
            guard let event = try? GraphEvent(from: &reader) else { return nil }
            self = .graph(event)
        case 70:
            let client = reader.client()
            guard let evidence = try? Evidence(from: &reader) else { return nil }
            self = .compared(client: client, evidence)
        case 71:
            let client = reader.client()
            guard let status = try? TrustStatus(from: &reader) else { return nil }
            self = .trustChanged(client: client, status)
        case 80:
            guard let event = try? RevertEvent(from: &reader) else { return nil }
            self = .revert(event)
        default: return nil
        }
        if reader.failed || !reader.atEnd { return nil }
    }
}
