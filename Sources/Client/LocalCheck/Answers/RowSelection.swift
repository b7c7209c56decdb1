import Datasets
import Values

/// Decides in their order which rows a new table keeps, and counts those that it leaves out.
struct RowSelection {
    /// The rows with a wanted answer that a flag keeps off a work list.
    private(set) var unsure: [AnswerFlag: Int] = [:]
    /// The rows with a wanted answer that are marked `doNotContact`.
    private(set) var marked: Int = 0
    /// The rows with a wanted answer that were contacted. Only `--not-contacted` leaves them out.
    private(set) var contacted: Int = 0
    /// The rows of a work list that have the account of an earlier row. Only `--not-contacted` leaves them out.
    private(set) var repeated: Int = 0
    /// The rows that only their look-up has shown to be excluded.
    private(set) var excepted: Int = 0
    private(set) var kept: Int = 0
    private let filter: RowFilter
    private var offered = OfferedAccounts()

    init(_ filter: RowFilter) { self.filter = filter }

    /// - Parameter answers: the next row's, for each column of accounts.
    mutating func keeps(_ answers: [AnswerCells]) -> Bool {
        guard let best = answers.max(by: { $0.choice < $1.choice }), best.choice != .unwanted else { return false }
        if best.choice == .excepted {
            excepted += 1
        } else if answers.contains(where: \.isMarked) {
            marked += 1
        } else if let flag = best.unsureFlag {
            unsure[flag, default: 0] += 1
        } else if isDue(answers) {
            kept += 1
            return true
        }
        return false
    }

    /// Whether the row stays although it was contacted or is repeated.
    private mutating func isDue(_ answers: [AnswerCells]) -> Bool {
        if answers.contains(where: \.isContacted) {
            contacted += 1
            if filter.notContacted { return false }
        }
        guard filter.isWorkList else { return true }
        var isRepeated: Bool = false
        for case let account? in answers.map(\.account) where offered.repeats(account) { isRepeated = true }
        if isRepeated { repeated += 1 }
        return !isRepeated || !filter.notContacted
    }
}
