import Values

extension Dataset {
    /// How much of some lists is stored.
    public struct Coverage: Model {
        /// Entries that are stored.
        public var read: Int = 0
        /// The sum of the profiles' counts, those of skipped lists included.
        public var expected: Int = 0
        /// Entries that are left out because they have opted out.
        public var hidden: Int = 0
        /// Lists that were not read, because they are longer than `maxConnections`.
        public var skippedLists: Int = 0

        package static let schemaName: String = "DatasetCoverage"
        package static let schemaNote: String =
            "read: entries stored; expected: by the profiles' counts; hidden: opted out; skippedLists: over maxConnections"
        package init() {}

        /// The figures for people.
        package var text: String {
            let notes: [String?] = [
                "\(read) of \(expected) entries read",
                hidden > 0 ? "\(hidden) hidden because they have opted out" : nil,
                skippedLists > 0 ? "\(skippedLists) \(skippedLists == 1 ? "list" : "lists") skipped" : nil,
            ]
            return notes.compactMap(\.self).joined(separator: ", ")
        }
    }

    /// Accounts by whether a sender can begin a conversation with them. Those for which it is not known are in neither count.
    public struct ByCanWrite: Model {
        /// A sender can.
        public var yes: Int = 0
        /// No sender can.
        public var no: Int = 0

        package static let schemaName: String = "DatasetByCanWrite"
        package init() {}

        package mutating func count(_ canWrite: Bool?, times: Int = 1) {
            if canWrite == true { yes += times } else if canWrite == false { no += times }
        }
    }

    /// The accounts of a dataset, by how far one question is.
    public struct QuestionProgress: Model {
        /// Those that have its answer.
        public var done: Int = 0
        /// Those for which it has failed.
        public var failed: Int = 0
        /// Those for which it waits or is being checked.
        public var waiting: Int = 0
        /// Set for the questions about lists.
        public var coverage: Coverage?

        package static let schemaName: String = "DatasetQuestionProgress"
        package init() {}
    }

    /// The progress of each question that is asked.
    public struct ByQuestion: Model {
        /// Whether they accept direct messages.
        public var dm: QuestionProgress?
        /// Whom they follow.
        public var followings: QuestionProgress?
        /// Who follows them.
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
