/// What clients have found about one user for one service. Reverted observations are left out as if they had never
/// been made, unlike in the history of verdicts.
struct Findings {
    /// The observations that decided a verdict, oldest first.
    private(set) var decisions: [Observation] = []
    /// The latest conditional result, unless a verdict came after it.
    private(set) var conditional: Observation?
    /// The votes of the latest check, while they make no verdict.
    private(set) var undecided: [Observation] = []
    /// The state of the latest task.
    private(set) var state: TaskState = .unmarked

    /// Nothing is known.
    init() {}

    /// - Parameter asOf: ignores later observations.
    init(of user: UserRow, for service: ServiceName, asOf: Timestamp? = nil, in store: TaskStore) throws {
        var quorum = Quorum()
        var continues = false
        for task in try store.chain(from: user.last).reversed() where store.service(of: task.key) == service {
            let status: TaskStatus = try store.status(of: task.key)
            let observed: ObservedTask = try store.observed(status)
            if !continues { (quorum, undecided) = (Quorum(), []) }
            (continues, state) = (observed.isMoved, status.state)
            for observation in observed.observations where observation.counts(for: user, asOf: asOf) {
                if quorum.add(observation, redundancy: observed.redundancy) != nil {
                    decisions.append(observation)
                    (conditional, undecided) = (nil, [])
                } else if observation.row.isConditional {
                    conditional = observation
                } else {
                    undecided = quorum.votes.filter { !$0.row.isConditional }
                }
            }
        }
        // A vote that came after the verdict of its check waits for nothing.
        if state == .done { undecided = [] }
    }

    /// Whether the undecided votes differ.
    var isDisputed: Bool { undecided.dropFirst().contains { !$0.row.agrees(with: undecided[0].row) } }

    /// The result that waits for a second client.
    var unconfirmed: Observation? { isDisputed ? nil : undecided.last }

    /// The result to show: the one that counts, else one that waits for a second client.
    var shown: Observation? { conditional ?? decisions.last ?? unconfirmed }

    /// What there is to say about the result.
    var flags: Set<AnswerFlag> {
        var flags = Set((shown?.row.details.flags ?? []).compactMap { AnswerFlag(rawValue: $0) })
        if state == .failed { flags.insert(.failed) }
        if conditional != nil { flags.insert(.conditional) }
        if !undecided.isEmpty { flags.insert(isDisputed ? .disputed : .unconfirmed) }
        if shown?.row.verdict == .skipped { flags.insert(.listSkipped) }
        return flags
    }
}

extension Observation {
    /// Whether it is in force, and about the account that the user stands for now.
    fileprivate func counts(for user: UserRow, asOf: Timestamp?) -> Bool {
        guard !isReverted, asOf.map({ at <= $0 }) ?? true else { return false }
        guard let found = row.account, let stored = user.account else { return true }
        return found.isSameAccount(as: stored)
    }
}

extension AccountID {
    /// Whether the ids are equal, or one is the other with its last digits lost.
    func isSameAccount(as other: AccountID) -> Bool {
        self == other || isRounded(from: other) || other.isRounded(from: self)
    }
}

extension TaskStore {
    /// The findings of the built-in service that answers a question on the user's platform.
    func findings(of user: UserRow, on question: Question, asOf: Timestamp? = nil) throws -> Findings {
        guard let service = user.name.flatMap({ self.service(answering: question, on: $0.platform) }) else {
            return Findings()
        }
        return try Findings(of: user, for: service.name, asOf: asOf, in: self)
    }

    func service(answering question: Question, on platform: Platform) -> Service? {
        context.service(question.service(on: platform)).flatMap {
            $0.platform == platform && question.isAnswered(by: $0) ? $0 : nil
        }
    }
}
