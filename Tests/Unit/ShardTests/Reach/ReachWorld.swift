import AnswerRules
import HashRing
import Shard
import ShardMessages
import ShardStore
import Testing
import Values

/// Shards with a dataset of accounts on Bluesky, an ordinary volunteer, and two that are vouched for.
///
/// The account `amy` has the handle `amy.example` and the id `did:plc:amy`.
final class ReachWorld {
    struct Account {
        var setting = "following"
        var followsSender = true
        var isFollowedBySender = false
        var isGone = false
        var isOptedOut = false
    }

    let shards: Shards
    let stranger = Volunteer(1)
    let trusted = Volunteer(2)
    let colleague = Volunteer(3)
    var accounts: [String: Account]
    /// Whether a check of a name without an id reports the id.
    var findsIDs = false
    /// The senders that are deactivated.
    var missingSenders: Set = ["nobody"]
    private(set) var id = DatasetID(rawValue: 0)

    private let service = Question.dm.service(on: .bluesky)

    init(_ accounts: [String: Account], shards count: Int = 2, stateVersion: UInt32 = StateVersion.newest) throws {
        self.accounts = accounts
        shards = try Shards(count, stateVersion: stateVersion)
        try shards.configure(service) {
            $0 = Service(name: $0.name, schema: .verdict, platform: .bluesky, state: .active, settings: .init())
        }
        var capability = Capability(usersPerWindow: 1_000_000)
        capability.byID = true
        for volunteer in [stranger, trusted, colleague] { try shards.register(volunteer, capability) }
        for volunteer in [trusted, colleague] { try vouch(volunteer, .given) }
    }

    static func id(_ account: String) throws -> AccountID { try #require(AccountID("did:plc:\(account)")) }
    private static func account(of text: String) -> String {
        String(text.trimmingPrefix("did:plc:").prefix { $0 != "." })
    }

    func vouch(_ volunteer: Volunteer, _ vouching: Vouching) throws {
        try shards.apply(.vouch(volunteer.id, vouching), to: shards.home(of: volunteer.id))
        try settle()
    }

    func settle() throws {
        while shards.hasPendingWork {
            try shards.stepJobs()
            try shards.deliverCarelessly()
        }
    }

    // MARK: The organiser

    var record: DatasetRecord {
        get throws {
            let result = try shards.query(.dataset(.named(#require(DatasetName("people")))))
            guard case .dataset(.records(let records, _)) = result else { throw CheckRefusal.unknownDataset }
            return records[0]
        }
    }

    /// Adds all accounts as the dataset, or replaces it.
    func add(
        from senders: [String]? = ["me"], group: AccountGroup.Kind? = nil, typed: Set<String> = [],
        cells: [String]? = nil, keepingGroup: Bool = false, title: String = "", filed: [Int: FiledContact] = [:],
        groups: DatasetGroup? = nil, filedTitles: [String] = []
    ) throws {
        var change = DatasetChange(questions: [.dm], senders: senders.map(Self.senders))
        change.group = groups ?? group.map { DatasetGroup($0) }
        let old = try? record
        var terms =
            old?.terms?.replaced(by: change, of: old?.id, keepingGroup: keepingGroup, at: shards.now)
            ?? DatasetTerms(change, at: shards.now)
        terms.group?.filedTitles = filedTitles
        let cells =
            cells ?? accounts.keys.sorted().map { "\($0).example" + (typed.contains($0) ? "" : "=did:plc:\($0)") }
        var record = try shards.store(cells, replacing: true)
        for (number, contact) in filed.sorted(by: { $0.key < $1.key }) {
            let handle = name(String(cells[number].prefix { $0 != "=" }))
            try perform(.file(record.id, [Filed(contact, for: number)]), at: shards.shard(of: handle))
        }
        record.title = title
        record.terms = terms
        record.questions = [.dm]
        for shard in shards.ids {
            while try shards.step(.adoptUnder(terms, record.id, .normal), at: shard).next != nil {}
        }
        try shards.step(.publish(record, replacing: true))
        id = record.id
        try settle()
    }

    static func senders(_ names: [String]) -> Senders { Senders(names.map { Sender(name("\($0).example")) }) }

    func change(_ change: DatasetChange) throws {
        shards.advance(seconds: 1)
        try shards.step(.change(record.name, change))
        try settle()
        shards.advance(seconds: 1)
    }

    func recheck() throws {
        var order = DatasetChange()
        order.recheckUpTo = Timestamp(milliseconds: .max)
        try change(order)
    }

    func delete(_ account: String) throws {
        let key = name("\(account).example")
        try shards.apply(.deleteAccount(key, Self.id(account)), to: shards.shard(of: key))
        try settle()
    }

    func revert(_ volunteer: Volunteer, from: Timestamp? = nil) throws {
        try shards.apply(.revert(ClientWork(client: volunteer.id, from: from)), to: shards.home(of: volunteer.id))
        try settle()
    }

    /// Each row as its account, `canWrite`, `why` and its flags.
    func table() throws -> [String] {
        let senders = try record.terms?.senders ?? Senders([])
        return try shards.table(id).compactMap { row in
            row.answer.map { answer in
                let reach = Reach(of: answer, ties: row.facts.ties, from: senders)
                let flags = answer.flags.subtracting([.followingOnly, .optedOut]).text
                let words = [
                    Self.account(of: answer.user.screenName.folded), Reach.word(for: reach.canWrite),
                    reach.why?.rawValue ?? "", flags,
                ]
                return words.filter { !$0.isEmpty }.joined(separator: " ")
            }
        }
    }

    func events() throws -> [[RowEvent.Kind]] { try shards.table(id).map { $0.facts.events.map(\.kind) } }

    func rows(in table: String) throws -> Int64 {
        try shards.ids.reduce(0) {
            try $0 + Connection(image: shards.machine($1).snapshot()).number("SELECT count(*) FROM \(table)")
        }
    }

    // MARK: Volunteers

    /// - Parameter isOld: the volunteer sends neither flags nor names, as the first releases do.
    func checkVerdicts(as volunteer: Volunteer? = nil, isOld: Bool = false) throws {
        let volunteer = volunteer ?? stranger
        while true {
            shards.advance(seconds: 2)
            for id in shards.ids { try shards.apply(.purge, to: id) }
            try settle()
            guard let lease = try shards.lease(volunteer, service: service).first else { return }
            let rows = lease.users.map { result(for: $0, isOld: isOld) }
            try shards.apply(
                .report(lease.id, volunteer.id, volunteer.secret, rows: rows, release: false), to: lease.id.shard)
        }
    }

    private func result(for user: UserReference, isOld: Bool) -> ReportedResult {
        guard let account = accounts[Self.account(of: user.screenName.folded)], !account.isGone else {
            return ReportedResult(screenName: user.screenName, verdict: .nonexistent)
        }
        let verdict: Verdict = account.isOptedOut ? .protected : account.setting == "all" ? .dm : .nonDM
        let id = user.accountID ?? (findsIDs ? try? Self.id(Self.account(of: user.screenName.folded)) : nil)
        var row = ReportedResult(screenName: user.screenName, accountID: id, verdict: verdict)
        guard !isOld else { return row }
        row.foundName = .own
        row.details.flags = account.isOptedOut ? ["optedOut"] : account.setting == "following" ? ["followingOnly"] : []
        return row
    }

    @discardableResult
    func perform(_ command: ReachCommand, at shard: ShardID = DatasetID.catalog) throws -> ReachAnswer {
        try #require(try shards.step(.reach(command), at: shard).reach)
    }

    func lease(_ volunteer: Volunteer, allGroups: Bool = false) throws -> PrivateLeaseRecord? {
        for shard in shards.ids {
            if let lease = try perform(.lease(volunteer.id, allGroups: allGroups), at: shard).lease { return lease }
        }
        return nil
    }

    func report(_ report: PrivateReport, on lease: PrivateLeaseRecord, by volunteer: Volunteer) throws {
        try perform(.report(lease.id, volunteer.id, report), at: lease.id.shard)
        try settle()
    }

    /// The true report on senders or ties.
    func findings(for lease: PrivateLeaseRecord, failing: String? = nil) throws -> PrivateReport {
        var report = PrivateReport()
        for sender in lease.kind == .senders ? lease.senders.map(Self.account) : [] {
            let isMissing = missingSenders.contains(sender)
            report.senders.append(
                try isMissing
                    ? FoundSender(state: .missing)
                    : FoundSender(state: .active, id: Self.id(sender), name: name("\(sender).example")))
        }
        report.ties = try lease.accounts.map { id in
            let account = try #require(accounts[Self.account(of: id.text)])
            let setting = lease.unknownSettings.contains(id) ? account.setting == "following" : nil
            let ties = Ties(
                followsSenders: account.followsSender ? 1 : 0, followedBySenders: account.isFollowedBySender ? 1 : 0,
                acceptsFollowed: setting)
            return PrivateReport.AccountTies(account: id, ties: Self.account(of: id.text) == failing ? nil : ties)
        }
        return report
    }

    /// Returns the accounts that were leased.
    @discardableResult
    func readTies(as volunteer: Volunteer? = nil, failing: String? = nil) throws -> [String] {
        let volunteer = volunteer ?? trusted
        var leased: [String] = []
        while let lease = try lease(volunteer) {
            leased += lease.accounts.map { Self.account(of: $0.text) }
            try report(findings(for: lease, failing: failing), on: lease, by: volunteer)
            shards.advance(seconds: 10)
        }
        return leased.sorted()
    }

    func work() throws {
        try checkVerdicts()
        try readTies()
    }

    /// Reads the group as a volunteer and a node do together.
    ///
    /// - Parameter ending: `nil` if the volunteer stops after these members, so that its lease expires.
    func readGroup(_ members: [String], ending: DatasetGroup.Ending? = .whole, as volunteer: Volunteer? = nil) throws {
        let reader = volunteer ?? trusted
        var lease = try #require(try lease(reader))
        if lease.kind == .senders {
            try report(findings(for: lease), on: lease, by: reader)
            lease = try #require(try self.lease(reader))
        }
        let answer = try perform(.continueReading(lease.id, reader.id, newRows: members.count))
        for (number, member) in zip(answer.firstRow..., members) {
            let user = try UserReference(screenName: name("\(member).example"), accountID: Self.id(member))
            let row = DatasetRow(number: number, user: user, cells: [])
            try perform(
                .addMembers(id, reader.id, reading: answer.reading, [row], uids: [0]),
                at: shards.shard(of: user.screenName))
        }
        guard let ending else { return shards.advance(seconds: 120) }
        shards.advance(seconds: 1)
        var end = PrivateReport()
        end.ending = ending
        try report(end, on: lease, by: reader)
    }

    /// Reads several groups as a volunteer and a node do together.
    ///
    /// - Parameters:
    ///   - endings: without them, every group is whole.
    ///   - title: gets a group's position and its kind.
    func readGroups(
        _ members: [[String]], endings: [DatasetGroup.Ending?]? = nil, optedOut: Int? = nil,
        as volunteer: Volunteer? = nil, title: (Int, AccountGroup.Kind) -> String
    ) throws {
        let reader = volunteer ?? trusted
        var lease = try #require(try lease(reader, allGroups: true))
        if lease.kind == .senders {
            try report(findings(for: lease), on: lease, by: reader)
            lease = try #require(try self.lease(reader, allGroups: true))
        }
        var end = PrivateReport()
        end.optedOut = optedOut
        for (position, members) in members.enumerated() {
            let answer = try perform(.continueReading(lease.id, reader.id, newRows: members.count))
            for (number, member) in zip(answer.firstRow..., members) {
                let user = try UserReference(screenName: name("\(member).example"), accountID: Self.id(member))
                let row = DatasetRow(number: number, user: user, cells: [])
                try perform(
                    .addMembers(
                        id, reader.id, reading: answer.reading, [row], uids: [0], group: answer.groupKeys[position]),
                    at: shards.shard(of: user.screenName))
            }
            let kind = lease.groups[position]
            let ending = (endings ?? lease.groups.map { _ in .whole })[position]
            end.groups.append(
                ending == .refused
                    ? .init(ending: ending) : .init(kind: kind, title: title(position, kind), ending: ending))
        }
        shards.advance(seconds: 1)
        try report(end, on: lease, by: reader)
    }
}
