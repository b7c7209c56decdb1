import API
import AnswerRules
import Coding
import ShardMessages
import ShardStore
import Tables
import Values

/// Reduces a dataset's graph to what a picture can show. It counts in a temporary database, so memory stays bounded.
///
/// Only follows from the dataset's own accounts count.
final class NetworkSummary {
    /// With more accounts the picture is unreadable, and with more lines a browser is slow.
    private static let (drawnAccounts, drawnFollows): (Int, Int) = (2000, 100_000)
    private static let ranked: Int = 15
    /// A cell is cut short after so many characters, because the picture only colours by it.
    private static let longestValue: Int = 200

    private let record: DatasetRecord
    /// The own columns whose cells are collected.
    private let columns: [Int]
    private let sql: StatementCache
    private var network = DatasetNetwork()
    /// The followers that are counted and not yet written, by the label of the account that they follow.
    private var followers: [String: (number: Int?, count: Int)] = [:]

    init(of record: DatasetRecord, with columns: [Int], in folder: String) throws {
        self.record = record
        self.columns = columns
        sql = try .scratch(
            in: folder,
            tables: """
                CREATE TABLE inside(id INTEGER PRIMARY KEY, name TEXT, account TEXT, cells BLOB,
                    followedBy INTEGER, follows INTEGER);
                CREATE TABLE outside(name TEXT PRIMARY KEY, followedBy INTEGER) WITHOUT ROWID;
                """)
    }

    /// What the collection must keep of a row: its verdict, its followers, its flags, `canWrite`, and its cells.
    func values(of row: AnswerRow, _ answer: AccountAnswer) -> [String] {
        let followers: Int? = row.profile?.followersCount ?? answer.followers
        return [
            answer.verdict?.name ?? "", followers.map(String.init) ?? "", answer.flags.text,
            Reach.word(for: row.reach.canWrite),
        ]
            + columns.map { String(row.ownCells[$0].text.prefix(Self.longestValue)) }
    }

    /// - Parameter collection: resolved, with the ``values(of:_:)`` of the dataset's rows.
    func summarise(_ collection: FollowCollection, showingOn meter: WorkMeter) async throws -> DatasetNetwork {
        network.title = record.title
        while let nodes = try collection.nextNodes() {
            for case (let number, let name, let account, let values?) in nodes {
                try sql.run("INSERT INTO inside VALUES(?, ?, ?, ?, 0, 0)", number, name, account, values.encoded())
                network.accounts += 1
                let flags: Set<AnswerFlag> = Self.flags(in: values)
                if !flags.isDisjoint(with: [.notChecked, .failed, .listSkipped, .unconfirmed]) {
                    network.unreadLists += 1
                }
                if !values[0].isEmpty, !flags.isDisjoint(with: [.unconfirmed, .disputed, .conditional, .demo]) {
                    network.unsettled += 1
                }
            }
            await Task.yield()
        }
        var edges: FollowEdges = collection.edges(findsNumbers: true)
        meter.begin(upTo: 1, units: collection.sources)
        while let page = try await edges.next() {
            try page.forEach(count)
            if followers.count > AccountDirectory.accountsInMemory { try writeFollowers() }
            meter.advance(by: page.count)
        }
        try writeFollowers()
        try chooseAccounts(from: &edges)
        try rank()
        return network
    }

    private func count(_ follows: FollowEdges.Follows) throws {
        guard let source = follows.source.number else { return }
        for target in follows.targets { followers[target.label, default: (target.number, 0)].count += 1 }
        let inside: Int = follows.targets.count { $0.number != nil }
        try sql.run("UPDATE inside SET follows = ? WHERE id = ?", inside, source)
        network.follows += inside
    }

    private func writeFollowers() throws {
        for (name, (number, count)) in exchange(&followers, with: [:]) {
            if let number {
                try sql.run("UPDATE inside SET followedBy = followedBy + ? WHERE id = ?", count, number)
            } else {
                try sql.run(
                    "INSERT INTO outside VALUES(?1, ?2) ON CONFLICT DO UPDATE SET followedBy = followedBy + ?2", name,
                    count)
            }
        }
    }

    private func chooseAccounts(from edges: inout FollowEdges) throws {
        let chosen: [(id: Int, account: DatasetNetwork.Account)] = try sql.all(
            "SELECT name, account, followedBy, cells, id FROM inside ORDER BY followedBy + follows DESC, id LIMIT ?",
            Self.drawnAccounts
        ) { try ($0[4], Self.account(in: $0)) }
        let keys: [String] = TableWriter.keys(for: record.headings)
        network.columns = columns.map { keys[$0] }
        network.nodes = chosen.map(\.account)
        try chooseFollows(among: Dictionary(uniqueKeysWithValues: zip(chosen.map(\.id), 0...)), from: &edges)
    }

    /// Chooses the follows to draw. If there are too many, it samples them evenly.
    private func chooseFollows(among places: [Int: Int], from edges: inout FollowEdges) throws {
        let names: [String] = network.nodes.map(\.name)
        func forEachPair(_ take: (Int, Int) -> Void) throws {
            for source in names.indices.sorted(by: { names[$0] < names[$1] }) {
                for target in try edges.targets(of: names[source]) {
                    if let place = target.number.flatMap({ places[$0] }) { take(source, place) }
                }
            }
        }
        var all: Int = 0
        var seen: Int = 0
        try forEachPair { _, _ in all += 1 }
        try forEachPair { source, target in
            seen += 1
            if network.edges.count / 2 < seen * min(all, Self.drawnFollows) / all { network.edges += [source, target] }
        }
    }

    private func rank() throws {
        network.inside = try sql.all(
            "SELECT name, account, followedBy, cells FROM inside WHERE followedBy > 0 ORDER BY followedBy DESC, name LIMIT ?",
            Self.ranked
        ) { row in
            var account: DatasetNetwork.Account = try Self.account(in: row)
            account.cells = nil
            return account
        }
        network.outside = try sql.all(
            "SELECT name, followedBy FROM outside ORDER BY followedBy DESC, name LIMIT ?", Self.ranked
        ) { row in
            var account = DatasetNetwork.Account()
            (account.name, account.followedBy) = try (row[0], row[1])
            return account
        }
    }

    private static func flags(in values: [String]) -> Set<AnswerFlag> {
        Set(values[2].split(separator: " ").compactMap { AnswerFlag(rawValue: String($0)) })
    }

    private static func account(in row: StoredRow) throws -> DatasetNetwork.Account {
        let (id, values): (String, [String]) = try (row[1], [String](encoded: row[3] as [UInt8]))
        var account = DatasetNetwork.Account()
        (account.name, account.accountID, account.followedBy) = try (row[0], id.isEmpty ? nil : id, row[2])
        account.verdict = values[0].isEmpty ? nil : values[0]
        account.followers = Int(values[1])
        if flags(in: values).contains(.listSkipped) { account.hasSkippedList = true }
        account.canWrite = values[3].isEmpty ? nil : values[3]
        account.cells = Array(values.dropFirst(4))
        return account
    }
}
