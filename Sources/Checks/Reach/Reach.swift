import Coding

/// The follows and blocks between one account and the senders of its platform. Each set has one bit for each sender.
package struct Ties: Hashable, Sendable, PackedRecord {
    /// The senders that the account follows.
    package let followsSenders: Int
    /// The senders that follow the account.
    package let followedBySenders: Int
    /// The senders that block the account or are blocked by it, directly or by a list.
    package let blocks: Int
    /// Whether the account accepts messages from accounts that it follows. It is read only if the verdict does not
    /// tell.
    package internal(set) var acceptsFollowed: Bool?

    package init(followsSenders: Int, followedBySenders: Int, blocks: Int = 0, acceptsFollowed: Bool? = nil) {
        self.followsSenders = followsSenders
        self.followedBySenders = followedBySenders
        self.blocks = blocks
        self.acceptsFollowed = acceptsFollowed
    }

    /// The ties with the owner of a token on X, from the result's field `ties`.
    package init(reported bits: Int) { self.init(followsSenders: bits & 1, followedBySenders: bits >> 1 & 1) }

    /// Whether the account is among the followers or the follows of the sender at this position. A block hides the
    /// follow.
    package func isMember(of group: AccountGroup.Kind, ownerAt position: Int) -> Bool {
        let follows: Int = if case .followers = group { followsSenders } else { followedBySenders }
        return follows.has(bit: position) && !blocks.has(bit: position)
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            followsSenders: coder.next(\.followsSenders), followedBySenders: coder.next(\.followedBySenders),
            blocks: coder.next(\.blocks), acceptsFollowed: coder.next(\.acceptsFollowed))
    }
}

/// Whether the senders can begin a conversation with an account. This is the one place that has the rule.
///
/// A property is `nil` if its value is unknown.
package struct Reach: Hashable, Sendable {
    package enum Reason: String, Sendable, CaseIterable {
        case open, followsYou, gone, closed, blocked, notFollowing, optedOut
        /// The account is the only sender.
        case isSender = "self"
    }

    package private(set) var canWrite: Bool?
    package private(set) var why: Reason?
    /// The names of the senders that can write.
    package private(set) var via: [String] = []
    package private(set) var followsYou: Bool?
    package private(set) var youFollow: Bool?

    package init() {}

    package init(of answer: AccountAnswer, ties: Ties?, from all: Senders) {
        let platform: Platform = answer.user.screenName.platform
        let senders: [Sender] = all.on(platform)
        guard !senders.isEmpty else { return }
        if answer.verdict == .nonexistent || answer.verdict == .suspended {
            canWrite = false
            why = .gone
        } else if answer.flags.contains(.optedOut) {
            why = .optedOut
        } else if answer.needsTies, let ties {
            decide(answer, ties, senders, on: platform)
        }
    }

    private mutating func decide(_ answer: AccountAnswer, _ ties: Ties, _ senders: [Sender], on platform: Platform) {
        let others: [Int] = senders.indices.filter { senders[$0].id != answer.user.accountID }
        let unblocked: [Int] = others.filter { !ties.blocks.has(bit: $0) }
        followsYou = unblocked.contains(where: ties.followsSenders.has)
        youFollow = unblocked.contains(where: ties.followedBySenders.has)
        guard !others.isEmpty else {
            why = .isSender
            return
        }
        let isOpen: Bool = answer.verdict == .dm
        let acceptsFollowed: Bool = answer.flags.contains(.followingOnly) || ties.acceptsFollowed == true
        func isAllowed(_ sender: Int) -> Bool { isOpen || acceptsFollowed && ties.followsSenders.has(bit: sender) }
        via = unblocked.filter(isAllowed).map { senders[$0].label }
        canWrite = !via.isEmpty
        if via.isEmpty {
            why = !isOpen && !acceptsFollowed ? .closed : others.contains(where: isAllowed) ? .blocked : .notFollowing
        } else {
            // X gives the verdict from the sender's point of view. So if the account follows the sender, `dm` does not
            // show that a stranger can write.
            why = !isOpen || platform == .x && followsYou == true ? .followsYou : .open
        }
    }

    // MARK: Cells

    /// Reads the cells of ``AnswerColumn/reach`` in an earlier answer table; `nil` if they hold no answer.
    package init?(cells: [String]) {
        guard cells.count == AnswerColumn.reach.count, let reason = Reason(rawValue: cells[1]) else { return nil }
        let answers: [String: Bool] = ["yes": true, "no": false]
        canWrite = answers[cells[0]]
        why = reason
        via = cells[2].split(separator: " ").map(String.init)
        followsYou = answers[cells[3]]
        youFollow = answers[cells[4]]
    }

    package static func word(for answer: Bool?) -> String { answer.map { $0 ? "yes" : "no" } ?? "" }
}

extension AccountAnswer {
    /// Whether the account's ties are needed to decide who can write to it.
    package var needsTies: Bool {
        verdict == .dm || verdict == .nonDM || verdict == .protected && user.screenName.platform == .x
    }
}

extension Int {
    fileprivate func has(bit: Int) -> Bool { self >> bit & 1 == 1 }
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

    package init() {}

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var facts = Self()
        facts.ties = try coder.field(1, \.ties)
        facts.fingerprint = try coder.field(2, \.fingerprint)
        facts.events = try coder.rows(3, \.events)
        return facts
    }
}
