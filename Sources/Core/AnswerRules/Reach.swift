import Coding
import Values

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
    package var acceptsFollowed: Bool?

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
        case open, followsYou, gone, closed, blocked, notFollowing, optedOut, doNotContact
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

    /// - Parameter senders: those on the account's platform, in the order of the bits of `ties`.
    package init(
        of account: NamedAccount, verdict: Verdict?, flags: Set<AnswerFlag>, ties: Ties?,
        senders: [(id: AccountID?, label: String)]
    ) {
        let platform: Platform = account.screenName.platform
        guard !senders.isEmpty else { return }
        if let absence = AccountAbsence(verdict: verdict, isOptedOut: flags.contains(.optedOut)) {
            switch absence {
            case .gone:
                canWrite = false
                why = .gone
            case .optedOut: why = .optedOut
            }
            return
        }
        guard Self.needsTies(verdict, on: platform), let ties else { return }
        let others: [Int] = senders.indices.filter { senders[$0].id != account.accountID }
        let unblocked: [Int] = others.filter { !ties.blocks.has(bit: $0) }
        followsYou = unblocked.contains(where: ties.followsSenders.has)
        youFollow = unblocked.contains(where: ties.followedBySenders.has)
        guard !others.isEmpty else {
            why = .isSender
            return
        }
        let isOpen: Bool = verdict == .dm
        let acceptsFollowed: Bool = flags.contains(.followingOnly) || ties.acceptsFollowed == true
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

    /// Nobody can write to an account that is marked `doNotContact`, whatever the platform allows.
    package static func canWrite(byPlatform answer: Bool?, isMarked: Bool) -> Bool? { isMarked ? false : answer }

    /// This reach for a row with these flags. The mark `doNotContact` comes before any other reason.
    package func respecting(_ flags: Set<AnswerFlag>) -> Reach {
        guard flags.contains(.doNotContact) else { return self }
        var reach: Reach = self
        reach.canWrite = Self.canWrite(byPlatform: canWrite, isMarked: true)
        reach.why = .doNotContact
        reach.via = []
        return reach
    }

    /// Whether an account's ties are needed to decide who can write to it.
    package static func needsTies(_ verdict: Verdict?, on platform: Platform) -> Bool {
        verdict == .dm || verdict == .nonDM || verdict == .protected && platform == .x
    }

    // MARK: Cells

    /// Reads the cells of ``AnswerColumn/reach`` in an earlier answer table; `nil` if they hold no answer of the platform.
    ///
    /// The owner may have deleted some of the columns, and a mark hides the first three. On X, the others and the verdict
    /// still tell them.
    ///
    /// - Parameter sender: the name of the row's only sender.
    package init?(cells: [String], verdict: Verdict? = nil, sender: String? = nil) {
        guard cells.count == AnswerColumn.reach.count else { return nil }
        let answers: [String: Bool] = ["yes": true, "no": false]
        let isMarked: Bool = cells[1] == Reason.doNotContact.rawValue
        let isGone: Bool = AccountAbsence(verdict: verdict, isOptedOut: false) == .gone
        followsYou = answers[cells[3]]
        youFollow = answers[cells[4]]
        if !isMarked {
            canWrite = answers[cells[0]]
            why = Reason(rawValue: cells[1])
            via = cells[2].split(separator: " ").map(String.init)
        }
        if let why {
            if why != .optedOut, why != .isSender { canWrite = why == .open || why == .followsYou }
        } else {
            let hasTies: Bool = followsYou != nil || youFollow != nil
            guard let isOpen = canWrite ?? (hasTies || isMarked && isGone ? verdict.map { $0 == .dm } : nil) else {
                return nil
            }
            canWrite = isOpen
            why = isGone ? .gone : !isOpen ? .closed : followsYou == true ? .followsYou : .open
        }
        if canWrite == true, via.isEmpty, let sender { via = [sender] }
    }

    package static func word(for answer: Bool?) -> String { answer.map { $0 ? "yes" : "no" } ?? "" }
}

extension Int {
    fileprivate func has(bit: Int) -> Bool { self >> bit & 1 == 1 }
}
