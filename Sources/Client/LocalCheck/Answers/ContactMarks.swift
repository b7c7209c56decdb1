import CommandIO
import Datasets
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
    ///
    /// - Throws: if the file does not tell for certain whom the filter must leave out.
    init(contactedIn inputs: [CheckInput], for plan: CheckPlan) async throws {
        for input in inputs where !input.isOfPages {
            lines.formUnion(input.linesContactedElsewhere)
            do { try await addContacts(in: input, for: plan.filter) } catch let error as TableError {
                throw CommandFailure(plan.source.name, error)
            }
        }
        try await spread(in: inputs)
    }

    private mutating func addContacts(in input: CheckInput, for filter: RowFilter) async throws {
        if filter.isWorkList, let error = input.unknownFlag { throw error }
        let records = RecordColumns(of: input.layout)
        let deciding: [Int] = records.marks + (filter.notContacted ? records.contacts : [])
        let columns = try ContactColumns(of: input.layout)
        guard filter.isWorkList || !deciding.isEmpty || !records.contacts.isEmpty else { return }
        try await input.forEachBatch(withExcepted: true) { batch in
            let rows: [TableRow] = batch.map(\.table).filter { !$0.isBesideList }
            try records.requireValues(in: rows, columns: deciding)
            lines.formUnion(rows.filter { records.contact(in: $0) != .no }.map(\.line))
            if filter.isWorkList { try RecordColumns.requireEveryRefusal(in: rows, of: input.layout) }
            guard filter.notContacted else { return }
            try columns.requireNoUnreadTick(in: rows, of: input.layout) {
                "if \(TableError.quoted($0)) records your contacts, head it contacted, and otherwise give it a heading "
                    + "that says something else"
            }
        }
        guard filter.notContacted, records.contacts.isEmpty, input.markedLines.isEmpty, lines.isEmpty else { return }
        throw TableError(
            "--not-contacted would leave nobody out, because the list has no column contactedAt or contacted; give "
                + "the column of your contacts one of these headings. If you have written to nobody yet, add an "
                + "empty one, or leave --not-contacted out")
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
