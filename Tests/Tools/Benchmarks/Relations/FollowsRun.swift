import Foundation
import LocalCluster
import Synchronization

/// Measures the processor time that a node pays for follows that arrive page by page, beside a plain SQLite table.
struct FollowsRun {
    private static let pagesOfLongList: Int = 500
    private static let countedLists: Int = 64
    /// A shard announces new work within a second.
    private static let mostEmptyAnswers: Int = 3

    let run: Run
    private(set) var figures: [Figure] = []

    init(run: Run) { self.run = run }

    /// 600,000 follows by default.
    private var owners: Int { run.users * 3 / 2000 }

    /// - Parameter counts: whether to count instructions too, which needs valgrind.
    mutating func measure(quick: Bool, counts: Bool) async throws {
        let usual = try await costs(owners: owners, passes: 2)
        let table = try costOfPlainTable()
        // One list comes from one client, a page at a time. So do the short lists with which it is compared.
        let long = try await costs(owners: 1, pages: Self.pagesOfLongList, isOneByOne: true)[0]
        let short = try await costs(owners: Self.pagesOfLongList / FollowLists.usualPages, isOneByOne: true)[0]
        figures = [
            Figure("followsFirst", usual[0], "s", "processor time for a million follows, in pages of 100"),
            Figure("followsUnchanged", usual[1], "s", "the same lists again, unchanged"),
            Figure("followsPlain", table, "s", "a plain SQLite table with two indexes"),
            Figure("followsShare", usual[0] / table, "times", goal: .atMost(0.7), "the first pass beside that table"),
            Figure("followsLongList", long / short, "times", goal: .atMost(1.5), "a follow in one list of 50,000"),
        ]
        if counts { figures += try await instructions() }
        guard !quick else { return }

        let many = try await costs(owners: 10 * owners)[0]
        figures += [
            Figure("followsTenfold", many / usual[0], "times", goal: .atMost(1.5), "a follow among ten times as many")
        ]
    }

    private static func settings(bucketSize: Int = 4) -> String {
        #"{"maxDepth":0,"maxConnections":100000,"bucketSize":\#(bucketSize)}"#
    }

    /// The processor seconds for a million follows, in each pass over the same lists.
    private func costs(owners: Int, pages: Int = FollowLists.usualPages, passes: Int = 1, isOneByOne: Bool = false)
        async throws -> [Double]
    {
        run.note("the node: \(owners) lists of \(pages) pages")
        defer { try? FileManager.default.removeItem(atPath: run.node(1).data) }
        let settings = Self.settings(bucketSize: isOneByOne ? 1 : 4)
        return try await NodeUnderLoad.with(run, service: FollowLists.service, settings: settings) { node in
            let crew = node.volunteers.prefix(isOneByOne ? 1 : Limits.volunteers)
            let names = FollowLists.owners(0..<owners)
            try await node.add(names, markedFor: FollowLists.service)
            var costs: [Double] = []
            for pass in 0..<passes {
                if pass > 0 { try await node.recheck(names[...]) }
                let before = node.process.figures().processorSeconds
                let follows = try await report(owners: owners, pages: pages, to: node, by: crew)
                try await node.settle()
                costs.append(1e6 * (node.process.figures().processorSeconds - before) / Double(follows))
            }
            return costs
        }
    }

    private func instructions() async throws -> [Figure] {
        let counter = InstructionsRun(run: run)
        defer { try? FileManager.default.removeItem(atPath: run.node(1).data) }
        return try await counter.withNode(["--shards", "1"], service: FollowLists.service, settings: Self.settings()) {
            node in
            let names = FollowLists.owners(0..<Self.countedLists)
            func count(_ number: Int) async throws -> Double {
                try await counter.count(in: node, number: number) {
                    try await report(
                        owners: names.count, pages: FollowLists.usualPages, to: node, by: node.volunteers.prefix(1))
                }
            }
            try await node.add(names, markedFor: FollowLists.service)
            let first = try await count(1)
            try await node.recheck(names[...])
            let goals = Limits.instructionsPerFollow
            return [
                Figure("instructionsPerFollow", first, "", goal: .atMost(goals.first), "instructions for each follow"),
                Figure(
                    "instructionsPerUnchangedFollow", try await count(2), "", goal: .atMost(goals.unchanged),
                    "the same lists again, unchanged"),
            ]
        }
    }

    /// Returns the number of follows.
    private func report(owners: Int, pages: Int, to node: NodeUnderLoad, by crew: ArraySlice<Run.Enrolled>) async throws
        -> Int
    {
        let lists = FollowLists(pages: pages)
        let follows = owners * pages * FollowLists.usersPerPage
        let endpoint = try run.endpoint(of: node.process)
        try await withThrowingDiscardingTaskGroup { group in
            for volunteer in crew {
                group.addTask {
                    var emptyAnswers = 0
                    try await FollowsClient(endpoint: endpoint, token: volunteer.token, lists: lists).work { wasEmpty in
                        emptyAnswers = wasEmpty ? emptyAnswers + 1 : 0
                        return emptyAnswers < Self.mostEmptyAnswers && lists.accepted.load(ordering: .relaxed) < follows
                    }
                }
            }
        }
        guard try await node.done() == owners else { throw LocalFailure("not all \(owners) lists are stored") }
        return follows
    }

    /// It has no log, history, HTTP or JSON, and commits each list.
    private func costOfPlainTable() throws -> Double {
        run.note("raw SQLite: the same lists")
        let process = ProcessInfo.processInfo.processIdentifier
        let before = ProcessFigures(of: process).processorSeconds
        let database = try Database(path: "\(run.folder)/plain.db")
        try database.execute(
            """
            PRAGMA cache_size = -56000;
            CREATE TABLE follows(owner INTEGER, account TEXT, name TEXT, PRIMARY KEY(owner, account)) WITHOUT ROWID;
            CREATE INDEX followers ON follows(account)
            """)

        let insert = try database.prepare("INSERT INTO follows VALUES(?, ?, ?)")
        var follows = 0
        for owner in 0..<owners {
            try database.execute("BEGIN")
            for account in (0..<FollowLists.usualPages).flatMap({ FollowLists.accounts(of: owner, page: $0) }) {
                insert.bind(1, owner)
                insert.bind(2, FollowLists.pool[account].did)
                insert.bind(3, FollowLists.pool[account].handle)
                try insert.run()
                follows += 1
            }
            try database.execute("COMMIT")
        }
        return 1e6 * (ProcessFigures(of: process).processorSeconds - before) / Double(follows)
    }
}
