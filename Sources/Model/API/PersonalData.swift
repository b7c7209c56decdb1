import Foundation
import Values

// Everything that a cluster holds on one account, for somebody who asks about herself.

package struct ShowPersonalData: APIOperation {
    package static let endpoint: Endpoint<PersonalData> = Endpoint(
        Self(), .GET, "/v1/users/{screenName}/all",
        "All that deleting this name would erase, apart from the listings below it",
        access: .operator, answers: .json(200, "The account's data"), problems: [.notFound, .conflict])
    @Path package var screenName: ScreenName = .blank
}

package struct ListPersonalFollows: APIOperation {
    package static let endpoint: Endpoint<Page<PersonalFollow>> = Endpoint(
        Self(), .GET, "/v1/users/{screenName}/all/follows", "The list entries that deleting this name would erase",
        access: .operator, answers: .json(200, "A page of entries"), problems: [.conflict])
    @Path package var screenName: ScreenName = .blank
}

package struct ListPersonalTies: APIOperation {
    package static let endpoint: Endpoint<Page<PersonalTies>> = Endpoint(
        Self(), .GET, "/v1/users/{screenName}/all/ties",
        "What others' rows would lose if this name were deleted as a sender or as the owner of a group",
        access: .operator, answers: .json(200, "A page of rows"), problems: [.conflict])
    @Path package var screenName: ScreenName = .blank
}

extension Call {
    package static func personalTies(of screenName: String) -> Self where Answer == Page<PersonalTies> {
        Self(ListPersonalTies()) { $0.$screenName = screenName }
    }

    package static func personalData(of screenName: String) -> Self where Answer == PersonalData {
        Self(ShowPersonalData()) { $0.$screenName = screenName }
    }

    package static func personalFollows(of screenName: String) -> Self where Answer == Page<PersonalFollow> {
        Self(ListPersonalFollows()) { $0.$screenName = screenName }
    }
}

package struct PersonalData: Model {
    package struct KnownAnswer: Model {
        package var service: String = ""
        package var accountID: String?
        package var verdict: String = ""

        package static let schemaName: String = "PersonalKnownAnswer"
        package init() {}
    }

    /// A row of a dataset, as its answer table has it.
    package struct Row: Model {
        package var dataset: String = ""
        package var headings: [String] = []
        package var cells: [String] = []
        package var ties: [Tie] = []
        package var changes: [Change] = []

        package static let schemaName: String = "PersonalRow"
        package static let schemaNote: String =
            "headings and cells: as in the answer table, followed by what an uploaded answer table has said"
        package init() {}
    }

    package struct Tie: Model {
        package var sender: String = ""
        package var followsSender: Bool = false
        package var followedBySender: Bool = false
        package var blocked: Bool = false

        package static let schemaName: String = "PersonalTie"
        package static let schemaNote: String = "blocked: one of the two blocks the other"
        package init() {}
    }

    package struct Change: Model {
        package var at: Date = .distantPast
        @Field(.oneOf(["canWrite", "cannotWrite", "joined", "left"])) package var change: String = ""

        package static let schemaName: String = "PersonalChange"
        package init() {}
    }

    /// A way in which a dataset names the account outside its rows.
    package struct Role: Model {
        package var dataset: String = ""
        @Field(.oneOf(["sender", "groupOwner", "title"])) package var role: String = ""
        package var text: String = ""

        package static let schemaName: String = "PersonalRole"
        package init() {}
    }

    package var names: [String] = []
    package var accountID: String?
    package var accountMismatches: [UserRecord.AccountMismatch] = []
    package var tasks: [UserRecord.Task] = []
    package var verdicts: [Detailed<VerdictPeriod>] = []
    package var events: [Event] = []
    package var knownAnswers: [KnownAnswer] = []
    package var profiles: [AccountProfile] = []
    package var rows: [Row] = []
    package var roles: [Role] = []
    package var doNotContact: Bool = false
    package var contacts: [ContactRecord] = []

    package static let schemaNote: String =
        "events: also what each client has reported; contacts: ticks and notes; follows and others' ties are listings of their own"
    package init() {}
}

/// What another account's row holds because the account is a sender of its dataset, or owns one of its groups.
package struct PersonalTies: Model {
    package var dataset: String = ""
    package var screenName: String = ""
    package var ties: [PersonalData.Tie] = []
    package var changes: [PersonalData.Change] = []

    package static let schemaNote: String = "screenName: the account of the row, which may be id:ID"
    package init() {}
}

/// An entry of the account's own lists, or of another's that has the account.
package struct PersonalFollow: Model {
    package struct Period: Model {
        package var validFrom: Date = .distantPast
        @Nullable package var validTo: Date? = nil
        package var client: String = ""

        package static let schemaName: String = "PersonalFollowPeriod"
        package init() {}
    }

    package var service: String = ""
    @Field(.valid(.direction)) package var direction: String = ""
    package var screenName: String = ""
    package var accountID: String?
    package var listedAs: [String] = []
    package var periods: [Period] = []

    package static let schemaNote: String =
        "direction: out in the account's own list, in in another's; screenName and accountID: the other account, "
        + "which may be id:ID; listedAs: the names in the entry; periods: none if no list with the entry counts"
    package init() {}
}
