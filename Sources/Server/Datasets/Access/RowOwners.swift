import AnswerRules
import Coding
import Coordinator
import ShardMessages
import ShardStore
import Values

/// Finds the users that the cluster already has for the rows of an upload. A row is then stored with that user, so its account
/// keeps one state and one history, under whichever name it comes.
///
/// - A row with an id goes to a user with that id. If there is none yet, all rows with the id share the user of the first.
/// - A row with only a name keeps the user that the name has in the dataset which is being replaced.
/// - Otherwise it goes to the account that was last seen under the name, if that was within `maxAge`.
///
/// Any other row goes to the shard of its name, which has it looked up.
struct RowOwners: Sendable {
    private let finder: AccountFinder
    private let terms: DatasetTerms
    private let clocks: ClockHistory
    private let replaced: DatasetID?
    /// The rows of the replaced dataset that are stored with another user than the one under their name. Only renamed
    /// accounts have such rows.
    private var moved: [ScreenName: UserAddress] = [:]
    private let newAccounts: NewAccounts

    init(under terms: DatasetTerms, replacing replaced: DatasetID?, with access: DatasetAccess) async throws {
        finder = AccountFinder(access: access)
        self.terms = terms
        clocks = access.environment.clocks
        self.replaced = replaced
        newAccounts = NewAccounts(folder: access.environment.scratchFolder)
        try await finder.catchUp()
        guard let replaced else { return }
        for shard in try await access.shards() {
            var next: Int? = 0
            while let first = next {
                let page: PastResult = try await finder.past(.movedRows(replaced, from: first), of: shard)
                for row in page.movedRows where moved[row.writtenName] == nil {
                    moved[row.writtenName] = UserAddress(shard: shard, uid: row.uid)
                }
                next = page.next
            }
        }
    }

    func assign(_ rows: inout [DatasetRow]) async throws {
        let named: [(place: Int, label: ScreenName)] = rows.indices.compactMap { place in
            rows[place].user.map { (place, $0.accountID.map { ScreenName(id: $0) } ?? $0.screenName) }
        }
        var unknownIDs: [(place: Int, label: ScreenName)] = []
        for ((place, label), found) in try await zip(named, finder.find(named.map(\.label), keptIn: replaced)) {
            rows[place].knownUser =
                label.isID
                ? owner(ofID: label, named: rows[place].user?.screenName, found) : owner(ofName: label, found)
            if label.isID, !found.users.contains(where: { $0.state.mention.account == label.id }) {
                unknownIDs.append((place, label))
            }
        }
        if !unknownIDs.isEmpty { rows = try await newAccounts.shareUsers(among: rows, at: unknownIDs) }
    }

    private func owner(ofID label: ScreenName, named name: ScreenName?, _ found: AccountFinder.Found) -> UserAddress? {
        let users: [(address: UserAddress, state: UserState)] = found.users.filter {
            $0.state.mention.account == label.id
        }
        // If a user is stored under this name, the name's shard finds it itself, and may learn its id from the row.
        guard !users.contains(where: { $0.state.key == name }) else { return nil }
        return users.max { $0.state.mention.at < $1.state.mention.at }?.address
    }

    private func owner(ofName name: ScreenName, _ found: AccountFinder.Found) -> UserAddress? {
        if let kept = found.kept ?? moved[name] { return kept }
        guard
            let (address, state) = found.users.filter({ $0.state.mention.name == name })
                .max(by: { $0.state.mention.at < $1.state.mention.at }),
            state.hasName, state.mention.account != nil, state.key != name,
            terms.questions.allSatisfy({
                terms.freshness(for: $0, on: name.platform, by: clocks).accepts(state.mention.at)
            })
        else { return nil }
        return address
    }
}

/// Remembers the first name of each id that is new to the cluster, so that an account with several names in one file is
/// looked up once. The names are in a temporary database, because a file may have millions of rows.
private actor NewAccounts {
    private let folder: String
    private var database: StatementCache?

    init(folder: String) { self.folder = folder }

    /// Returns the rows, in which each repeated id has the user of its first row.
    ///
    /// - Parameter ids: the positions of the rows with a new id, each with that id in the form `id:ID`.
    func shareUsers(among rows: [DatasetRow], at ids: [(place: Int, label: ScreenName)]) throws -> [DatasetRow] {
        let sql: StatementCache =
            try database
            ?? .scratch(in: folder, tables: "CREATE TABLE names(id TEXT PRIMARY KEY, user BLOB) WITHOUT ROWID;")
        database = sql
        var rows: [DatasetRow] = rows
        for (place, label) in ids {
            // A spreadsheet can round the ids of two people to the same number. A check then tells them apart by name.
            guard let user = rows[place].user, label.id?.mayBeRounded == false, let id = label.id?.text else {
                continue
            }
            let first: UserReference? = try sql.first("SELECT user FROM names WHERE id = ?", id) {
                try UserReference(encoded: $0[0])
            }
            if first == nil {
                try sql.run("INSERT INTO names VALUES(?, ?)", id, user.encoded())
            } else if first?.screenName != user.screenName {
                rows[place].user = first
                rows[place].writtenName = user.screenName
            }
        }
        return rows
    }
}
