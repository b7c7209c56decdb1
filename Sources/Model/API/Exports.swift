import Foundation
import Values

package struct Export: APIOperation {
    package static let endpoint = Endpoint<Done>(
        Self(), .GET, "/v1/export",
        "Streams users, follows, the accounts in those follows, relations, or who is not to be contacted",
        access: .operator,
        answers: .text(
            "application/x-ndjson",
            "A line for each user, {source, target} for each follow, or {from, to, service, validFrom, validTo} for each "
                + "relation, {screenName, accountID, depth, list} for each account of the graph, or {account, accountID, markedAt, doNotContact} for each mark",
            lines: Detailed<ExportedUser>.shape), .text("text/csv", "With a header"),
        .text("application/graphml+xml", "Follows or relations as a directed graph"), problems: [.notFound, .conflict])
    @QueryItem(note: "if not given: dm on each platform for users, else all") package var service: ServiceName? = nil
    @QueryItem(note: "if not given: csv for accounts and do-not-contact, else ndjson") package var format:
        ExportFormat? = nil
    @QueryItem(note: "if not given: follows for graphml, else users") package var what: ExportContent? = nil
    @QueryItem(note: "if not given: the follows of now, and all relations, also closed ones") package var asOf:
        Timestamp? = nil
}

extension Call {
    /// The head of an export, whose answer is a stream.
    package static func export(_ what: ExportContent?, service: String?, format: ExportFormat, asOf: String?) -> Self
    where Answer == Done { Self(Export(format: format, what: what)) { ($0.$service, $0.$asOf) = (service, asOf) } }
}

/// The format of an export.
public enum ExportFormat: String, Hashable, Sendable, CaseIterable {
    /// One JSON object a line.
    case ndjson
    /// Comma-separated values with a header.
    case csv
    /// A graph for Gephi or networkx; for follows and relations only.
    case graphml
}

/// What an export contains.
public enum ExportContent: String, Hashable, Sendable, CaseIterable {
    /// Every user with its verdict.
    case users
    /// The history of each list: an edge with its times, from the owner to each name in it.
    case relations
    /// Who follows whom, with one edge for each pair.
    case follows
    /// The nodes of that graph, each with its depth and the state of its list.
    case accounts
    /// The accounts that must never be written to.
    case doNotContact = "do-not-contact"

    package var usualFormat: ExportFormat { self == .accounts || self == .doNotContact ? .csv : .ndjson }
}

/// A line of an export.
package struct ExportedUser: Model {
    package var screenName = ""
    package var accountID: String?
    @Field(.valid(.taskState)) package var state = ""
    @Nullable(.valid(.verdict)) package var verdict: String? = nil
    package var conditional = false
    @Nullable package var validFrom: Date? = nil
    package var clients: [String] = []
    /// Words, separated by spaces.
    @Always package var flags: String? = nil
    @Nullable(.valid(.verdict)) package var unconfirmedVerdict: String? = nil
    /// With the flag `renamed`.
    package var currentName: String?
    /// The checker's note, in a service of one's own.
    package var note: String?

    package init() {}
}
