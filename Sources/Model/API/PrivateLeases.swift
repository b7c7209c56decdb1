import Foundation
import Values

// Work that names a sender or a group. Who wants to write to whom is private, so only a vouched client gets it.

package struct RequestPrivateLease: APIOperation {
    package static let endpoint: Endpoint<PrivateGrant> = Endpoint(
        Self(), .POST, "/v1/private-leases", "Ask for work on senders, ties or a group; only a vouched client gets any",
        access: .client, answers: .json(200, "A lease, or when to ask again"), problems: [.forbidden, .conflict])
    @QueryItem(note: "true: the client can read leases with sources, and the likes and reposts of a post")
    package var allGroups: Bool = false
}

package struct ReportPrivateResults: APIOperation {
    package static let endpoint: Endpoint<Done> = Endpoint(
        Self(), .POST, "/v1/private-leases/{lease}/results", "Report on a private lease", access: .client,
        body: .results, answers: .empty("Stored"), problems: [.forbidden, .conflict, .leaseGone])
    @Path package var lease: String = ""
    @Body package var results = PrivateResults()
}

extension Call {
    package static var privateLease: Call<PrivateGrant> { Call<PrivateGrant>(RequestPrivateLease(allGroups: true)) }

    package static func report(private lease: String, _ results: PrivateResults) -> Self where Answer == Done {
        Self(ReportPrivateResults(lease: lease, results: results))
    }
}

package struct PrivateGrant: Model {
    package var lease: PrivateLease?
    @Field(.whole) package var retryAfterSeconds: Double? = nil

    package static let schemaNote: String = "retryAfterSeconds: set if there is no lease"
    package init() {}
}

package struct PrivateLease: Model {
    package enum Kind: String, Sendable, CaseIterable { case senders, ties, source, members }

    package var id: String = ""
    package var kind: String = ""
    package var deadline: Date = Date.distantPast
    package var senders: [String] = []
    package var accounts: [String] = []
    package var unknownSettings: [String] = []
    package var source: String?
    package var sources: [String]?
    package var freshSince: Date?

    package static let schemaNote: String =
        "kind senders: look up the senders (handles or DIDs); ties: read those between the senders and the accounts, and "
        + "the setting of each account in unknownSettings; source: find the DID of the owner of source; members: read source. "
        + "sources: in place of source, if the dataset has several groups. "
        + "freshSince: forget what you learnt about block lists under a lease with another value"
    package init() {}
}

package struct PrivateResults: Model {
    package struct Sender: Model {
        package enum State: String, Sendable, CaseIterable { case active, missing, suspended, optedOut }

        @Field(.oneOf(State.allCases.map(\.rawValue))) package var state: String = ""
        @Field(.valid(.accountID)) package var accountID: String? = nil
        @Field(.valid(.screenName)) package var currentName: String? = nil

        package static let schemaName: String = "PrivateResultsSender"
        package init() {}
    }

    package struct Ties: Model {
        @Field(.valid(.accountID)) package var accountID: String = ""
        @Field(Self.positions) package var follows: [Int] = []
        @Field(Self.positions) package var followedBy: [Int] = []
        @Field(Self.positions) package var blocked: [Int] = []
        package var acceptsFollowed: Bool?

        private static var positions: Rule { .each(.range(0...CommonLimits.senders - 1), atMost: CommonLimits.senders) }

        package static let schemaName: String = "PrivateResultsTies"
        package static let schemaNote: String =
            "positions in the lease's senders, from 0: those that the account follows, that follow it, and that have a block "
            + "with it in either direction; acceptsFollowed: for an account in unknownSettings"
        package init() {}
    }

    package struct Member: Model {
        @Field(.valid(.accountID)) package var accountID: String = ""
        @Field(.valid(.screenName)) package var currentName: String? = nil

        package static let schemaName: String = "PrivateResultsMember"
        package init() {}
    }

    package struct Group: Model {
        @Field(.length(1...1000)) package var source: String? = nil
        @Field(.length(0...PrivateResults.titleLength)) package var title: String? = nil
        @Field(.oneOf(Ending.allCases.map(\.rawValue))) package var ending: String? = nil
        @Field(.length(0...PrivateResults.faultLength)) package var fault: String? = nil

        package static let schemaName: String = "PrivateResultsGroup"
        package init() {}
    }

    package enum Ending: String, Sendable, CaseIterable { case whole, cutShort, refused }

    /// The maximum number of entries in each array of a report.
    package static let entries: Int = 400
    package static let faultLength: Int = 300
    package static let titleLength: Int = 200

    package var senders: [Sender]?
    package var ties: [Ties]?
    @Field(.each(.valid(.accountID), atMost: Self.entries)) package var failed: [String]? = nil
    package var members: [Member]?
    @Field(.length(1...1000)) package var source: String? = nil
    @Field(.oneOf(Ending.allCases.map(\.rawValue))) package var ending: String? = nil
    @Field(.length(0...Self.faultLength)) package var fault: String? = nil
    package var optedOut: Int?
    @Field(.range(0...GroupList.mostGroups - 1)) package var group: Int? = nil
    package var groups: [Group]?

    package static let schemaNote: String =
        "A report with members and without ending or groups renews the lease. Every other report ends it, and work that it does not "
        + "mention is handed out again. senders: in the lease's order; failed: accounts for which alone the platform fails; "
        + "members: without those that have opted out, whose number optedOut gives beside ending; source: the group's address with its owner's DID; fault: why the "
        + "ending is not whole. If the lease has sources, group is the position of the one that has listed members, from 0, and "
        + "groups has source, ending and fault for each. New rows are added in the order of the reports. A list has at most \(entries) entries"
    package init() {}
}
