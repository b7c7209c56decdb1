import ShardMessages
import Tables
import Values

/// The accounts that a file marks `doNotContact`, or those that it records as contacted. Either holds for every row of
/// its account, and for every account in its row.
struct ContactMarks: Sendable {
    private var lines: Set<Int> = []
    private var ids: Set<AccountID> = []
    /// The last known names of the marked accounts, and those of them whose rows have no id.
    private var names: Set<ScreenName> = [], namesWithoutID: Set<ScreenName> = []
    private var roundedIDs: [ScreenName: RoundedID] = [:]

    init() {}

    /// Those who must never be written to.
    ///
    /// - Parameter inputs: the same file, read for each column of accounts.
    init(in inputs: [CheckInput]) async throws {
        lines = Set(inputs.flatMap(\.markedLines))
        try await spread(in: inputs)
    }

    /// Those who have a tick in a column of contacts, or the flag `contactedElsewhere`.
    init(contactedIn inputs: [CheckInput]) async throws {
        for input in inputs where !input.isOfPages {
            lines.formUnion(input.linesContactedElsewhere)
            let records = RecordColumns(of: input.layout)
            guard records.hasContacts else { continue }
            try await input.forEachBatch(withExcepted: true) { rows in
                lines.formUnion(
                    rows.map(\.table).filter { !$0.isBesideList && records.contact(in: $0) != .no }.map(\.line))
            }
        }
        try await spread(in: inputs)
    }

    /// Finds the accounts of the lines that are known so far.
    private mutating func spread(in inputs: [CheckInput]) async throws {
        guard !lines.isEmpty else { return }
        var before: Int
        // With two columns, a mark can pass from an account to another row, and there to the other column's account.
        repeat {
            before = lines.count
            for input in inputs {
                try await input.forEachBatch(withExcepted: true) { rows in
                    for row in rows where !row.isNewcomer && cover(row, as: nil) { add(row) }
                }
            }
        } while inputs.count > 1 && lines.count > before
    }

    private mutating func add(_ row: InputRow) {
        lines.insert(row.table.line)
        guard let user = row.table.user else { return }
        let name: ScreenName = row.table.earlierAnswer?.currentName ?? user.screenName
        names.insert(name)
        if let id = user.accountID {
            ids.insert(id)
        } else if let rounded = row.roundedID {
            roundedIDs[name] = rounded
        } else {
            namesWithoutID.insert(name)
        }
    }

    /// - Parameter answer: what this check has found, if it has come that far.
    func cover(_ row: InputRow, as answer: AccountAnswer?) -> Bool {
        if lines.contains(row.table.line) { return true }
        guard !names.isEmpty, let user = answer?.user ?? row.table.user else { return false }
        let name: ScreenName = (answer ?? row.table.earlierAnswer)?.currentName ?? user.screenName
        guard let id = user.accountID else { return names.contains(name) }
        // A newcomer may be a marked account that was renamed after its id was rounded.
        return ids.contains(id) || namesWithoutID.contains(name) || roundedIDs[name]?.fits(id) == true
            || row.isNewcomer && roundedIDs.values.contains { $0.fits(id) }
    }
}
