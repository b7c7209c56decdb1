import Consensus
import ShardMessages
import Values

/// A replica's linearizable reads, and how fresh its data is for stale ones. Both rest on Raft's ReadIndex.
///
///     unasked --takeUnasked, noteAsked--> asked --noteAnswer--> confirmed --takeReadable--> done
package struct ReadQueue<Question: Sendable>: Sendable {
    private struct Batch: Sendable {
        let id: ReadID
        /// The read index; `nil` until Raft has confirmed it.
        var index: LogIndex?
        let questions: [Question]
    }

    /// The next flush requests one read index for all of them.
    private var unasked: [Question] = []
    /// They wait for their read index, or for the entries up to it to reach the applier.
    private var batches: [Batch] = []
    /// The pending request that was sent with this leader's last heartbeat, and its start.
    private var confirming: (id: ReadID, asked: Moment)?
    /// The result of the last such request.
    package private(set) var confirmed: Announcement.Confirmation?
    private var safeTime: SafeTime = SafeTime()

    package init() {}

    // MARK: Linearizable reads

    package var isEmpty: Bool { unasked.isEmpty && batches.isEmpty }

    package mutating func add(_ question: Question) { unasked.append(question) }

    package mutating func takeUnasked() -> [Question] { unasked.takeAll() }

    package mutating func noteAsked(_ id: ReadID, for questions: [Question]) {
        batches.append(Batch(id: id, index: nil, questions: questions))
    }

    /// Takes the result of a ReadIndex request. Without an index, it returns the questions, which must go to another leader.
    package mutating func noteAnswer(to id: ReadID, index: LogIndex?, handedOut: LogIndex) -> [Question] {
        if let (pending, asked) = confirming, pending == id {
            confirming = nil
            guard let index else { return [] }
            confirmed = Announcement.Confirmation(index: index.rawValue, at: asked.wall.onCalendar)
            learn(SafeTime.Confirmation(index: index, moment: asked.monotonic), handedOut: handedOut)
        } else if let place = batches.firstIndex(where: { $0.id == id }) {
            guard let index else { return batches.remove(at: place).questions }
            batches[place].index = index
        }
        return []
    }

    /// Removes and returns the questions whose read index has reached the applier.
    package mutating func takeReadable(handedOut: LogIndex) -> [Question] {
        var readable: [Question] = []
        for batch in batches.takeAll() {
            if let index = batch.index, index <= handedOut {
                readable += batch.questions
            } else {
                batches.append(batch)
            }
        }
        return readable
    }

    package mutating func takeAll() -> [Question] { unasked.takeAll() + batches.takeAll().flatMap(\.questions) }

    // MARK: Stale reads

    package var isConfirming: Bool { confirming != nil }

    package mutating func noteConfirming(_ id: ReadID, at now: Moment) { confirming = (id, now) }

    package mutating func learn(_ confirmation: SafeTime.Confirmation, handedOut: LogIndex) {
        safeTime.learn(confirmation, handedOut: handedOut)
    }

    /// The time up to which the replica is known to have all committed entries.
    package func safeTime(handedOut: LogIndex) -> Duration? { safeTime.moment(handedOut: handedOut) }
}
