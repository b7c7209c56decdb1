import Coding

/// A column that an answer table adds to its owner's. The raw value is the heading.
package enum AnswerColumn: Hashable, Sendable, CaseIterable {
    case accountID, currentName, verdict, canWrite, why, via, followsYou, youFollow, followings, followers
    case checkedAt, changedAt, previousVerdict, flags
    case profile(ProfileField)
    case groups, joinedAt, leftAt

    /// In the table's order. The column `groups` follows `bio`.
    package static let allCases: [AnswerColumn] =
        [.accountID, .currentName, .verdict, .canWrite, .why, .via, .followsYou, .youFollow, .followings, .followers]
        + [.checkedAt, .changedAt, .previousVerdict, .flags]
        + details.flatMap { $0 == bio ? [$0, .groups] : [$0] } + [.joinedAt, .leftAt]

    /// A group's table has these two also without details.
    package static let displayName: AnswerColumn = .profile(.displayName), bio: AnswerColumn = .profile(.bio)

    package var rawValue: String {
        switch self {
        case .accountID: "accountID"
        case .currentName: "currentName"
        case .verdict: "verdict"
        case .canWrite: "canWrite"
        case .why: "why"
        case .via: "via"
        case .followsYou: "followsYou"
        case .youFollow: "youFollow"
        case .followings: "followings"
        case .followers: "followers"
        case .checkedAt: "checkedAt"
        case .changedAt: "changedAt"
        case .previousVerdict: "previousVerdict"
        case .flags: "flags"
        case .profile(let field): field.rawValue
        case .groups: "groups"
        case .joinedAt: "joinedAt"
        case .leftAt: "leftAt"
        }
    }

    package init?(rawValue: String) {
        guard let column = Self.allCases.first(where: { $0.rawValue == rawValue }) else { return nil }
        self = column
    }

    /// The condition under which a table has a column.
    package enum Condition: Hashable, Sendable {
        case always
        case asked(Question)
        case senders
        case details
        /// The table is kept in line with a group.
        case group
        /// Its rows come from more than one group.
        case severalGroups
    }

    /// The prefix for an added column whose heading the owner's file already uses.
    package static let prefix: String = "dmcheck_"
    package static let details: [AnswerColumn] = ProfileField.allCases.map(profile)
    package static let reach: [AnswerColumn] = allCases.filter { $0.condition == .senders }

    package var condition: Condition {
        switch self {
        case .accountID, .currentName, .checkedAt, .flags: .always
        case .verdict, .changedAt, .previousVerdict: .asked(.dm)
        case .canWrite, .why, .via, .followsYou, .youFollow: .senders
        case .followings: .asked(.followings)
        case .followers: .asked(.followers)
        case .profile: .details
        case .joinedAt, .leftAt: .group
        case .groups: .severalGroups
        }
    }
}

/// A word in the column `flags`. The cases are in the order in which they are written.
package enum AnswerFlag: String, Hashable, Sendable, CaseIterable, CodedByProxy {
    case invalid
    /// The cell looks different from the rest of its column, so it may not be meant as an account. It is still looked
    /// up.
    case doubtful
    case notChecked, failed, renamed
    /// What a list's check found, if the question `dm` was not asked.
    case protected, suspended, nonexistent
    case followingOnly, conditional, unconfirmed, disputed, optedOut, listSkipped, listShort, demo
    /// The row's membership in the table's group. `added` is a row that the owner has typed in.
    case new, left, added
    /// The account is ticked in another dataset.
    case contactedElsewhere
    /// The account must never be written to.
    case doNotContact

    package static let membership: Set<AnswerFlag> = [.new, .left, .added]
}

extension Set<AnswerFlag> {
    package var inOrder: [AnswerFlag] { count < 2 ? Array(self) : AnswerFlag.allCases.filter(contains) }

    /// The words, separated by spaces.
    package var text: String { inOrder.map(\.rawValue).joined(separator: " ") }
}
