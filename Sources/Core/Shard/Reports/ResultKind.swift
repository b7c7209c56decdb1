import ShardMessages
import Values

/// A kind of result: everything in which one ``Service/Schema`` differs from the others.
///
/// All kinds share leases, account ids, the quorum, counters, history and reverts. An instance takes the rows of one
/// report.
protocol ResultKind {
    /// Whether the row is of this kind and has the data that its verdict needs. Other rows are rejected as malformed.
    static func accepts(_ row: ReportedResult) -> Bool

    /// Whether two observations with the same verdict also have matching data.
    static func agree(_ first: ObservationRow, _ second: ObservationRow) -> Bool

    /// - Parameter isPreview: if set, the instance must write nothing.
    init(_ lease: Lease, for service: ServiceName, context: ShardContext, graph: Graph, isPreview: Bool)

    /// Takes a row for a user that the lease has not reported yet. It may complete or change `observation`.
    func take(_ result: ReportedResult, uid: Int64, observation: inout ObservationRow) throws -> RowOutcome

    /// Whether the row repeats what the lease has reported. `taken` is the lease's observation of the user, if any.
    func isRepeated(_ result: ReportedResult, uid: Int64, taken: ObservationRow?) throws -> Bool
}

enum RowOutcome {
    /// The result is whole and becomes an observation.
    case whole
    /// The row was stored, and more rows for this user will follow.
    case partial
    case replayed
    case conflicting
}

/// A kind whose results fit one row and need no table of their own.
protocol SingleRowKind: ResultKind {
    init()
}

extension SingleRowKind {
    init(_ lease: Lease, for service: ServiceName, context: ShardContext, graph: Graph, isPreview: Bool) { self.init() }

    func take(_ result: ReportedResult, uid: Int64, observation: inout ObservationRow) -> RowOutcome { .whole }

    func isRepeated(_ result: ReportedResult, uid: Int64, taken: ObservationRow?) -> Bool {
        guard let taken, taken.followsChecker == result.followsChecker else { return false }
        return taken.agrees(with: ObservationRow(result, at: taken.position))
    }
}

/// The schema `verdict`: the verdict is the whole result.
struct VerdictKind: SingleRowKind {
    static func accepts(_ row: ReportedResult) -> Bool { !row.hasList && row.verdict.schema == .verdict }
    static func agree(_ first: ObservationRow, _ second: ObservationRow) -> Bool { true }
}

extension Service.Schema {
    var kind: any ResultKind.Type {
        switch self {
        case .verdict: VerdictKind.self
        case .users: ListKind.self
        }
    }
}
