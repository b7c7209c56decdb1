import CommandIO
import Datasets
import Files
import Foundation
import Tables
import Values

/// What an answer table is made from: a file that stays, a dataset, or nothing of the owner's.
package struct AnswerSource {
    typealias Rows = (TableLayout, [TableRow]) -> Void

    let filter: RowFilter
    /// The heading of the column of accounts, if it is known.
    let accountHeading: String?
    /// Whether `--update` does what the command was meant to do, and keeps the owner's work.
    private(set) var suitsUpdate: Bool = false
    /// The encoding that the table is written in, if an option names it.
    private(set) var encoding: String?
    /// Passes on all rows, before any filter.
    let read: (Rows) async throws -> Void

    /// - Parameter export: writes the dataset's whole answer table.
    package init(
        accountHeading: String, filter: RowFilter,
        export: @escaping (_ write: ([UInt8]) async throws -> Void) async throws -> Void
    ) {
        self.filter = filter
        self.accountHeading = accountHeading
        read = { each in
            let file: ScratchFile = try .nameless(in: KeptWork.parent())
            try await export { try file.write($0) }
            _ = try await Replacement.readAnswers(in: file, accountHeading: accountHeading, each: each)
        }
    }

    /// - Parameter input: the file of the check; `nil` for groups and names.
    init(of plan: CheckPlan, input: CheckInput?) {
        let dropsRows: Bool = plan.filter.leavesRowsOut || !plan.source.exceptions.isEmpty
        // A pipe may come from the very file that is replaced, so only the rows that are written stay.
        let doRowsStay: Bool = !dropsRows || FileState(at: plan.source.file) != nil
        filter = plan.filter
        accountHeading = input?.heading
        suitsUpdate = plan.source.origin.groups != nil && !dropsRows
        encoding = plan.isLikeInput ? plan.source.choices.encoding : nil
        read = { each in
            guard let input else { return }
            each(input.layout, [])
            guard doRowsStay else { return }
            try await input.forEachBatch(withExcepted: true) { each(input.layout, $0.map(\.table)) }
        }
    }
}
