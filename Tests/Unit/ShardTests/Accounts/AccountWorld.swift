import Coding
import Shard
import ShardMessages
import Testing
import Values

/// A platform whose accounts change their names, and shards whose volunteers look them up.
final class AccountWorld {
    struct Account {
        /// `nil` while the name is broken.
        var name: String?
        var verdict = Verdict.dm
        var follows: [Int] = []
        var isOptedOut = false
    }

    let crawl: Crawl
    /// By id.
    var accounts: [Int: Account] = [:]
    /// Ann, Bob and Eve ask by id. Olga has an older program: she sends no names, leaves out the entries that have none,
    /// and does not see who has opted out.
    let (ann, bob, eve, olga) = (Volunteer(1), Volunteer(2), Volunteer(3), Volunteer(4))
    /// The names in all leases so far.
    private(set) var leased: [String] = []

    var shards: Shards { crawl.shards }

    /// The names get the ids 1, 2, 3 and so on.
    init(
        _ names: [String], shards count: Int = 3, stateVersion: UInt32 = StateVersion.newest,
        _ change: @escaping (inout ServiceSettings) -> Void = { _ in }
    ) throws {
        crawl = try Crawl(shards: count, stateVersion: stateVersion, change)
        for (index, name) in names.enumerated() { accounts[index + 1] = Account(name: name) }
        try upgrade(to: stateVersion, change)
    }

    func upgrade(to version: UInt32 = StateVersion.newest, _ change: (inout ServiceSettings) -> Void = { _ in }) throws
    {
        shards.stateVersion = version
        try shards.configure {
            $0.settings.coolDownSeconds = 0
            change(&$0.settings)
        }
        var capability = Capability(usersPerWindow: 1_000_000)
        try shards.register(olga, capability)
        capability.byID = true
        for volunteer in [ann, bob, eve] { try shards.register(volunteer, capability) }
    }

    static func id(_ number: Int) -> AccountID? { AccountID(String(number)) }

    /// Reports on everything that the volunteer gets.
    func work(
        _ volunteer: Volunteer? = nil, _ service: ServiceName = .dmcheck,
        _ change: (inout ReportedResult) -> Void = { _ in }
    ) throws {
        let volunteer = volunteer ?? ann
        while true {
            shards.advance(seconds: 2)
            for id in shards.ids { try shards.apply(.purge, to: id) }
            try crawl.settle()
            guard let lease = try shards.lease(volunteer, service: service).first else { return }
            try report(lease, by: volunteer, change)
        }
    }

    func report(_ lease: LeaseRecord, by volunteer: Volunteer, _ change: (inout ReportedResult) -> Void = { _ in })
        throws
    {
        leased += lease.users.map(\.screenName.folded)
        let rows = lease.users.map { user in
            var row = result(for: user, hasList: lease.lists != nil, isOld: volunteer == olga)
            change(&row)
            return row
        }
        #expect(try crawl.report(rows, lease, by: volunteer)?.rejected == [])
    }

    private func result(for user: UserReference, hasList: Bool, isOld: Bool) -> ReportedResult {
        var row = ReportedResult(screenName: user.screenName, verdict: .nonexistent, list: hasList ? ListPart() : nil)
        let number =
            user.accountID.flatMap { Int($0.text) } ?? accounts.first { $1.name == user.screenName.folded }?.key
        guard let number, let account = accounts[number] else { return row }
        row.accountID = Self.id(number)
        if !isOld, let found = account.name.map(name) {
            row.foundName = found == user.screenName ? .own : .other(found)
        }
        if account.isOptedOut, !isOld {
            (row.verdict, row.details.flags) = (.protected, ["optedOut"])
        } else if hasList {
            let entries = account.follows.compactMap { other -> UserReference? in
                let shown = accounts[other]?.name ?? (isOld ? nil : "id:\(other)")
                return shown.map { UserReference(screenName: name($0), accountID: Self.id(other)) }
            }
            (row.verdict, row.list) = (.listed, ListPart(related: entries))
        } else {
            row.verdict = account.verdict
        }
        return row
    }

    /// Has a user's list read once more.
    func readList(of user: String, by volunteer: Volunteer? = nil, _ change: (inout ReportedResult) -> Void = { _ in })
        throws
    {
        try crawl.order(user, in: .followings)
        try work(volunteer, .followings, change)
    }

    /// All relations of a user: the name, with `-` before it if the relation is closed.
    func history(of user: String) throws -> [String] {
        try crawl.relations(.from(name(user))).map { ($0.validTo == nil ? "" : "-") + $0.to.folded }.sorted()
    }

    /// Each row as `id name verdict flags`, with `-` for what is missing.
    func table(_ id: DatasetID) throws -> [String] {
        try crawl.settle()
        return try shards.table(id).compactMap(\.answer).map { answer in
            let words = [answer.user.accountID?.text, answer.currentName?.folded, answer.verdict?.name].map {
                $0 ?? "-"
            }
            return (words + answer.flags.inOrder.map(\.rawValue)).joined(separator: " ")
        }
    }

    /// The export of all shards, as `name=id`.
    func users() throws -> [String] {
        try shards.ids.flatMap { id -> [String] in
            guard case .export(let page) = try shards.query(.export(.dmcheck, Page(limit: 1000)), of: id) else {
                return []
            }
            return page.items.map { "\($0.user.screenName)=\($0.user.accountID?.text ?? "")" }
        }.sorted()
    }

    func delete(_ user: String, blocking: Bool = false) throws {
        if blocking { try crawl.apply(.graph(.block(name(user), true)), at: user) }
        try crawl.apply(.deleteUser(name(user)), at: user)
        try crawl.settle()
    }

    /// Whether the text stands anywhere in the shards' tables.
    func stores(_ text: String) throws -> Bool {
        try shards.ids.contains { try shards.machine($0).snapshot().firstRange(of: Array(text.utf8)) != nil }
    }
}
