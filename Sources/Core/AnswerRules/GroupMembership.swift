import Values

/// Where a row stands with its table's groups. This is the one place that decides the flags `new`, `left` and `added`.
///
/// Absence from a reading proves little: the platform also leaves out accounts that are gone, and a list can end early
/// without an error. So an account has left only if a later check shows it, and its ties with the group's owner agree.
package struct GroupMembership: Hashable, Sendable {
    /// What a reading says about a row and one of the groups.
    package struct Standing: Hashable, Sendable {
        package let listing: Listing
        package let ownerTies: OwnerTies
        /// Whether the row's earlier ties already showed that the account was no member.
        package let wasStranger: Bool

        package init(listing: Listing, ownerTies: OwnerTies, wasStranger: Bool = false) {
            self.listing = listing
            self.ownerTies = ownerTies
            self.wasStranger = wasStranger
        }

        /// Whether the row's column `groups` names the group after the reading.
        package func isNamed(wasNamed: Bool) -> Bool {
            listing == .listed || ownerTies == .member || listing == .notReached && wasNamed
        }
    }

    /// What is known about a row after a reading of all groups.
    package struct Evidence: Hashable, Sendable {
        package let listing: Listing
        package let presence: Presence
        package let ownerTies: OwnerTies
        /// Whether the owner has typed the row in, so that no reading has had the chance to show it.
        package let isTypedIn: Bool
        /// Whether the row's earlier ties already showed that the account was no member.
        package let wasStranger: Bool

        /// A member of any group is a member. An account is missing only if every group was read whole and lacks it.
        package init(in groups: [Standing], presence: Presence, isTypedIn: Bool) {
            listing = [.listed, .notReached].first(where: groups.map(\.listing).contains) ?? .missing
            ownerTies = [.member, .notRead, .stranger].first(where: groups.map(\.ownerTies).contains) ?? .unavailable
            wasStranger = groups.allSatisfy(\.wasStranger)
            self.presence = presence
            self.isTypedIn = isTypedIn
        }

        package var showsMember: Bool { listing == .listed || ownerTies == .member }
    }

    /// What the reading says about the account.
    package enum Listing: Hashable, Sendable, CaseIterable {
        case listed
        case missing
        /// It was not listed, but the reading was cut short, or the group could not be read.
        case notReached
    }

    /// What a check after the reading says about the account.
    package enum Presence: Hashable, Sendable, CaseIterable {
        case shown
        /// It is gone or has opted out, or the check could not tell.
        case notShown
        case notChecked

        package init(showsProfile: Bool, verdict: Verdict?) {
            self = showsProfile && verdict != .unknown ? .shown : .notShown
        }
    }

    /// What the account's ties with the owner of followers or follows say.
    package enum OwnerTies: Hashable, Sendable, CaseIterable {
        case member
        case stranger
        case notRead
        /// No ties can tell: the group is of another kind, or ties with its owner are never read.
        case unavailable

        /// - Parameter position: the owner's place among the senders of the ties.
        package init(_ ties: Ties?, of group: AccountGroup.Kind, ownerAt position: Int) {
            self = ties.map { $0.isMember(of: group, ownerAt: position) ? .member : .stranger } ?? .notRead
        }
    }

    /// Whether the last reading has added the row.
    package let isNew: Bool
    package let hasLeft: Bool
    /// Whether the owner has typed in an account that was not in the group. That never changes again.
    package let isAdded: Bool

    package init(isNew: Bool = false, hasLeft: Bool = false, isAdded: Bool = false) {
        self.isNew = isNew
        self.hasLeft = hasLeft
        self.isAdded = isAdded
    }

    /// The membership that a row of an earlier answer table states.
    package init(flags: Set<AnswerFlag>) {
        self.init(isNew: flags.contains(.new), hasLeft: flags.contains(.left), isAdded: flags.contains(.added))
    }

    /// The membership of an existing row after a further reading; `nil` while a check or ties are missing to decide it.
    package func after(_ evidence: Evidence) -> GroupMembership? {
        guard !evidence.showsMember else { return GroupMembership(isAdded: isAdded) }
        guard !isAdded, !evidence.isTypedIn else { return GroupMembership(isAdded: true) }
        guard evidence.listing == .missing && !evidence.wasStranger || hasLeft else { return GroupMembership() }
        return switch evidence.presence {
        case .notChecked: nil
        case .notShown: GroupMembership()
        case .shown: evidence.ownerTies == .notRead ? nil : GroupMembership(hasLeft: true)
        }
    }

    /// - Parameter showsProfile: whether the account exists and has not opted out. Otherwise it is not said to have left.
    package func flag(showsProfile: Bool) -> AnswerFlag? {
        if isAdded { return .added }
        if hasLeft { return showsProfile ? .left : nil }
        return isNew ? .new : nil
    }
}
