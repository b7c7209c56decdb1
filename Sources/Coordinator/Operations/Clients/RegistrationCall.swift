import Checks

/// Registers a client. While enrollment is by invite, a new client needs an invite. An invite is counted once per
/// client, so retries do not use it up. An invalid invite is refused without writing to the registry's log.
///
/// If the caller disconnects while an unregistration is in progress, the registration is dropped. The client may have
/// asked to unregister since.
struct RegistrationCall: Operation {
    let request: RequestID
    let client: ClientID
    var registration: Registration
    let invite: [UInt8]?

    var delivery: DeliveryOutcome { .unknown }

    mutating func advance(_ event: Event, in node: inout NodeState) -> Progress {
        switch event {
        case .begin:
            registration.invited = node.registry.settings.enrollment == .open
            if let invite, node.registry.invites.contains(where: { $0.digest == invite }) {
                registration.invite = InviteID(digest: invite)
            }
            node.admit(.register(client, registration), to: node.home(of: client), step: 0)
            return .running
        case .outcome(_, .success(.registered(let record, let created))):
            node.reply(request, .registered(record, created: created))
        case .outcome(_, .success(.refused(.inviteRequired))):
            guard invite != nil, !registration.invited else {
                node.refuse(request, .inviteRequired)
                return .finished
            }
            node.refreshRegistry(step: 1)
            return .running
        case .registry(_, .success(.current)):
            if let invite { node.admit(.useInvite(digest: invite, client), step: 1) }
            return .running
        case .registry(_, .success(.done)):
            registration.invited = true
            registration.invite = invite.map(InviteID.init(digest:))
            node.propose(.register(client, registration), to: node.home(of: client), step: 2)
            return .running
        case .outcome(_, .success(.refused(.notFinished))):
            // An unregistration is in progress. Retry when it has had time to finish.
            node.wake(at: node.now.monotonic + Limits.registrationRetry)
            return .running
        case .abandoned: break
        case .due:
            guard node.leads(node.home(of: client)) else { break }
            node.admit(.register(client, registration), to: node.home(of: client), step: 2)
            return .running
        case .registry(_, .success(.refused(let refusal))): node.refuse(request, refusal.refusal)
        case .outcome(_, .success(.refused(let refusal))): node.refuse(request, Refusal(refusal))
        case .outcome(_, .success), .registry(_, .success): node.refuse(request, .unexpectedReply)
        case .outcome(_, .failure(let loss)), .registry(_, .failure(let loss)): node.refuse(request, loss)
        default: return .running
        }
        // This has no effect if the request was answered above.
        node.refuse(request, .unavailable(.unknown, retryAfterSeconds: Limits.busyRetrySeconds))
        return .finished
    }
}
