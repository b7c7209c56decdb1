import Foundation
import Values

package struct ListUsers: APIOperation {
    package static let endpoint = Endpoint<Page<UserRow>>(
        Self(), .GET, "/v1/users", "Users by state", access: .operator, answers: .json(200, "A page of users"),
        problems: [.notFound])
    @QueryItem(note: "dm on each platform if not given") package var service: ServiceName? = nil
    @QueryItem package var state: TaskState? = nil
    @QueryItem package var priority: Lane? = nil
    @QueryItem(.valid(.namePrefix), note: "id: lists the accounts without a name, which are otherwise left out")
    package var prefix: String? = nil
    @QueryItem(note: "true: only users for whom a client reported another account id, or whose id others have too")
    package var possiblyRenamed =
        false
}

package struct ShowUser: APIOperation {
    package static let endpoint = Endpoint<UserRecord>(
        Self(), .GET, "/v1/users/{screenName}", "A user's record, now or at a given time", access: .operator,
        answers: .json(200, "The user"), problems: [.notFound])
    @Path package var screenName: ScreenName = .blank
    @QueryItem(note: "verdicts and relations valid then") package var asOf: Timestamp? = nil
    @QueryItem(note: "true: answer even if other shards than the user's are down") package var partial: Bool = false
}

package struct ListUserEvents: APIOperation {
    package static let endpoint = Endpoint<Page<Event>>(
        Self(), .GET, "/v1/users/{screenName}/events", "Everything that happened to a user, in order",
        access: .operator, answers: .json(200, "A page of events"), problems: [.notFound])
    @Path package var screenName: ScreenName = .blank
}

package struct ListRelations: APIOperation {
    package static let endpoint = Endpoint<Page<Relation>>(
        Self(), .GET, "/v1/users/{screenName}/relations", "Who is in a user's lists, and whose lists contain the user",
        access: .operator, answers: .json(200, "A page of relations"), problems: [.notFound, .conflict])
    @Path package var screenName: ScreenName = .blank
    @QueryItem(note: "all if not given") package var service: ServiceName? = nil
    @QueryItem(note: "both if not given") package var direction: RelationDirection? = nil
    @QueryItem(note: "relations valid then; all, also closed ones, if not given") package var asOf: Timestamp? = nil
}

package struct ShowOwner: APIOperation {
    package static let endpoint: Endpoint<NameOwner> = Endpoint(
        Self(), .GET, "/v1/users/{screenName}/owner", "The account that deleting this name would erase",
        access: .operator, answers: .json(200, "The account, as far as it is known"), problems: [.conflict])
    @Path package var screenName: ScreenName = .blank
}

/// The account that a name means.
package struct NameOwner: Model {
    package var isKnown: Bool = false
    package var accountID: String?
    package var screenName: String?
    package var lastSeenAt: Date?
    package var doNotContact: Bool?

    package static let schemaNote: String =
        "isKnown: a user or a list has it; screenName: the last name that a check or a list has seen, at lastSeenAt; "
        + "doNotContact: true if it is marked, so that deleting it blocks it"
    package init() {}
}

package struct DeleteUser: APIOperation {
    /// The field of the answer that says that the account is blocked now.
    package static let blockedField: String = "X-Dmcheck-Blocked"

    package static let endpoint = Endpoint<Done>(
        Self(), .DELETE, "/v1/users/{screenName}", "Delete a user and all its data", access: .operator,
        answers: .empty(
            "Deleted, also when it is being checked or only lists contain it. One that is marked doNotContact is blocked "
                + "too. After a block, the header \(blockedField) is true"),
        problems: [.notFound, .conflict])
    @Path package var screenName: ScreenName = .blank
    @QueryItem(note: "true: imports refuse the name from now on, even if it is unknown") package var block = false
}

package struct UnblockUser: APIOperation {
    package static let endpoint = Endpoint<Done>(
        Self(), .DELETE, "/v1/blocks/{screenName}", "Let imports add a blocked name again", access: .operator,
        answers: .empty("The name is not blocked"), problems: [.notFound, .conflict])
    @Path package var screenName: ScreenName = .blank
}

extension Call {
    /// Lists the users that match the given filters.
    public static func users(
        service: String? = nil, state: String? = nil, priority: String? = nil, prefix: String? = nil,
        possiblyRenamed: Bool = false
    ) -> Self where Answer == Page<UserRow> {
        Self(
            ListUsers(prefix: prefix, possiblyRenamed: possiblyRenamed)
        ) { ($0.$service, $0.$state, $0.$priority) = (service, state, priority) }
    }

    /// A user's record, now or at the time `asOf` (RFC 3339).
    ///
    /// - Parameter partial: Whether it is answered even if other shards are down; see ``UserRecord/missingShards``.
    public static func user(_ screenName: String, asOf: String? = nil, partial: Bool = false) -> Self
    where Answer == UserRecord { Self(ShowUser(partial: partial)) { ($0.$screenName, $0.$asOf) = (screenName, asOf) } }

    /// Everything that happened to a user, in order.
    public static func userEvents(_ screenName: String) -> Self where Answer == Page<Event> {
        Self(ListUserEvents()) { $0.$screenName = screenName }
    }

    /// A user's relations: those that were valid at `asOf` (RFC 3339), or else all, closed ones too.
    public static func relations(
        of screenName: String, service: String? = nil, direction: String? = nil, asOf: String? = nil
    ) -> Self where Answer == Page<Relation> {
        Self(ListRelations()) {
            ($0.$screenName, $0.$service, $0.$direction, $0.$asOf) = (screenName, service, direction, asOf)
        }
    }

    /// Deletes a user and what is known of it. With `block`, or if it is marked `doNotContact`, later imports and
    /// discoveries leave the name out.
    public static func deleteUser(_ screenName: String, block: Bool = false) -> Self where Answer == Done {
        Self(DeleteUser(block: block)) { $0.$screenName = screenName }
    }

    package static func owner(of screenName: String) -> Self where Answer == NameOwner {
        Self(ShowOwner()) { $0.$screenName = screenName }
    }

    /// Allows a blocked name to be imported again.
    public static func unblockUser(_ screenName: String) -> Self where Answer == Done {
        Self(UnblockUser()) { $0.$screenName = screenName }
    }
}

/// A user in a listing.
public struct UserRow: Model {
    /// The screen name.
    public var screenName = ""
    /// The account id, if known.
    public var accountID: String?
    /// `unmarked`, `pending`, `bucketed`, `leased`, `done` or `failed`.
    @Field(.valid(.taskState)) public var state = ""
    /// `normal` or `urgent`; `nil` for a user that is not marked.
    @Always(.valid(.priority)) public var priority: String? = nil
    /// Attempts so far.
    @Always public var attempt: Int? = nil
    /// Why it failed, if it did.
    @Field(.valid(.taskFailure)) public var reason: String? = nil

    package static let schemaName = "ListedUser"
    package init() {}
}

/// A user with its tasks and verdict history.
public struct UserRecord: Model {
    /// A client's report of an account id that differs from the stored one.
    public struct AccountMismatch: Model {
        /// The reported account id.
        public var accountID = ""
        /// The id of the reporting client.
        public var client = ""
        /// The lease under which it was reported.
        public var lease = ""
        /// The time of the report.
        public var at = Date.distantPast

        package static let schemaNote = "another account that a client found under the name"
        package init() {}
    }

    /// A task of the user.
    public struct Task: Model {
        /// The service.
        public var service = ""
        /// `unmarked`, `pending`, `bucketed`, `leased`, `done` or `failed`.
        @Field(.valid(.taskState)) public var state = ""
        /// `normal` or `urgent`; `nil` for a user that is not marked.
        @Always(.valid(.priority)) public var priority: String? = nil
        /// Attempts so far.
        @Always public var attempt: Int? = nil
        /// Why it failed, if it did.
        @Field(.valid(.taskFailure)) public var reason: String? = nil

        package init() {}
    }

    /// The screen name.
    public var screenName = ""
    /// The account id, if known.
    public var accountID: String?
    /// The name that the last check found, if it is another one.
    public var currentName: String?
    /// When it was added.
    public var addedAt = Date.distantPast
    /// Whether a client found another account under the name.
    @Always public var possiblyRenamed: Bool? = nil
    /// Other accounts that clients found under the name.
    @Always public var accountMismatches: [AccountMismatch]? = nil
    /// The user's tasks.
    public var tasks: [Task] = []
    /// Current and past verdicts, oldest first.
    public var verdicts: [Detailed<VerdictPeriod>] = []
    /// The newest 100 relations.
    @Always public var relations: [Relation]? = nil
    /// The distance from an imported user, which has depth 0.
    public var depth: Int?
    /// The shards that did not answer, so that relations to the user may be missing; `nil` if the record is whole.
    public var missingShards: [String]?
    /// The shard that stores the user. ``Cluster/shards`` has its nodes.
    @Always public var shard: String? = nil

    package static let schemaName = "User"
    package init() {}
}

/// A relation of a user, for the time in which it was valid.
public struct Relation: Model {
    /// The service whose list has it.
    public var service = ""
    /// The user at the other end.
    public var screenName = ""
    /// `out` if the other user is in this user's list; `in` if this user is in the other's.
    @Field(.valid(.direction)) public var direction = ""
    /// When a list first had it.
    public var validFrom = Date.distantPast
    /// When it was closed; `nil` if it is still valid.
    @Nullable public var validTo: Date? = nil
    /// The client that reported it.
    public var client = ""
    /// The lease under which it was reported.
    public var lease = ""

    package init() {}
}

/// A log entry: a time, a kind, and fields that depend on the kind.
public struct Event: Model {
    /// When it happened.
    public var at = Date.distantPast
    /// What happened.
    public var kind = ""
    /// The remaining fields.
    public var fields: [String: JSONValue] = [:]

    package static let schemaNote = "further members depend on the kind"
    package static let schemaFields =
        FieldDescription.all(of: Self(), except: "fields")
        + ["service", "client", "lease"].map { FieldDescription($0, .optional(.text)) }
    package init() {}

    private enum CodingKeys: CodingKey { case at, kind }

    /// Reads the two known fields and keeps the others.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        at = try container.decode(Date.self, forKey: .at)
        kind = try container.decode(String.self, forKey: .kind)
        fields = try [String: JSONValue](from: decoder).filter { $0.key != "at" && $0.key != "kind" }
    }

    /// Writes one flat object.
    public func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(at, forKey: .at)
        try container.encode(kind, forKey: .kind)
        try fields.encodeSorted(to: encoder)
    }
}
