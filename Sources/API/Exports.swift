import Foundation

package struct Export: APIOperation {
    package static let endpoint = Endpoint<Done>(
        Self(), .GET, "/v1/export", "Every user or every relation, streamed", access: .operator,
        answers: .text(
            "application/x-ndjson",
            "A line for each user, or {from, to, service, validFrom, validTo} for each relation",
            lines: Detailed<ExportedUser>.shape), .text("text/csv", "With a header"),
        .text("application/graphml+xml", "Relations as a directed graph"), problems: [.notFound, .conflict])
    @Query(.valid(.serviceName), note: "if not given: dmcheck for users, all for relations")
    package var service: String? = nil
    @Query(.oneOf(ExportFormat.allCases.map(\.rawValue)), note: "ndjson if not given") package var format: String? = nil
    @Query(.oneOf(ExportContent.allCases.map(\.rawValue)), note: "users, unless the format is graphml")
    package var what: String? = nil
    @Query(.valid(.time), note: "relations valid then; all, also closed ones, if not given")
    package var asOf: String? = nil
}

extension Call {
    /// The head of an export, whose answer is a stream.
    package static func export(_ what: ExportContent?, service: String?, format: ExportFormat, asOf: String?) -> Self
    where Answer == Done { Self(Export(service: service, format: format.rawValue, what: what?.rawValue, asOf: asOf)) }
}

/// The format of an export.
public enum ExportFormat: String, Hashable, Sendable, CaseIterable {
    /// One JSON object a line.
    case ndjson
    /// Comma-separated values with a header.
    case csv
    /// A graph for Gephi or networkx; for relations only.
    case graphml
}

/// What an export contains.
public enum ExportContent: String, Hashable, Sendable, CaseIterable {
    /// Every user with its verdict.
    case users
    /// Every relation as an edge with its times.
    case relations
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

    package init() {}
}
