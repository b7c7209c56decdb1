import Checks
import HashRing

/// Registers a client. While enrollment is by invite, a new client needs an invite. An invite is counted once per
/// client, so retries do not use it up. An invalid invite is refused without writing to the registry's log.
///
/// If the caller disconnects while an unregistration is in progress, the registration is dropped. The client may have
/// asked to unregister since.
struct RegistrationCall: Operation {
    let client: ClientID
    var registration: Registration
    let invite: [UInt8]?

    var delivery: DeliveryOutcome { .unknown }

    mutating func advance(_ event: Event, in node: inout NodeContext) throws(Refusal) -> Progress {
        switch event {
        case .begin:
            registration.invited = node.registry.settings.enrollment == .open
            if let invite, node.registry.invites.contains(where: { $0.digest == invite }) {
                registration.invite = InviteID(digest: invite)
            }
            node.admit(.register(client, registration), to: node.home(of: client))
        case .outcome(_, .success(.registered(let record, let created))):
            return node.finish(.registered(record, created: created))
        case .outcome(_, .success(.refused(.inviteRequired))):
            guard invite != nil, !registration.invited else { throw .inviteRequired }
            node.refreshRegistry()
        case .registry(_, .success(.current)):
            if let invite { node.admit(.useInvite(digest: invite, client)) }
        case .registry(_, .success(.done)):
            registration.invited = true
            registration.invite = invite.map(InviteID.init(digest:))
            node.propose(.register(client, registration), to: node.home(of: client), step: 2)
        case .outcome(_, .success(.refused(.notFinished))):
            // An unregistration is in progress. Retry when it has had time to finish.
            node.wake(after: Limits.registrationRetry)
        case .abandoned: throw Loss.deposed.refusal
        case .due:
            guard node.leads(node.home(of: client)) else { throw Loss.deposed.refusal }
            node.admit(.register(client, registration), to: node.home(of: client), step: 2)
        default: try event.refuseIfReply()
        }
        return .running
    }
}

/// Authenticates a client at its home shard, optionally counts a fault, and returns a fixed answer. Calls that end
/// early use it, so that they reveal nothing to a caller without the secret.
struct CredentialCheck: Operation {
    let client: ClientID
    let secret: SecretHash
    var fault: ClientFault?
    let answer: Result<Response, Refusal>

    var delivery: DeliveryOutcome { .unknown }

    func advance(_ event: Event, in node: inout NodeContext) throws(Refusal) -> Progress {
        switch event {
        case .begin: node.ask(.authenticate(client, secret), of: node.home(of: client))
        case .answer(_, .success(.authenticated)):
            if let fault {
                let counted = Command.fault(client, fault, count: 1, lease: nil)
                if !node.readsStale {
                    node.admit(counted, to: node.home(of: client))
                    return .running
                }
                node.propose(counted, to: node.home(of: client))
            }
            node.touch(client)
            return node.finish(try answer.get())
        case .answer(_, .success): throw .unauthenticated
        case .outcome(_, .success): return node.finish(try answer.get())
        default: try event.refuseIfReply()
        }
        return .running
    }
}

/// Returns a client's own record, after authenticating it and delivering pending events to its home shard.
struct ClientCall: Operation {
    let client: ClientID
    let secret: SecretHash

    var delivery: DeliveryOutcome { .notApplied }

    func advance(_ event: Event, in node: inout NodeContext) throws(Refusal) -> Progress {
        let home = node.home(of: client)
        switch event {
        case .begin: node.ask(.authenticate(client, secret), of: home)
        case .answer(_, .success(.authenticated)):
            node.touch(client)
            node.drain(toward: home)
        case .drained: node.ask(.client(client), of: home)
        case .answer(_, .success(.client(let record))): return node.finish(.client(record))
        default: try event.refuseIfReply()
        }
        return .running
    }
}

/// Lists a client's live leases. The home shard lists the open slots, and each lease's shard says whether it is live.
/// So the list is correct even if the home shard has not yet recorded a grant or an end.
struct LeasesCall: Operation {
    let client: ClientID
    let secret: SecretHash
    var outstanding = 0
    var found: [LeaseRecord] = []

    var delivery: DeliveryOutcome { .notApplied }

    mutating func advance(_ event: Event, in node: inout NodeContext) throws(Refusal) -> Progress {
        let home = node.home(of: client)
        switch event {
        case .begin: node.ask(.authenticate(client, secret), of: home)
        case .answer(_, .success(.authenticated)):
            node.touch(client)
            node.ask(.slots(client), of: home)
        case .answer(_, .success(.slots(let slots))):
            for (shard, leases) in slots.map(\.lease).grouped(by: \.shard) {
                outstanding += 1
                node.ask(.leases(leases, client), of: shard)
            }
            if outstanding == 0 { return finish(in: &node) }
        case .answer(_, .success(.leases(let leases))):
            outstanding -= 1
            found += leases
            if outstanding == 0 { return finish(in: &node) }
        default: try event.refuseIfReply()
        }
        return .running
    }

    private func finish(in node: inout NodeContext) -> Progress {
        return node.finish(.leases(found.sorted { ($0.grantedAt, $0.id) < ($1.grantedAt, $1.id) }))
    }
}

extension Array {
    /// Groups the elements by sorted key and keeps their order within a group. O(n log n).
    func grouped<Key: Hashable & Comparable>(
        by key: (Element) -> Key
    ) -> [(key: Key, elements: [Element])] {
        Dictionary(grouping: self, by: key).sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }
}

/// Counts a client's work in all shards: the dry run of a revert.
///
/// Each shard has one bounded query under way at a time, so it applies other entries in between.
struct WorkCount: Operation {
    let work: ClientWork
    var outstanding = 0
    var counts = WorkCounts()

    var delivery: DeliveryOutcome { .notApplied }
    var extraTime: Duration { Limits.workCountPatience }

    mutating func advance(_ event: Event, in node: inout NodeContext) throws(Refusal) -> Progress {
        switch event {
        case .begin: node.ask(.client(work.client), of: node.home(of: work.client))
        case .answer(_, .success(.client)):
            outstanding = node.shards.count
            for shard in node.shards { node.ask(.audit(.count(work, after: 0)), of: shard, step: shard.index) }
        case .answer(let index, .success(.audit(.counted(let part, let next)))):
            counts.add(part)
            if let next {
                node.ask(.audit(.count(work, after: next)), of: node.shards[index], step: index)
            } else {
                outstanding -= 1
            }
            guard outstanding == 0 else { return .running }
            return node.finish(.workCounts(counts))
        case .abandoned: throw .timeout(.notApplied)
        default: try event.refuseIfReply()
        }
        return .running
    }
}
