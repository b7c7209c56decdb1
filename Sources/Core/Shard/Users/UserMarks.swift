import Values

/// Facts about a user that need no column of their own. The bits are stored: never move them.
package struct UserMarks: OptionSet, Sendable {
    package let rawValue: Int

    package init(rawValue: Int) { self.rawValue = rawValue }

    /// A result named another account id.
    static let mismatch: UserMarks = UserMarks(rawValue: 1)
    /// The id is from a check, so a revert can take it back.
    static let foundID: UserMarks = UserMarks(rawValue: 2)
    /// The last check found another name than ``UserRow/ownName``.
    static let renamed: UserMarks = UserMarks(rawValue: 4)
    /// Other users have the same id.
    static let aliases: UserMarks = UserMarks(rawValue: 8)
    /// The user has a ``UserPast``.
    static let past: UserMarks = UserMarks(rawValue: 16)
    /// Only lists have given the id, so a revert can take it back.
    static let listedID: UserMarks = UserMarks(rawValue: 32)
    /// One of its tasks was withdrawn, now or earlier.
    static let withdrawn: UserMarks = UserMarks(rawValue: 64)
    /// An operator has asked for a recheck of this user, in any service, before state version 15.
    static let rechecked: UserMarks = UserMarks(rawValue: 128)
    /// The user may have rows that are ``RowBinding/unbound``.
    static let unboundRows: UserMarks = UserMarks(rawValue: 0x100)
    /// An operator or a crawl has asked for its latest task. It speaks only of tasks without a ``TaskOrigin``.
    package static func ordered(_ question: Question) -> UserMarks { UserMarks(rawValue: 0x200 << question.number) }
    /// The user's task was leased when the last dataset that needed it was removed, before state version 15.
    package static func leftBehind(_ question: Question) -> UserMarks { UserMarks(rawValue: 0x1000 << question.number) }
    /// The user's list waits, but is no work of a crawl. ``ServiceCounts/onlyForDatasets`` counts these marks.
    static func onlyForDatasets(_ question: Question) -> UserMarks { UserMarks(rawValue: 0x8000 << question.number) }
}
