import Coordinator
import HashRing
import ShardMessages
import Values

/// An operator who adds, deletes and rechecks users, and records which changes were acknowledged.
final class UserOperator: SimulatedActor {
    private enum Action {
        case add([ScreenName], marked: Bool)
        case delete(ScreenName)
        case recheck
        case read
    }

    private let caller: Caller
    private let findings: Findings
    /// Users whose last acknowledged change was an addition.
    private(set) var present: Set<ScreenName> = []
    /// Users whose last acknowledged change was a deletion.
    private var absent: Set<ScreenName> = []
    /// Users for which a deletion was ever requested.
    private(set) var everDeleted: Set<ScreenName> = []
    private(set) var known: [ScreenName] = []
    /// The users of the last acknowledged change. A leader that has just been replaced does not know about them.
    private(set) var latest: [ScreenName] = []
    /// The number of additions and deletions requested for each user.
    private var changes: [ScreenName: Int] = [:]
    /// Users with a change that has not been acknowledged yet.
    private var unacknowledged: Set<ScreenName> = []
    /// Users with an addition that may still be applied at any time.
    private var lateAdditions: Set<ScreenName> = []
    /// Users with a deletion that may still be applied at any time.
    private var lateDeletions: Set<ScreenName> = []
    private var pending: [RequestID: Action] = [:]
    private var retry: Action?
    private var added = 0
    private let limit: Int
    /// When set, it only retries unfinished calls.
    var isStopped = false

    /// - Parameter limit: The total number of users to add.
    init(caller: Caller, limit: Int, findings: Findings) {
        self.caller = caller
        self.limit = limit
        self.findings = findings
    }

    // MARK: Requests

    func act(as number: Int, in cluster: SimulatedCluster) {
        defer { cluster.wake(number, after: .milliseconds(Int.random(in: 50...600, using: &cluster.random))) }
        guard pending.isEmpty else { return }
        if let retry {
            self.retry = nil
            return send(retry, as: number, in: cluster)
        }
        guard !isStopped else { return }
        if added < limit, !cluster.random.oneIn(3) {
            return send(.add(batch(in: cluster), marked: true), as: number, in: cluster)
        }
        guard let name = known.randomElement(using: &cluster.random) else { return }
        switch Int.random(in: 0..<4, using: &cluster.random) {
        case 0: send(.delete(name), as: number, in: cluster)
        case 1: send(.recheck, as: number, in: cluster)
        default: send(.read, as: number, in: cluster)
        }
    }

    private func batch(in cluster: SimulatedCluster) -> [ScreenName] {
        let count = Int.random(in: 1...60, using: &cluster.random)
        var names = (0..<count).compactMap { ScreenName("user\(added + $0)") }
        added += count
        known += names
        if let again = known.randomElement(using: &cluster.random) { names.append(again) }
        return names
    }

    private func send(_ action: Action, as number: Int, in cluster: SimulatedCluster) {
        let request: AnyRequest
        switch action {
        case .add(let names, _):
            for name in names { noteChange(of: name) }
            let lane: Lane = cluster.random.oneIn(4) ? .urgent : .normal
            request = AddUsersCall(
                names.map { UserReference(screenName: $0) }, mark: Marking(service: .dmcheck, lane: lane)
            ).by(caller)
        case .delete(let name):
            noteChange(of: name)
            everDeleted.insert(name)
            request = UserDeletionCall(name: name).by(caller)
        case .recheck:
            let names = (0..<5).compactMap { _ in known.randomElement(using: &cluster.random) }
            request = RecheckCall(names, Marking(service: .dmcheck, lane: .normal)).by(caller)
        case .read: request = CountsCall(service: .dmcheck).by(caller)
        }
        if let id = cluster.submit(request, by: number) { pending[id] = action } else { retry = action }
    }

    // MARK: Answers

    func answered(
        _ request: RequestID, _ answer: AnyAnswer, as number: Int, in cluster: SimulatedCluster
    ) {
        guard let action = pending.removeValue(forKey: request) else { return }
        if cluster.wasResubmitted(request) { noteUnknownOutcome(action) }
        handle(answer, to: action)
    }

    func lost(_ request: RequestID, as number: Int, in cluster: SimulatedCluster) {
        guard let action = pending.removeValue(forKey: request) else { return }
        noteUnknownOutcome(action)
        retry = action
    }

    private func handle(_ answer: AnyAnswer, to action: Action) {
        switch (action, answer) {
        case (.add(let names, _), .success):
            latest = names
            for name in names {
                present.insert(name)
                absent.remove(name)
                unacknowledged.remove(name)
            }
        case (.delete(let name), .success), (.delete(let name), .failure(.notFound)):
            latest = [name]
            present.remove(name)
            absent.insert(name)
            unacknowledged.remove(name)
        case (_, .failure(.internalError(let detail))): findings.report("internal error: \(detail)")
        case (_, .failure(.timeout(let outcome))), (_, .failure(.unavailable(let outcome, _, _))):
            if outcome == .unknown { noteUnknownOutcome(action) }
            retry = action
        case (_, .failure(let refusal)): findings.report("the operator was refused: \(refusal)")
        default: break
        }
    }

    // MARK: Expected state

    private func noteChange(of name: ScreenName) {
        unacknowledged.insert(name)
        changes[name, default: 0] += 1
    }

    /// The state that a read must show, until the next change is requested.
    struct ExpectedState: Equatable {
        var exists: Bool
        fileprivate var changes: Int
    }

    /// Returns `nil` if the user's state is uncertain.
    func expectedState(of name: ScreenName) -> ExpectedState? {
        let exists = present.contains(name)
        guard exists || absent.contains(name), !unacknowledged.contains(name), !lateAdditions.contains(name),
            !lateDeletions.contains(name)
        else { return nil }
        return ExpectedState(exists: exists, changes: changes[name] ?? 0)
    }

    /// Records that a lost or resubmitted call may be applied at any later time.
    private func noteUnknownOutcome(_ action: Action) {
        switch action {
        case .add(let names, _): lateAdditions.formUnion(names)
        case .delete(let name): lateDeletions.insert(name)
        case .recheck, .read: break
        }
    }

    /// Checks that acknowledged additions (I2) and deletions (I5) are in effect.
    func audit(_ cluster: SimulatedCluster) throws {
        for name in present.subtracting(unacknowledged).subtracting(lateDeletions).sorted()
        where try cluster.user(name) == nil {
            findings.report("I2: \(name) was acknowledged as added and is not there")
        }
        for name in absent.subtracting(unacknowledged).subtracting(lateAdditions).sorted()
        where try cluster.user(name) != nil {
            findings.report("I5: \(name) was acknowledged as deleted and is there")
        }
    }
}

/// Reads users from random nodes and checks that each read sees all changes acknowledged before it.
final class Reader: SimulatedActor {
    private let caller: Caller
    private let userOperator: UserOperator
    private let findings: Findings
    private var pending: [RequestID: (name: ScreenName, expectedState: UserOperator.ExpectedState)] = [:]
    var isStopped = false

    init(caller: Caller, userOperator: UserOperator, findings: Findings) {
        self.caller = caller
        self.userOperator = userOperator
        self.findings = findings
    }

    func act(as number: Int, in cluster: SimulatedCluster) {
        defer { cluster.wake(number, after: cluster.draw(20...250)) }
        let names = cluster.random.oneIn(2) || userOperator.latest.isEmpty ? userOperator.known : userOperator.latest
        guard !isStopped, pending.count < 8, let name = names.randomElement(using: &cluster.random),
            let expectedState = userOperator.expectedState(of: name)
        else { return }
        if let id = cluster.submit(UserCall(name: name).by(caller), by: number) { pending[id] = (name, expectedState) }
    }

    func answered(
        _ id: RequestID, _ answer: AnyAnswer, as number: Int, in cluster: SimulatedCluster
    ) {
        guard let (name, expectedState) = pending.removeValue(forKey: id),
            userOperator.expectedState(of: name) == expectedState
        else {
            return
        }
        switch answer {
        case .success where !expectedState.exists:
            findings.report("I5: \(name) was deleted, and a later read found it")
        case .failure(.notFound) where expectedState.exists:
            findings.report("I2: \(name) was added, and a later read did not find it")
        default: break
        }
    }

    func lost(_ id: RequestID, as number: Int, in cluster: SimulatedCluster) { pending[id] = nil }
}
