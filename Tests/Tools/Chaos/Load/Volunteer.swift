import ChaosChecker
import Foundation
import NIOHTTP1
import SeededRandom

/// A volunteer that takes leases from random nodes and reports, correctly or not. It has its own seed.
struct Volunteer {
    let number: Int
    let caller: Caller
    let directory: Directory
    let recorder: Recorder
    let board: Board
    var random: SplitMix64
    /// Leases that it will report late, and when.
    var late: [(due: Double, grant: Call.Grant)] = []
    /// Leases that it renews but never reports on, with the time of the next renewal and the number left.
    var silent: [(due: Double, lease: String, renewals: Int)] = []
    private var leaseRequests = 0

    init(number: Int, seed: UInt64, caller: Caller, directory: Directory, recorder: Recorder, board: Board) {
        self.number = number
        self.caller = caller
        self.directory = directory
        self.recorder = recorder
        self.board = board
        random = SplitMix64(seed: seed &+ UInt64(number) &* 0x1_0000_0001)
    }

    static let firstID = 1_000_000
    var id: String { String(Self.firstID + number) }
    var actor: String { "volunteer \(number)" }
    var secret: String { String(repeating: "s", count: 43) + "-\(number)" }
    var token: String { "\(id).\(secret)" }
    var registration: Body.Registration {
        Body.Registration(screenName: "Volunteer\(number)", secret: secret, invite: directory.invite)
    }

    mutating func run() async {
        await register()
        while !board.isOver {
            await round()
            await pause(0.01...0.1)
        }
        // Some volunteers unregister at the end, when no work is left.
        if number % Self.leaver == 0 { await unregister() }
    }

    /// Every fourth volunteer unregisters at the end.
    private static let leaver = 4

    private mutating func round() async {
        await reportLate()
        await renewSilent()
        if !board.isEnding, random.happens(1) {
            await unregister()
            await register()
        }
        let grants =
            !board.isEnding && random.happens(5)
            ? await listLeases() : await lease(Int.random(in: 1...3, using: &random))
        if grants.isEmpty { await pause(0.2...0.6) }
        for grant in grants where !board.isOver {
            await board.isEnding ? whole(grant) : treat(grant)
        }
    }

    func pause(_ range: ClosedRange<Double>) async {
        var draw = SystemRandomNumberGenerator()
        try? await Task.sleep(for: .seconds(Double.random(in: range, using: &draw)))
    }

    // MARK: Calls

    /// Calls random nodes until one gives a definite answer, at most `Limits.attempts` times. Records each attempt,
    /// with the details that `complete` adds.
    mutating func callWithRetries(
        _ kind: Call.Kind, _ method: HTTPMethod, _ path: String, body: (any Encodable)? = nil, key: String? = nil,
        attempts: Int = Limits.attempts, patience: Double = Limits.callPatience,
        _ complete: (Reply, inout Call) -> Void = { _, _ in }
    ) async -> Call {
        var attempt = 0
        while true {
            attempt += 1
            let reply = await caller.send(
                method, path, to: directory.draw(&random), token: token, body: body, key: key, patience: patience)
            var call = reply.call(kind, by: actor)
            call.client = id
            call.key = key
            if call.outcome == .unknown, patience < Limits.callPatience { call.isAbandoned = true }
            complete(reply, &call)
            recorder.record(call)
            let waits = call.status == 429
            if (call.outcome == .done || call.outcome == .refused) && !waits || attempt >= attempts || board.isOver {
                return call
            }
            await pause(0.1...0.4)
        }
    }

    mutating func register() async {
        while !board.isOver {
            if await callWithRetries(.register, .PUT, "/v1/clients/\(id)", body: registration).outcome == .done {
                return
            }
        }
    }

    private mutating func unregister() async {
        _ = await callWithRetries(.unregister, .DELETE, "/v1/clients/\(id)")
        late = []
        silent = []
    }

    mutating func lease(_ count: Int) async -> [Call.Grant] {
        leaseRequests += 1
        var grants = await wish(count).grants
        if random.happens(5) {
            // Repeat the request, like a client that crashed before it stored the answer.
            let known = Set(grants.map(\.id))
            grants += await wish(count).grants.filter { !known.contains($0.id) }
        }
        return grants
    }

    private mutating func wish(_ count: Int) async -> Call {
        var body = Body.LeaseRequest(count: count)
        // As built-in volunteers do. The service's leases are shorter still, so all end by the same rule.
        if leaseRequests.isMultiple(of: 2) { (body.leaseSeconds, body.maxUsers) = (30, 5 + leaseRequests % 8) }
        let call = await callWithRetries(
            .lease, .POST, "/v1/leases", body: body, key: "v\(number)-\(leaseRequests)"
        ) { reply, call in
            call.asked = count
            call.grants = reply.read(Body.Leases.self, into: &call)?.leases.map(\.grant) ?? []
        }
        for grant in call.grants { board.granted(grant, to: id) }
        return call
    }

    /// Lists its leases, as after a restart.
    mutating func listLeases() async -> [Call.Grant] {
        await callWithRetries(.recollect, .GET, "/v1/leases") { reply, call in
            call.grants = reply.read(Body.Listing<Body.Lease>.self, into: &call)?.items.map(\.grant) ?? []
        }.grants
    }

    @discardableResult
    mutating func report(
        _ lease: String, _ rows: [Call.Row], release: Bool = false, attempts: Int = Limits.attempts,
        patience: Double = Limits.callPatience
    ) async -> Call {
        let body = Body.Results(
            results: rows.map { Body.Results.Row(screenName: $0.user, verdict: $0.verdict) }, release: release)
        return await callWithRetries(
            .report, .POST, "/v1/leases/\(lease)/results", body: body, attempts: attempts, patience: patience
        ) { reply, call in
            call.lease = lease
            call.rows = rows
            call.release = release
            guard let answer = reply.read(Body.Reported.self, into: &call) else { return }
            call.accepted = answer.accepted
            call.replayed = answer.replayed
            call.discarded = answer.discarded
            call.rejected = answer.rejected.map(\.screenName)
        }
    }

    mutating func renew(_ lease: String) async {
        _ = await callWithRetries(.renew, .POST, "/v1/leases/\(lease)/renew") { reply, call in
            call.lease = lease
            call.deadline = reply.read(Body.Renewed.self, into: &call)?.deadline.seconds
        }
    }

    mutating func giveBack(_ lease: String) async {
        _ = await callWithRetries(.giveBack, .DELETE, "/v1/leases/\(lease)") { _, call in call.lease = lease }
    }

    /// One verdict for each user. Equal random values give equal verdicts.
    mutating func verdicts(_ users: some Sequence<String>) -> [Call.Row] {
        users.map {
            Call.Row(
                user: $0, verdict: ["dm", "non_dm", "unknown", "protected"][Int.random(in: 0..<4, using: &random)])
        }
    }
}

extension Body.Lease {
    var grant: Call.Grant {
        Call.Grant(
            id: id, service: service, grantedAt: grantedAt.seconds, deadline: deadline.seconds,
            users: users.map(\.screenName))
    }
}

/// The ways in which a volunteer can treat a lease.
extension Volunteer {
    mutating func treat(_ grant: Call.Grant) async {
        switch board.misconduct {
        case .dying: return await comingAgain(grant)
        case .late: return expire(grant)
        case .stranger: return await strange(grant)
        case .lying: return await posing(grant)
        case nil: break
        }
        switch Int.random(in: 0..<100, using: &random) {
        case 0..<45: await whole(grant)
        case 45..<55: await renewed(grant)
        case 55..<63: await giveBack(grant.id)
        case 63..<69: await released(grant)
        case 69..<79: await dying(grant)
        case 79..<83: fallSilent(grant)
        case 83..<87: postpone(grant)
        case 87..<92: await strange(grant)
        case 92..<97: await lying(grant)
        default: await twice(grant)
        }
    }

    /// Reports all users, in one to three parts.
    mutating func whole(_ grant: Call.Grant) async {
        let rows = verdicts(grant.users)
        let size = max(1, rows.count / Int.random(in: 1...3, using: &random))
        for start in stride(from: 0, to: rows.count, by: size) {
            await report(grant.id, Array(rows[start..<min(start + size, rows.count)]))
            await pause(0.01...0.05)
        }
    }

    private mutating func renewed(_ grant: Call.Grant) async {
        let rows = verdicts(grant.users)
        await report(grant.id, Array(rows.prefix(rows.count / 2)))
        await renew(grant.id)
        await pause(0.1...0.5)
        await report(grant.id, Array(rows.dropFirst(rows.count / 2)))
    }

    /// Reports some users and releases the rest.
    private mutating func released(_ grant: Call.Grant) async {
        await report(grant.id, verdicts(grant.users.prefix(grant.users.count / 2)), release: true)
    }

    /// Crashes during a report. In half of the cases it restarts and reports again.
    private mutating func dying(_ grant: Call.Grant) async {
        let rows = verdicts(grant.users)
        await report(grant.id, rows, attempts: 1, patience: random.seconds(0.0005...0.02))
        if random.happens(50) { await report(grant.id, rows) }
    }

    /// Crashes during a report. Then restarts with the same identity, lists its leases and continues.
    private mutating func comingAgain(_ grant: Call.Grant) async {
        await report(grant.id, verdicts(grant.users), attempts: 1, patience: random.seconds(0.0005...0.02))
        await pause(0.05...0.5)
        for held in await listLeases() where held.id == grant.id { await whole(held) }
    }

    /// A clock that is ahead names a deadline that the run would never reach.
    private func deadline(of grant: Call.Grant) -> Double {
        min(grant.deadline, Date().timeIntervalSince1970 + Double(Limits.leaseSeconds))
    }

    /// Waits until the lease has certainly expired, and reports then.
    private mutating func expire(_ grant: Call.Grant) {
        late.append((deadline(of: grant) + Double(Limits.graceSeconds) + random.seconds(Limits.lateBy), grant))
    }

    /// Waits until the lease is over, or nearly, and reports then.
    private mutating func postpone(_ grant: Call.Grant) {
        late.append((deadline(of: grant) + random.seconds(-0.5...Double(Limits.graceSeconds) + 4), grant))
    }

    /// Renews a few times, perhaps after the deadline, and then abandons the lease without a report.
    private mutating func fallSilent(_ grant: Call.Grant) {
        silent.append((Date().timeIntervalSince1970 + renewalPause, grant.id, Int.random(in: 0...6, using: &random)))
    }

    private var renewalPause: Double {
        mutating get { random.seconds(0.5...Double(Limits.leaseSeconds + Limits.graceSeconds) - 0.5) }
    }

    mutating func renewSilent() async {
        let now = Date().timeIntervalSince1970
        let due = silent.filter { $0.due <= now && $0.renewals > 0 }
        silent.removeAll { $0.due <= now || $0.renewals == 0 }
        for (_, lease, renewals) in due where !board.isEnding {
            await renew(lease)
            silent.append((now + renewalPause, lease, renewals - 1))
        }
    }

    mutating func reportLate() async {
        let now = Date().timeIntervalSince1970
        let due = late.filter { $0.due <= now }
        late.removeAll { $0.due <= now }
        for (_, grant) in due { await report(grant.id, verdicts(grant.users)) }
    }

    /// First tries to report under another client's lease, to renew it and to give it back.
    private mutating func strange(_ grant: Call.Grant) async {
        if let other = board.lease(notOf: id, &random) {
            await report(other.id, verdicts(other.users))
            if random.happens(30) { await renew(other.id) }
            if random.happens(30) { await giveBack(other.id) }
        }
        await whole(grant)
    }

    /// Names users that it was not given, and leases that were never granted.
    private mutating func lying(_ grant: Call.Grant) async {
        await report("none-\(number)-\(random.next())", verdicts(grant.users), attempts: 2)
        await report(grant.id, verdicts(grant.users + board.users(2, &random).filter { !grant.users.contains($0) }))
    }

    /// Uses its own secret with another client's id and with an impossible id. Also lies about the lease.
    private mutating func posing(_ grant: Call.Grant) async {
        let other = String(Self.firstID + 1 + number % Limits.volunteers)
        for (method, path, body) in [
            (.PUT, "/v1/clients/\(other)", registration), (.GET, "/v1/leases", nil),
            (.DELETE, "/v1/leases/\(grant.id)", nil),
        ] as [(HTTPMethod, String, Body.Registration?)] {
            await expectRefusal(method, path, token: "\(other).\(secret)", body: body)
        }
        for nobody in ["0", "-1", "18446744073709551616", "1%00"] {
            await expectRefusal(.PUT, "/v1/clients/\(nobody)", token: token, body: registration)
        }
        await lying(grant)
        await whole(grant)
    }

    private mutating func expectRefusal(_ method: HTTPMethod, _ path: String, token: String, body: Body.Registration?)
        async
    {
        let reply = await caller.send(method, path, to: directory.draw(&random), token: token, body: body)
        if reply.outcome == .done {
            board.noteWrongAnswer("\(method) \(path) of \(actor) in another's name was answered \(reply.status ?? 0)")
        }
    }

    /// Two processes with one identity send the same report, concurrently or in sequence.
    private mutating func twice(_ grant: Call.Grant) async {
        let rows = verdicts(grant.users)
        var other = self
        async let second = { () -> Void in await other.report(grant.id, rows) }()
        await report(grant.id, rows)
        await second
    }
}

/// The behaviour of all volunteers during a volunteer fault.
enum Misconduct: Sendable {
    /// They crash during a report and restart with nothing but their credentials.
    case dying
    /// They report after the lease has expired.
    case late
    /// They report under the leases of other clients, and give those leases back.
    case stranger
    /// They use other clients' ids, and name users and leases that they were not given.
    case lying
}
