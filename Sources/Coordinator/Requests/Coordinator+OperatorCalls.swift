import Checks
import HashRing

extension Coordinator {
    /// Begins a call that only operators make.
    mutating func beginOperatorCall(_ id: RequestID, _ request: Request) {
        switch request {
        case .clients(let caller, let page):
            if isOperator(id, caller) { start(id, ListingCall(request: id, kind: .clients, page: page)) }
        case .activity(let caller, let client, let from, let to, let page):
            if isOperator(id, caller) {
                start(id, ListingCall(request: id, kind: .activity(client, from: from, to: to), page: page))
            }
        case .quarantine(let caller, let client, let reason):
            command(id, caller, .quarantine(client, reason: reason), node.home(of: client))
        case .reinstate(let caller, let client): command(id, caller, .reinstate(client), node.home(of: client))
        case .reset(let caller, let client):
            if isOperator(id, caller) {
                start(id, Unregistration(request: id, client: client, cause: .operatorResets))
            }
        case .cluster(let caller, let digest):
            if isOperator(id, caller) { start(id, ClusterCall(request: id, wantsDigest: digest)) }
        case .drainNode(let caller, let name):
            if isOperator(id, caller) { start(id, MemberCall(request: id, name: name, isLeaving: false)) }
        case .removeNode(let caller, let name, let isCompromised):
            if isOperator(id, caller) {
                start(id, MemberCall(request: id, name: name, isLeaving: true, isCompromised: isCompromised))
            }
        case .moveShard(let caller, let shard, let name):
            if isOperator(id, caller) { start(id, MoveCall(request: id, shard: shard, name: name)) }
        case .backUp(let caller, let shard):
            if isOperator(id, caller) {
                let isKnown = node.position(of: shard) != nil
                node.effects.append(.reply(id, isKnown ? .success(.done) : .failure(.notFound("no such shard"))))
            }
        case .createJoinToken(let caller, let uses, let seconds): createJoinToken(id, caller, uses, seconds)
        case .statistics(let caller):
            if isOperator(id, caller) { start(id, Survey(request: id, kind: .statistics)) }
        default:
            if !beginUserCall(id, request), !beginRevertCall(id, request) { beginRegistryCall(id, request) }
        }
    }

    private mutating func createJoinToken(_ id: RequestID, _ caller: Caller, _ uses: Int, _ seconds: Int) {
        guard isOperator(id, caller) else { return }
        guard (1...Limits.usesPerJoinToken).contains(uses) else {
            return refuseAtOnce(id, .invalidFields(field: "uses", detail: "1 to \(Limits.usesPerJoinToken)"))
        }
        guard (1...Limits.inviteSeconds).contains(seconds) else {
            return refuseAtOnce(id, .invalidFields(field: "expiresInSeconds", detail: "1 to \(Limits.inviteSeconds)"))
        }
        start(id, JoinTokenCreation(request: id, uses: uses, expiresAt: node.now.wall.adding(seconds: seconds)))
    }

    /// Starts an operator's command to one shard that is answered with `done`.
    private mutating func command(_ id: RequestID, _ caller: Caller, _ command: Command, _ shard: ShardID) {
        guard isOperator(id, caller) else { return }
        start(
            id,
            SingleCommand(request: id, shard: shard, command: command) {
                if case .done = $0 { .done } else { nil }
            })
    }

    /// Begins a call about users; `false` for any other.
    private mutating func beginUserCall(_ id: RequestID, _ request: Request) -> Bool {
        switch request {
        case .addUsers(let caller, let users, let mark, let replacingAccounts):
            add(id, caller, users, mark, replacingAccounts: replacingAccounts)
        case .addKnown(let caller, let answers, let service):
            fanOut(id, caller, answers.count, service, .addKnown(answers, service))
        case .mark(let caller, let names, let marking):
            fanOut(id, caller, names.count, marking.service, .mark(names, marking))
        case .recheck(let caller, let names, let marking):
            fanOut(id, caller, names.count, marking.service, .recheck(names, marking))
        case .markUnmarked(let caller, let marking): job(id, caller, .markUnmarked, marking)
        case .recheckOlder(let caller, let seconds, let marking):
            job(id, caller, .recheckOlder(than: node.now.wall.adding(seconds: -seconds)), marking)
        case .users(let caller, let filter, let page): list(id, caller, filter.service, .users(filter), page)
        case .export(let caller, let service, let page): list(id, caller, service, .export(service), page)
        case .counts(let caller, let service):
            if isOperator(id, caller), isService(id, service) {
                start(id, Survey(request: id, kind: .counts(service)))
            }
        case .user(let caller, let name, let asOf):
            if isOperator(id, caller) { start(id, UserCall(request: id, name: name, asOf: asOf)) }
        case .userEvents(let caller, let name, let page):
            if isOperator(id, caller) { start(id, ListingCall(request: id, kind: .events(name), page: page)) }
        case .deleteUser(let caller, let name, let block):
            if isOperator(id, caller) { start(id, UserDeletion(request: id, name: name, blocks: block)) }
        case .unblock(let caller, let name): command(id, caller, .graph(.block(name, false)), node.shard(of: name))
        case .relations(let caller, let name, let direction, let filter, let page):
            listRelations(id, caller, .user(name, direction), filter, page)
        case .exportRelations(let caller, let filter, let page): listRelations(id, caller, .everyone, filter, page)
        default: return false
        }
        return true
    }

    /// Begins a call that traces or reverts a client's work; `false` for any other.
    private mutating func beginRevertCall(_ id: RequestID, _ request: Request) -> Bool {
        switch request {
        case .revert(let caller, let work):
            if isOperator(id, caller) { orderRevert(id, .revert(work), at: node.home(of: work.client)) }
        case .undoRevert(let caller, let revert):
            if isOperator(id, caller), hasHome(id, revert) { orderRevert(id, .undoRevert(revert), at: revert.home) }
        case .showRevert(let caller, let revert):
            guard isOperator(id, caller), hasHome(id, revert) else { break }
            start(
                id,
                SingleQuery(request: id, shard: revert.home, query: .audit(.revert(revert))) {
                    if case .audit(.revert(let record)) = $0 { .revert(record) } else { nil }
                })
        case .reverts(let caller, let client, let page):
            if isOperator(id, caller) { start(id, ListingCall(request: id, kind: .reverts(client), page: page)) }
        case .countWork(let caller, let work):
            if isOperator(id, caller) {
                start(id, WorkCount(request: id, work: work), patience: Limits.workCountPatience)
            }
        case .observations(let caller, let work, let page):
            if isOperator(id, caller) { start(id, ListingCall(request: id, kind: .observations(work), page: page)) }
        case .origin(let caller, let name, let service, let asOf):
            guard isOperator(id, caller), isService(id, service) else { break }
            let query = Query.audit(.origin(name, service, asOf: asOf))
            start(
                id,
                SingleQuery(request: id, shard: node.shard(of: name), query: query) {
                    if case .audit(.origin(let origin)) = $0 { .origin(origin) } else { nil }
                })
        default: return false
        }
        return true
    }

    /// The home shard must know of the client's latest results to tell a new order from a repeated one.
    private mutating func orderRevert(_ id: RequestID, _ command: Command, at home: ShardID) {
        start(
            id,
            SingleCommand(request: id, shard: home, command: command, drains: true) {
                if case .revert(let record) = $0 { .revert(record) } else { nil }
            })
    }

    private mutating func hasHome(_ id: RequestID, _ revert: RevertID) -> Bool {
        if revert.home.index < node.shards.count { return true }
        refuseAtOnce(id, Refusal(.unknownRevert))
        return false
    }

    private mutating func isService(_ id: RequestID, _ service: ServiceName) -> Bool {
        if node.registry.service(service) != nil { return true }
        refuseAtOnce(id, .notFound("no such service"))
        return false
    }

    private mutating func add(
        _ id: RequestID, _ caller: Caller, _ users: [UserReference], _ mark: Marking?, replacingAccounts: Bool
    ) {
        guard isOperator(id, caller) else { return }
        if let mark, !isService(id, mark.service) { return }
        guard users.count <= Limits.usersPerRequest else {
            return refuseAtOnce(id, .invalidFields(field: "users", detail: "at most \(Limits.usersPerRequest)"))
        }
        start(id, RowFanOut(request: id, kind: .add(users, mark, replacingAccounts: replacingAccounts)))
    }

    private mutating func fanOut(
        _ id: RequestID, _ caller: Caller, _ count: Int, _ service: ServiceName, _ kind: RowFanOut.Kind
    ) {
        guard isOperator(id, caller), isService(id, service) else { return }
        guard count <= Limits.usersPerRequest else {
            return refuseAtOnce(id, .invalidFields(field: "users", detail: "at most \(Limits.usersPerRequest)"))
        }
        start(id, RowFanOut(request: id, kind: kind))
    }

    private mutating func job(_ id: RequestID, _ caller: Caller, _ kind: JobCall.Kind, _ marking: Marking) {
        guard isOperator(id, caller), isService(id, marking.service) else { return }
        start(id, JobCall(request: id, kind: kind, marking: marking))
    }

    private mutating func listRelations(
        _ id: RequestID, _ caller: Caller, _ subject: RelationListing.Subject, _ filter: RelationFilter,
        _ page: PageRequest
    ) {
        guard isOperator(id, caller) else { return }
        if let service = filter.service, !isService(id, service) { return }
        start(id, RelationListing(request: id, subject: subject, filter: filter, page: page))
    }

    private mutating func list(
        _ id: RequestID, _ caller: Caller, _ service: ServiceName, _ kind: ListingCall.Kind, _ page: PageRequest
    ) {
        guard isOperator(id, caller), isService(id, service) else { return }
        start(id, ListingCall(request: id, kind: kind, page: page))
    }
}
