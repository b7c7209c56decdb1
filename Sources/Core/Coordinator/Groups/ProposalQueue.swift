import Consensus
import DequeModule

/// A replica's commands on their way through its log, and who waits for the outcome of each.
///
///     unproposed --takeDue, noteProposed--> uncommitted --commit--> applying --takeApplied--> done
///
/// Every method that removes a waiter returns it, so that the caller can answer it.
package struct ProposalQueue<Command: Sendable, Waiter: Sendable>: Sendable {
    /// They are proposed together, so that they share one write.
    private var unproposed: [Command] = []
    /// Whether they are proposed at the next flush.
    package private(set) var isDue: Bool = false
    /// In order of the log, after all of `applying`.
    private var uncommitted: Deque<(index: LogIndex, term: Term, waiter: Waiter)> = []
    /// Committed and handed to the applier, in order of the log.
    private var applying: Deque<(index: LogIndex, committedAt: Duration, waiter: Waiter)> = []

    package init() {}

    /// The commands whose outcome is not known yet.
    package var count: Int { unproposed.count + uncommitted.count + applying.count }
    package var hasUnproposed: Bool { !unproposed.isEmpty }
    package var hasUncommitted: Bool { !uncommitted.isEmpty }
    /// Whether a command waits for the disk or the applier.
    package var isWriting: Bool { !uncommitted.isEmpty || !applying.isEmpty }
    /// When the oldest command that waits for the applier was committed.
    package var oldestCommit: Duration? { applying.first?.committedAt }

    /// Whether exactly the commands up to `index` count as committed.
    package func isCommitted(exactlyThrough index: LogIndex) -> Bool {
        (applying.last?.index ?? .zero) <= index && index < (uncommitted.first?.index ?? index.next)
    }

    // MARK: The usual way

    package mutating func add(_ command: Command) { unproposed.append(command) }

    /// Ends the wait for further commands. Returns whether there is any to propose.
    package mutating func makeDue() -> Bool {
        if hasUnproposed { isDue = true }
        return hasUnproposed
    }

    package mutating func takeDue() -> [Command] { exchange(&isDue, with: false) ? unproposed.takeAll() : [] }

    package mutating func noteProposed(at index: LogIndex, in term: Term, for waiter: Waiter) {
        uncommitted.append((index, term, waiter))
    }

    /// Takes the next committed entry. Returns the waiters whose place in the log another term's entry has taken.
    package mutating func commit(_ index: LogIndex, of term: Term, at now: Duration) -> [Waiter] {
        var overwritten: [Waiter] = []
        while let first = uncommitted.first, first.index <= index {
            uncommitted.removeFirst()
            if first.index == index, first.term == term {
                applying.append((index, now, first.waiter))
            } else {
                overwritten.append(first.waiter)
            }
        }
        return overwritten
    }

    /// Returns the waiter for the entry at `index`, if any, and the earlier ones that have got no outcome.
    package mutating func takeApplied(at index: LogIndex) -> (waiter: Waiter?, skipped: [Waiter]) {
        var skipped: [Waiter] = []
        while let first = applying.first, first.index <= index {
            applying.removeFirst()
            if first.index == index { return (first.waiter, skipped) }
            skipped.append(first.waiter)
        }
        return (nil, skipped)
    }

    // MARK: Giving up

    /// These are in no log, so another leader can safely propose them.
    package mutating func takeUnproposed() -> [Command] { unproposed.takeAll() }
    /// Another leader may still commit these.
    package mutating func takeUncommitted() -> [Waiter] { exchange(&uncommitted, with: []).map(\.waiter) }
    /// The other replicas apply these.
    package mutating func takeApplying() -> [Waiter] { exchange(&applying, with: []).map(\.waiter) }
}
