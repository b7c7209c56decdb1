import CommandIO
import Datasets
import Tables

/// The files that a check writes, once it is certain that it may.
struct CheckFiles: Sendable {
    let table: OutputFile
    let graph: OutputFile?
    /// The input for each of its columns of accounts, if it had to be read to decide that.
    private(set) var inputs: [CheckInput] = []

    init(of plan: CheckPlan) async throws {
        table = try OutputFile(plan.update ?? plan.output)
        graph = try plan.graph.map { try OutputFile($0) }
        try await graph?.requireReplaceable(by: .graph(plan.graphFormat), option: "--graph", force: plan.force)
        let keepsFile: Bool = plan.update != nil || plan.writesOverInput
        if plan.source.origin.isFile, !keepsFile && table.hasContents || !plan.graphColumns.isEmpty {
            if let failure = plan.source.origin.missingAtSign { throw failure }
            inputs = try await CheckInput.columns(of: plan.source)
        }
        if let layout = inputs.first?.layout { try plan.requireGraphColumns(in: layout) }
        try await table.requireReplaceable(
            by: keepsFile ? .sameFile : .answers(AnswerSource(of: plan, input: inputs.first)), option: "-o",
            force: plan.force)
    }
}

extension CheckPlan {
    func requireGraphColumns(in layout: TableLayout) throws(WrongUsage) {
        do {
            _ = try GraphColumns.named(graphColumns, among: layout.headings, accountColumn: layout.accountColumn)
        } catch {
            throw WrongUsage("\(error).")
        }
    }
}
