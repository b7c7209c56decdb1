/// What the organiser and the volunteers of an ``Outreach`` share.
struct OutreachDesk {
    /// A private lease that has arrived, and whose last report has not been sent.
    struct HeldLease {
        let lease: OutreachAnswer.PrivateLease
        let client: Int
        /// The season and the position of its dataset.
        let season: Int, dataset: Int
        let askedAt: Duration
        /// Whether the operator has begun to withdraw the vouching for its holder, or the clocks were wrong.
        var mayEndEarly: Bool = false

        var duty: ExpectedDataset.Duty? {
            switch lease.kind {
            case .senders: .senders
            case .source, .members: .groups
            case .ties: nil
            }
        }
    }

    private static let leaseMilliseconds: Int64 = 60_000

    var seasons: [Season] = []
    var record = OutreachRecord()
    var isPrivateWorkPaused: Bool = false
    /// Counts the leases that have arrived and the reports that were answered.
    var activity: Int = 0
    /// The next lease of this kind is abandoned.
    var kindToAbandon: OutreachAnswer.PrivateLease.Kind?
    var held: [HeldLease] = []
    /// When the last report of each account's verdict was answered, or will be.
    var lookedUpAt: [String: Duration] = [:]

    mutating func report(_ rule: OutreachViolation.Rule, _ text: String) {
        record.findings.append(OutreachViolation(rule, text))
    }

    /// The season that a name, an id or an address belongs to.
    func season(of text: String) -> Int? { Town.number(in: text).flatMap { seasons.indices.contains($0) ? $0 : nil } }

    /// Checks that no live lease has the work of a new one. Returns the ended leases that it takes over at the catalog.
    mutating func admit(_ new: HeldLease) -> [HeldLease] {
        var ended: [HeldLease] = []
        for old in held where (old.season, old.dataset, old.duty) == (new.season, new.dataset, new.duty) {
            // A new look-up of an account takes it out of its lease on ties.
            let shared = old.lease.accounts.filter {
                new.lease.accounts.contains($0) && lookedUpAt[$0] ?? .zero < min(old.askedAt, new.askedAt)
            }
            if old.mayEndEarly || abs(new.lease.deadline - old.lease.deadline) >= Self.leaseMilliseconds {
                if old.duty != nil { ended.append(old) }
            } else if old.duty != nil || !shared.isEmpty {
                report(.privateLeases, "\(new.lease) is granted while \(old.lease) lives")
            }
        }
        held.removeAll { old in ended.contains { $0.lease.id == old.lease.id } }
        held.append(new)
        record.tally.privateLeases += 1
        return ended
    }
}

/// A volunteer that the operator vouches for. It reports what the ``Town`` shows when a lease arrives.
///
/// A private lease that was abandoned, or whose answer was lost, blocks its work for a minute. So the operator withdraws
/// the vouching for such a volunteer when it has run out of work, and a new client takes its place.
struct OutreachVolunteer {
    private enum Task {
        case call(OutreachCall)
        /// A request for private work before the vouching.
        case askAsStranger
        case report(OutreachCall.Finding, OutreachDesk.HeldLease)
        /// A report under a lease whose work has passed to another.
        case reportLate(OutreachDesk.HeldLease)
    }

    /// After this many empty answers, a volunteer has run out of work.
    private static let idleAnswers: Int = 6
    /// So few that a group has several pages.
    private static let pageSize: Int = 4

    private var client: Int
    /// The step between the numbers of its clients.
    private let stride: Int
    private let waitsForDeadlines: Bool
    private var tasks: [Task] = []
    private var requests: Int = 0
    /// It asks for one kind of work until there is none.
    private var asksForPrivateWork: Bool = false
    private var blocksWork: Bool = false
    private(set) var emptyAnswers: Int = 0

    init(client: Int, stride: Int, waitsForDeadlines: Bool) {
        self.client = client
        self.stride = stride
        self.waitsForDeadlines = waitsForDeadlines
        tasks = arrival
    }

    private var arrival: [Task] {
        [.call(.register(client: client)), .askAsStranger, .call(.vouch(client: client, true))]
    }

    /// Whether it has something to report.
    var isAtWork: Bool {
        tasks.contains { task in
            switch task {
            case .call(.report), .report: true
            case .call, .askAsStranger, .reportLate: false
            }
        }
    }

    mutating func next(_ desk: inout OutreachDesk) -> OutreachCall {
        if tasks.isEmpty { plan(&desk) }
        switch tasks[0] {
        case .call(let call): return call
        case .askAsStranger: return .privateLease(client: client)
        case .reportLate(let old): return .privateReport(client: old.client, lease: old.lease.id, .nothing)
        case .report(let finding, let held):
            if finding.endsLease { desk.held.removeAll { $0.lease.id == held.lease.id } }
            if case .groups = finding, held.lease.kind == .members { desk.change(held) { $0.readings += 1 } }
            return .privateReport(client: client, lease: held.lease.id, finding)
        }
    }

    private mutating func plan(_ desk: inout OutreachDesk) {
        requests += 1
        if blocksWork, emptyAnswers >= Self.idleAnswers, !waitsForDeadlines {
            for index in desk.held.indices where desk.held[index].client == client {
                desk.held[index].mayEndEarly = true
            }
            tasks = [.call(.vouch(client: client, false))]
            client += stride
            blocksWork = false
            tasks += arrival
        } else if desk.isPrivateWorkPaused || !asksForPrivateWork {
            tasks = [.call(.lease(client: client, key: "outreach-\(requests)"))]
        } else {
            tasks = [.call(.privateLease(client: client))]
        }
    }

    /// Returns whether the answer fits the call.
    mutating func take(
        _ answer: OutreachAnswer, _ timing: ExpectedContacts.Timing, at now: Duration, _ desk: inout OutreachDesk
    ) -> Bool {
        switch (tasks.removeFirst(), answer) {
        case (.call(.register), .done), (.call(.vouch), .done): emptyAnswers = 0
        case (.askAsStranger, .privateLease(let lease)):
            if let lease { desk.report(.privateLeases, "nobody vouches for client \(client), and it got \(lease)") }
            // A late copy of the request would come from a vouched client.
            blocksWork = timing.mayRecurUntil != nil
        case (.call(.lease), .leases(let leases)):
            asksForPrivateWork = leases.isEmpty
            emptyAnswers = leases.isEmpty ? emptyAnswers + 1 : 0
            return leases.allSatisfy { lookUp($0.users, under: $0.id, &desk) }
        case (.call(.report(_, _, let lookUps)), .done), (.call(.report(_, _, let lookUps)), .leaseGone):
            desk.noteLookUps(of: lookUps.map(\.user), at: now)
        case (.call(.privateLease), .privateLease(let lease)):
            asksForPrivateWork = lease != nil
            emptyAnswers = lease == nil ? emptyAnswers + 1 : 0
            if timing.mayRecurUntil != nil { blocksWork = true }
            if let lease { return work(under: lease, askedAt: timing.sentAt, &desk) }
        case (.report(let finding, let held), .done): noteEnd(of: finding, held, isStored: true, &desk)
        case (.report(let finding, let held), .leaseGone):
            // An earlier attempt of this report may have ended the lease.
            noteEnd(of: finding, held, isStored: timing.mayRecurUntil != nil, &desk)
            desk.held.removeAll { $0.lease.id == held.lease.id }
            tasks = []
        case (.reportLate, .leaseGone): desk.record.tally.lateReports += 1
        case (.reportLate(let old), .done):
            desk.report(.privateLeases, "a report under \(old.lease) was accepted after its work was granted again")
        default: return false
        }
        return true
    }

    private func noteEnd(
        of finding: OutreachCall.Finding, _ held: OutreachDesk.HeldLease, isStored: Bool, _ desk: inout OutreachDesk
    ) {
        desk.activity += 1
        guard isStored, finding.endsLease, held.lease.kind != .source, let duty = held.duty else { return }
        desk.change(held) { $0.owed.remove(duty) }
    }

    // MARK: Work

    private mutating func lookUp(_ users: [String], under lease: String, _ desk: inout OutreachDesk) -> Bool {
        let lookUps: [OutreachCall.LookUp] = users.compactMap { user in
            guard let town = desk.season(of: user).map({ desk.seasons[$0].town }) else { return nil }
            return town.person(user).map { town.lookUp($0, as: user) }
        }
        desk.noteLookUps(of: users, at: .seconds(Int32.max))
        if !lookUps.isEmpty { tasks.append(.call(.report(client: client, lease: lease, lookUps))) }
        return lookUps.count == users.count
    }

    private mutating func work(under lease: OutreachAnswer.PrivateLease, askedAt: Duration, _ desk: inout OutreachDesk)
        -> Bool
    {
        guard let season = (lease.senders + lease.sources).first.flatMap(desk.season) else { return false }
        let town = desk.seasons[season].town
        let senders = lease.senders.compactMap(town.person)
        let accounts = lease.accounts.compactMap(town.person)
        let groups = lease.sources.compactMap(town.group)
        guard
            [senders.count, accounts.count, groups.count]
                == [lease.senders, lease.accounts, lease.sources].map(\.count)
        else { return false }
        // Only the second dataset has the host's followers, and the host alone as its sender.
        let dataset = senders == [Town.host] || groups == [.followers] ? 1 : 0
        let held = OutreachDesk.HeldLease(
            lease: lease, client: client, season: season, dataset: dataset, askedAt: askedAt)
        desk.activity += 1
        var findings: [OutreachCall.Finding] =
            switch lease.kind {
            case .senders: [.senders(senders.map { town.isShown($0) ? town.profile($0) : nil })]
            case .ties:
                [.ties(senders.allSatisfy(town.isShown) ? accounts.map { town.ties(of: $0, with: senders) } : [])]
            case .source: [.groups(groups.map { town.finding(about: $0, ending: nil) })]
            case .members: Self.reading(of: groups, in: town)
            }
        if desk.kindToAbandon == lease.kind {
            desk.kindToAbandon = nil
            findings = Array(findings.dropLast().prefix(1))
            blocksWork = true
        }
        tasks = desk.admit(held).map(Task.reportLate) + findings.map { .report($0, held) }
        return true
    }

    private static func reading(of groups: [Town.Group], in town: Town) -> [OutreachCall.Finding] {
        let pages: [OutreachCall.Finding] = groups.enumerated().flatMap { position, group in
            let members = town.listed(in: group).map(town.profile)
            return Swift.stride(from: 0, to: members.count, by: pageSize).map {
                OutreachCall.Finding.members(
                    Array(members[$0...].prefix(pageSize)), group: groups.count > 1 ? position : nil)
            }
        }
        return pages + [.groups(groups.map { town.finding(about: $0, ending: town.ending(of: $0)) })]
    }
}

extension OutreachDesk {
    /// Changes the dataset of a lease, unless it was removed.
    fileprivate mutating func change(_ held: HeldLease, _ body: (inout ExpectedDataset) -> Void) {
        guard held.dataset < seasons[held.season].datasets.count else { return }
        body(&seasons[held.season].datasets[held.dataset])
    }

    fileprivate mutating func noteLookUps(of users: [String], at time: Duration) {
        for user in users {
            guard let town = season(of: user).map({ seasons[$0].town }), let person = town.person(user) else {
                continue
            }
            lookedUpAt[town.profile(person).id] = time
        }
        activity += 1
    }
}

extension Town {
    fileprivate func group(_ text: String) -> Group? {
        ([.followers] + Self.lists.map(Group.list)).first {
            text == address(of: $0, by: \.name) || text == address(of: $0, by: \.id)
        }
    }

    fileprivate func finding(about group: Group, ending: OutreachCall.Group.Ending?) -> OutreachCall.Group {
        OutreachCall.Group(address: address(of: group, by: \.id), title: title(of: group), ending: ending)
    }
}

extension OutreachCall.Finding {
    fileprivate var endsLease: Bool { if case .members = self { false } else { true } }
}
