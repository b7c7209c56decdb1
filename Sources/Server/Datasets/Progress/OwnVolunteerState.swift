import ShardMessages
import Values

/// What to expect from the volunteer of a node that runs with `--work`, while nobody checks a dataset's accounts on Bluesky.
enum OwnVolunteerState {
    /// The node has none.
    case absent
    /// The work was ordered a moment ago, so nothing is wrong yet.
    case starting
    case overdue

    /// What to do when it is overdue.
    static let remedy: String =
        "If that lasts, it cannot reach Bluesky. Then run \"dmcheck work --checker bluesky\" as the operator on a machine that can, "
        + "or press \"Check in this tab\" in the console."

    /// An idle volunteer asks for work at least twice in this time.
    fileprivate static let startSeconds: Int = 60
}

extension DatasetAccess.Environment {
    func ownVolunteer(for record: DatasetRecord) -> OwnVolunteerState {
        guard hasOwnVolunteer else { return .absent }
        guard blueskyWarning == nil else { return .overdue }
        let now: Timestamp = now()
        let recheck: Timestamp? = record.terms?.lastRecheck(at: now, by: clocks)
        let asked: [Timestamp] = record.questions.compactMap { record.terms?.asked($0) }
        let ordered: Timestamp = asked.reduce(max(record.createdAt, recheck ?? record.createdAt), max)
        return now < ordered.adding(seconds: OwnVolunteerState.startSeconds) ? .starting : .overdue
    }
}
