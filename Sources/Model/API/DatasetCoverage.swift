import Foundation
import Values

extension Dataset {
    /// How many entries of a dataset's follower or following lists are stored, and why others are missing.
    public struct Coverage: Model {
        /// Entries that are stored.
        public var read: Int = 0
        /// The number of entries that the profiles state, including those of skipped lists.
        public var expected: Int = 0
        /// Entries that are left out because they have opted out.
        public var hidden: Int = 0
        /// Lists that were not read, because they are longer than `maxConnections`.
        public var skippedLists: Int = 0

        package static let schemaName: String = "DatasetCoverage"
        package static let schemaNote: String =
            "read: entries stored; expected: by the profiles' counts; hidden: opted out; skippedLists: over maxConnections"
        package init() {}

        /// The figures as readable text.
        package var text: String {
            let notes: [String?] = [
                "\(read) of \(expected) entries read",
                hidden > 0 ? "\(hidden) hidden because they have opted out" : nil,
                skippedLists > 0 ? "\(skippedLists) \(skippedLists == 1 ? "list" : "lists") skipped" : nil,
            ]
            return notes.compactMap(\.self).joined(separator: ", ")
        }
    }

    /// Counts accounts by whether a sender can write to them. Accounts without an answer are in neither count.
    public struct ByCanWrite: Model {
        /// Accounts that a sender can write to.
        public var yes: Int = 0
        /// Accounts that no sender can write to.
        public var no: Int = 0

        package static let schemaName: String = "DatasetByCanWrite"
        package init() {}

        package mutating func count(_ canWrite: Bool?, times: Int = 1) {
            if canWrite == true { yes += times } else if canWrite == false { no += times }
        }
    }

    /// One of the groups that each recheck reads again.
    public struct Group: Model {
        /// Its address.
        public var source: String = ""
        /// Its title in the column `groups`; `nil` if the dataset has only this group, or the title is not known yet.
        public var title: String?
        /// How its last reading has ended: `whole`, `cutShort` or `refused`. It is `nil` before the first recheck.
        public var ending: String?
        /// Why that reading was not whole.
        public var fault: String?

        package static let schemaName: String = "DatasetGroup"
        package static let schemaNote: String =
            "title: as in the column groups; ending: of its last reading: whole, cutShort or refused; fault: why it was not whole"
        package init() {}
    }

    /// What the last reading of a dataset's groups has found.
    public struct Members: Model {
        /// Accounts that it has added.
        public var new: Int = 0
        /// Accounts that have left since the reading before it.
        public var left: Int = 0
        /// The time of the reading before it; `nil` if there was none.
        public var since: Date?
        /// Members that it has left out because they have opted out; `nil` if that is not known.
        public var optedOut: Int?

        package static let schemaName: String = "DatasetMembers"
        package static let schemaNote: String =
            "new, left: by the last reading of the group; since: the reading before; optedOut: members that it has left out"
        package init() {}
    }

    /// The progress of one question, counted in accounts.
    public struct QuestionProgress: Model {
        /// Accounts that have an answer.
        public var done: Int = 0
        /// Accounts whose check has failed.
        public var failed: Int = 0
        /// Accounts that wait or are being checked.
        public var waiting: Int = 0
        /// Set for the questions about lists.
        public var coverage: Coverage?

        package static let schemaName: String = "DatasetQuestionProgress"
        package init() {}
    }

    /// The progress of each question that is asked.
    public struct ByQuestion: Model {
        /// Whether the accounts accept direct messages.
        public var dm: QuestionProgress?
        /// Whom the accounts follow.
        public var followings: QuestionProgress?
        /// Who follows the accounts.
        public var followers: QuestionProgress?

        package static let schemaName: String = "DatasetByQuestion"
        package init() {}

        package subscript(question: Question) -> QuestionProgress? {
            get { self[keyPath: Self.path(of: question)] }
            set { self[keyPath: Self.path(of: question)] = newValue }
        }

        /// A line for each question: what is done, and how much of the lists is stored.
        package func lines(ofAccounts accounts: Int) -> [(question: String, text: String)] {
            Question.allCases.compactMap { question in
                guard let part = self[question] else { return nil }
                let notes: [String?] = [
                    "\(part.done) of \(accounts) done", part.failed > 0 ? "\(part.failed) failed" : nil,
                    part.coverage?.text,
                ]
                return (question.rawValue, notes.compactMap(\.self).joined(separator: "; "))
            }
        }

        private static func path(of question: Question) -> WritableKeyPath<Self, QuestionProgress?> {
            switch question {
            case .dm: \.dm
            case .followings: \.followings
            case .followers: \.followers
            }
        }
    }

    package var questionLines: [(question: String, text: String)] { byQuestion?.lines(ofAccounts: accounts) ?? [] }

    /// Says that lists were skipped, and what to do; `nil` if none was.
    package var skippedListsAdvice: String? {
        guard let count = coverage?.skippedLists, count > 0 else { return nil }
        return
            "\(count) \(count == 1 ? "list was" : "lists were") skipped as longer than \(maxConnections ?? 0) entries, so follows are "
            + "missing. To read them, run \"dmcheck dataset set \(name) --max-connections N\" with a higher limit."
    }
}
