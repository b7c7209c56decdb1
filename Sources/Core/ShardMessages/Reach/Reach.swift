import AnswerRules
import Coding
import Values

extension Reach {
    package init(of answer: AccountAnswer, ties: Ties?, from senders: Senders) {
        self.init(
            of: answer.user, verdict: answer.verdict, flags: answer.flags, ties: ties,
            senders: senders.on(answer.user.screenName.platform).map { ($0.id, $0.label) })
    }
}

extension AccountAnswer {
    package var needsTies: Bool { Reach.needsTies(verdict, on: user.screenName.platform) }
}

/// Something that has happened to an account in one dataset.
package struct RowEvent: Hashable, Sendable, PackedRecord {
    /// The raw values are stored: never renumber them.
    package enum Kind: UInt8, Sendable, CodedByProxy {
        /// The answer `canWrite` was found for the first time, or has changed.
        case canWrite = 1, cannotWrite = 2
        case joined = 3, left = 4
    }

    package let at: Timestamp
    package let kind: Kind

    package init(at: Timestamp, kind: Kind) {
        self.at = at
        self.kind = kind
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(at: coder.next(\.at), kind: coder.next(\.kind))
    }
}

/// The ties and events of a row's account. Unlike verdicts, they are not shared between datasets.
package struct PrivateFacts: Hashable, Sendable, NumberedRecord {
    package var ties: Ties?
    /// The ``Senders/fingerprint`` of the senders that the ties are with.
    package var fingerprint: Int64?
    /// Oldest first.
    package var events: [RowEvent] = []
    /// The times of the changes of `canWrite` that a report of ties has shown. This and the following properties are set
    /// from state version 10 on.
    package var eventsOfTies: [Timestamp] = []
    /// The readings of the group that have flagged the row `new` and `left`.
    package var joinedAt: Timestamp?, leftAt: Timestamp?
    /// What the row's file has said about it, until the catalog has that.
    package var filed: FiledContact?
    /// The keys of the sources that have listed the account in their last whole reading, or since.
    package var groups: [Int] = []
    /// The ticks and marks in any dataset's rows of the same user, until they have an id and go to the catalog.
    package var waiting: Contact?
    /// Whether the verdict is conditional, and an operator's own client has found it.
    package var isOwnCheck: Bool = false

    package init() {}

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var facts = Self()
        facts.ties = try coder.field(1, \.ties)
        facts.fingerprint = try coder.field(2, \.fingerprint)
        facts.events = try coder.rows(3, \.events)
        facts.joinedAt = try coder.field(4, \.joinedAt)
        facts.leftAt = try coder.field(5, \.leftAt)
        facts.filed = try coder.field(6, \.filed)
        facts.eventsOfTies = try coder.rows(7, \.eventsOfTies)
        facts.groups = try coder.rows(8, \.groups)
        facts.waiting = try coder.field(9, \.waiting)
        facts.isOwnCheck = try coder.field(10, \.isOwnCheck)
        return facts
    }
}
