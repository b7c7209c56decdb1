import API
import Coding
import Coordinator
import Datasets
import HTTPServer
import NIOHTTP1
import ShardMessages
import Values

/// Taking, showing, renewing and giving back leases.
extension Endpoints {
    var leases: [Route] {
        [
            Route(custom: RequestLeases.self, at: .callersHome, timeout: .longPoll) { operation, call in
                do {
                    return try await grant(operation.request, call)
                } catch Refusal.rateLimited(let seconds) {
                    throw await throttle(of: call, endingIn: seconds)
                }
            },
            Route(custom: ListLeases.self, at: .callersHome) { _, call in
                let leases: [LeaseRecord] = try await call.run(LeasesCall())
                let page = try Page(call.page, of: Array(leases.indices), \.self)
                return .json {
                    $0.write(
                        "items", page.items.map { leases[$0] }, now: environment.now(), registry: environment.registry()
                    )
                    $0.field("nextCursor", orNull: page.nextCursor)
                }
            },
            Route(custom: ShowLease.self, at: .lease) { operation, call in
                let lease: LeaseRecord = try await call.run(LeaseCall.show(leaseID(operation.lease, call)))
                return .json { $0.members(of: lease, now: environment.now(), registry: environment.registry()) }
            },
            Route(RenewLease.self, at: .lease) { operation, call in
                let deadline: Timestamp = try await call.run(LeaseCall.renew(leaseID(operation.lease, call)))
                return .with { $0.deadline = deadline.date }
            },
            Route(GiveBackLease.self, at: .lease) { operation, call in
                try await call.run(LeaseCall.giveBack(leaseID(operation.lease, call)))
                return Done()
            },
        ]
    }

    /// The record of the calling client, if it can be read. A stale read waits for no other shard.
    private func staleRecord(of call: Call) async -> ClientRecord? {
        guard case .client(let client, _) = call.caller else { return nil }
        return try? await environment.performer.run(ClientCall(client: client), for: .node, stale: StaleRead())
    }

    /// The refusal of a throttled caller, with the reason from its record if that can be read.
    private func throttle(of call: Call, endingIn seconds: Int) async -> any Error {
        guard let record = await staleRecord(of: call), record.state == .throttled, let reason = record.reason
        else { return Refusal.rateLimited(retryAfterSeconds: seconds) }
        // Rounded up to a minute. The wait is known only in whole seconds, so a finer end would differ in each answer.
        let end: Substring = environment.now().adding(seconds: seconds + 60).text.prefix("2000-01-01T00:00".count)
        return HTTPProblem.throttled(
            "until \(end)Z: \(SanctionWording.shown(reason)).", retryAfterSeconds: seconds)
    }

    /// Parses the lease id in the path. For a malformed id, the coordinator still authenticates the caller and counts
    /// the fault.
    func leaseID(_ text: String, _ call: Call) async throws -> LeaseID {
        if let lease = LeaseID(text) { return lease }
        try await call.run(AuthenticationCall(counting: .unknownBucket))
        throw HTTPProblem.leaseGone
    }

    private func grant(_ request: LeaseRequest, _ call: Call) async throws -> Answer {
        var order = LeaseOrder(
            service: request.service.flatMap { ServiceName($0) } ?? .dmcheck, count: request.count ?? 1,
            waitSeconds: request.waitSeconds ?? 0, key: try idempotencyKey(call),
            source: call.peer.source)
        order.leaseSeconds = request.leaseSeconds
        order.maxUsers = request.maxUsers
        order.watchesOthers = request.watchOthers == true
        order.onlyConfirms = request.onlyConfirm == true
        let grant: LeaseAnswer = try await order.waitSeconds > 0 ? longPoll(call, order) : call.run(order)
        let users = grant.leases.reduce(0) { $0 + $1.users.count }
        let servicesWithWork = await offered(grant.servicesWithWork, to: call)
        let answer = Answer.json(capacity: 512 + 64 * users) {
            $0.field("requested", grant.requested)
            $0.field("granted", grant.leases.count)
            $0.field("cap", grant.cap)
            $0.field("outstanding", grant.outstanding)
            $0.write("leases", grant.leases, now: environment.now(), registry: environment.registry())
            $0.field("retryAfterSeconds", ifPresent: grant.retryAfterSeconds)
            if let end = grant.coolDownEnd { $0.field("coolDownUntil", time: end) }
            if grant.leases.isEmpty { $0.field("reason", reason(forEmpty: grant, of: order.service).rawValue) }
            if order.waitSeconds > 0, let isVouched = grant.isVouched { $0.field("vouched", isVouched) }
            if !servicesWithWork.isEmpty {
                $0.key(named: "servicesWithWork")
                $0.raw(servicesWithWork.map(\.text).jsonBytes)
            }
        }
        guard let seconds = grant.retryAfterSeconds else { return answer }
        return answer.with("Retry-After", String(seconds))
    }

    /// Leaves out the services with their own checker, except those that the caller's capability names.
    private func offered(_ services: [ServiceName], to call: Call) async -> [ServiceName] {
        let registry = environment.registry()
        let common = services.filter { registry?.service($0)?.settings.ownChecker == false }
        guard common.count < services.count, let named = await staleRecord(of: call)?.capability.services else {
            return common
        }
        return services.filter { common.contains($0) || named.contains($0) }
    }

    private func reason(forEmpty grant: LeaseAnswer, of service: ServiceName) -> Grant.Reason {
        if environment.registry()?.service(service)?.state == .paused { return .paused }
        return switch grant.limit {
        case .capability: .capability
        case .cap: .cap
        case .network: .network
        case nil: .noWork
        }
    }

    /// Waits for work. An interrupted poll has no effect, so the client can retry on another node at once.
    private func longPoll(_ call: Call, _ order: LeaseOrder) async throws -> LeaseAnswer {
        let performer = environment.performer
        let (result, wasEvicted) = await environment.longPolls.wait(for: call.caller, from: call.peer.source) {
            await performer.result(of: order, for: call.caller)
        }
        if wasEvicted, case .failure(.timeout(.notApplied)) = result {
            // The long poll was ended early to make room for others. Ask once more without waiting.
            var now = order
            now.waitSeconds = 0
            return try await call.run(now)
        }
        if case .failure(.timeout(.notApplied)) = result, PeerPresence.current?.isGone == true {
            throw HTTPProblem.unavailable(
                "The wait was cut short: the node is shutting down, or the client has closed its side.")
        }
        return try result.get()
    }

    /// Parses the key: 1 to 64 visible ASCII characters. An invalid key is reported only after authentication.
    private func idempotencyKey(_ call: Call) throws -> Reservation.Key? {
        guard let key = call.idempotencyKey, let body = call.json else { return nil }
        guard JSONStringRule.idempotencyKey.accepts(key) else {
            throw MalformedCall(
                .invalidRequest(
                    "Idempotency-Key must be \(JSONStringRule.idempotencyKey.meaning).", field: "Idempotency-Key"))
        }
        return Reservation.Key(key: key, body: body.canonicalDigest)
    }
}

/// Leases are written without their model, because every user passes through here. A test compares the two.
extension JSONWriter {
    fileprivate mutating func write(_ name: StaticString, _ leases: [LeaseRecord], now: Timestamp, registry: Registry?)
    {
        array(name) { for lease in leases { $0.object { $0.members(of: lease, now: now, registry: registry) } } }
    }

    /// - Parameters:
    ///   - now: decides whether the lease is dead or slow.
    ///   - registry: this node's copy, which may be a moment behind.
    fileprivate mutating func members(of lease: LeaseRecord, now: Timestamp, registry: Registry?) {
        field("id", lease.id.description)
        field("service", lease.service.text)
        field("grantedAt", time: lease.grantedAt)
        field("deadline", time: lease.deadline)
        field("state", lease.timing.state(at: now))
        field("slow", lease.timing.isSlow(at: now))
        field("attempt", lease.attempt)
        field("schema", lease.schema.rawValue)
        field("maxConnections", ifPresent: lease.lists?.maxConnections)
        if let service = registry?.service(lease.service) {
            if let direction = service.direction { field("direction", direction.rawValue) }
            if service.settings.ownChecker { field("ownChecker", true) }
        }
        var nextParts = (lease.lists?.nextParts ?? []).makeIterator()
        array("users") {
            for index in lease.users.indices {
                $0.object {
                    $0.members(of: lease.users[index])
                    if let part = nextParts.next(), part > 0 { $0.field("nextPart", part) }
                    if index < lease.wantsProfiles.count, lease.wantsProfiles[index] { $0.field("wantsProfile", true) }
                }
            }
        }
        field("remaining", lease.users.count)
    }

    @inline(__always)
    package mutating func members(of user: ShardMessages.UserReference) {
        field("screenName", plain: user.screenName.ascii)
        if let account = user.accountID { field("accountID", plain: account.ascii) }
    }
}
