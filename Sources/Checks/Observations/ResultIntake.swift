/// What differs between the kinds of result while one report is judged. Each ``Service/Schema`` has one such type.
///
/// Everything else is shared: the fence, account ids, the quorum, the counters and the history.
protocol ResultIntake {
    /// Takes a row for a user that the lease has not reported yet. It may complete or change `observation`.
    func take(_ result: ReportedResult, uid: Int64, observation: inout ObservationRows.Row) throws -> IntakeResult

    /// Whether the row repeats what the lease has reported. `taken` is the lease's observation of the user, if any.
    func isRepeated(_ result: ReportedResult, uid: Int64, taken: ObservationRows.Row?) throws -> Bool
}

enum IntakeResult {
    /// The result is whole and becomes an observation.
    case whole
    /// The row was stored, and more rows for this user will follow.
    case partial
    case replayed
    case conflicting
}

/// The schema `verdict`: each row is a whole result.
struct VerdictIntake: ResultIntake {
    func take(_ result: ReportedResult, uid: Int64, observation: inout ObservationRows.Row) -> IntakeResult { .whole }

    func isRepeated(_ result: ReportedResult, uid: Int64, taken: ObservationRows.Row?) -> Bool {
        taken?.agrees(with: result) == true
    }
}

extension Service.Schema {
    /// The intake for one report. That of a preview writes nothing.
    func intake(for lease: Lease, in store: TaskStore, isPreview: Bool) -> any ResultIntake {
        switch self {
        case .verdict: VerdictIntake()
        case .users: ListIntake(lease, in: store, isPreview: isPreview)
        }
    }
}
