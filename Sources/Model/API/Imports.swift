import Values

package struct AddUsers: APIOperation {
    package static let endpoint = Endpoint<ImportOutcome>(
        Self(), .POST, "/v1/users", "Add users, and mark them if asked", access: .operator, body: .usersOrStream,
        answers: .json(200, "Counts, and the first rows that were not stored"), problems: [.notFound, .conflict])
    @QueryItem(note: "for a stream: mark its users for this") package var service: ServiceName? = nil
    @QueryItem(.length(1...100), note: "for a stream, instead of service: dm, followings or followers, with commas")
    package var ask: String? = nil
    @QueryItem(note: "for a stream: mark its users with this") package var priority: Lane? = nil
    @QueryItem(.length(1...1000), note: "for a stream: the heading of the column of accounts, or its number from 1")
    package var column: String? = nil
    @QueryItem(.length(1...1000), note: FileReading.idColumnNote) package var idColumn: String? = nil
    @QueryItem(.length(1...100), note: "for a workbook: the name of the sheet; the first if not given")
    package var sheet: String? = nil
    @QueryItem(.length(1...10), note: FileReading.headerRowNote) package var headerRow: String? = nil
    @QueryItem(note: "account ids that differ replace the stored ones") package var replaceAccountIDs = false
    @Field(.rows, note: "at most \(CommonLimits.usersPerRequest); a row that is wrong is an invalid row")
    package var users: [UserReference] = []
    package var mark: Mark?
}

extension Call {
    /// Adds up to 18,000 users. For more, use `ClusterClient.importUsers`.
    ///
    /// - Parameter replaceAccountIDs: Whether a different account id replaces the stored one. Otherwise its row is
    ///   invalid.
    public static func addUsers(
        _ users: [UserReference], mark: Mark? = nil, replaceAccountIDs: Bool = false
    ) -> Self where Answer == ImportOutcome {
        Self(AddUsers(replaceAccountIDs: replaceAccountIDs, users: users, mark: mark))
    }

    /// The head of an import, whose body is a stream.
    package static func importUsers(mark: Mark?, replaceAccountIDs: Bool) -> Self where Answer == ImportOutcome {
        // A query cannot hold an empty mark, but a priority alone means the same.
        let priority: String? = mark == Mark() ? Lane.normal.name : mark?.priority
        return Self(
            AddUsers(ask: mark?.ask, replaceAccountIDs: replaceAccountIDs)
        ) { ($0.$service, $0.$priority) = (mark?.service, priority) }
    }
}

/// Identifies a user. The account id is a string, because JSON numbers can lose digits of 64-bit ids.
public struct UserReference: Model {
    /// An X screen name, or a Bluesky handle. Only a handle has a dot.
    @Field(.valid(.screenName)) public var screenName = ""
    /// The account's id, 1-19 digits (X) or a DID (Bluesky), where it is known.
    @Field(.valid(.accountID)) public var accountID: String? = nil

    package init() {}

    /// Creates a reference to a user.
    public init(screenName: String, accountID: String? = nil) {
        self.screenName = screenName
        self.accountID = accountID
    }
}

/// The tasks to create for added users: for one service, or for questions on each user's own platform. The default is
/// the question `dm`.
public struct Mark: Model {
    /// The service to check them for.
    @Field(.valid(.serviceName), note: "dm on each platform if not given") public var service: String? = nil
    /// Instead of a service: questions such as `dm,followings`.
    @Field(.length(1...100), note: "instead of service: dm, followings or followers, separated by commas")
    public var ask: String? = nil
    /// `normal` (when left out) or `urgent`.
    @Field(.valid(.priority)) public var priority: String? = nil

    package init() {}

    /// Creates a mark.
    public init(service: String? = nil, ask: String? = nil, priority: String? = nil) {
        self.service = service
        self.ask = ask
        self.priority = priority
    }

    /// `nil` if no option is given. The users of a streamed import then get no tasks.
    package var unlessEmpty: Mark? { self == Mark() ? nil : self }
}

/// The result of adding users.
public struct ImportOutcome: Model {
    /// A rejected row.
    public struct InvalidRow: Model {
        /// The row's line, from 1; a CSV's header is line 1.
        public var line = 0
        /// The rejected value, possibly shortened.
        @Always public var value: String? = nil
        /// Why the row was rejected.
        @Field(.valid(.invalidRowReason)) public var reason = ""

        package static let schemaNote = "line: from 1; a CSV's header is line 1, in JSON it is the index + 1"
        package init() {}

        package init(line: Int, value: String, reason: String) {
            self.init()
            (self.line, self.value, self.reason) = (line, value, reason)
        }
    }

    /// New users.
    public var added = 0
    /// Users that already existed.
    public var existing = 0
    /// New tasks.
    public var marked = 0
    /// Tasks that had ended before, so that marking them has done nothing; `nil` if there are none.
    public var checkedBefore: Int? = nil
    /// Users of another platform than the service's: stored, but not marked. `nil` from a node that knows only X.
    @Always public var unsuitableCount: Int? = nil
    /// Rows that were not taken.
    public var invalidCount = 0
    /// The first 100 rejected rows.
    public var invalid: [InvalidRow] = []
    /// For a file: the heading of the column that the accounts were read from.
    public var accountColumn: String? = nil
    /// For a file with doubtful cells or hints: how it was read.
    public var reading: FileReading? = nil

    package static let schemaName = "Addition"
    package static let schemaNote =
        "invalid: the first 100 rows that were not stored; checkedBefore: tasks that had ended, and are not repeated; "
        + "unsuitableCount: users of another platform than the service's, stored but not marked"
    package init() {}
}
