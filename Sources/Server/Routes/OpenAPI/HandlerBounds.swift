import API
import HTTPServer
import Values

/// The bounds that are not in a route's schema, because breaking them gives another error: a handler answers `404` for
/// most malformed paths, and `413` for too many rows. The OpenAPI document shows them like all others.
enum HandlerBounds {
    /// The longest lists, by the name of their field.
    static let mostItems: [String: Int] = [
        "results": HTTPLimits.rowsPerReport, "users": CommonLimits.usersPerRequest, "senders": PrivateResults.entries,
        "ties": PrivateResults.entries, "members": PrivateResults.entries, "groups": GroupList.mostGroups,
    ]

    static let queryRules: [String: JSONStringRule] = ["job": jobID]

    /// The segment before a path's parameter says what it names, as in `clients/{id}`.
    static func rule(for parameter: String, in path: RoutePath) -> JSONStringRule? {
        if parameter == "snapshot" { return issuedID }
        return path.text.split(separator: "/").prefix { $0 != "{\(parameter)}" }.last.flatMap { pathRules[$0] }
    }

    private static let pathRules: [Substring: JSONStringRule] = [
        "clients": format("1 to 19 digits without a leading zero, chosen by the client", "[1-9][0-9]{0,18}"),
        "leases": issuedID, "private-leases": issuedID,
        "users": writtenName, "blocks": writtenName,
        "notes": .accountID, "contacts": .accountID, "do-not-contact": .accountID,
        "services": .serviceName, "operators": .operatorName, "nodes": Rule.Term.nodeName.rule, "jobs": jobID,
        "datasets": format(DatasetName.fieldFormat, "[a-z][a-z0-9-]{0,31}"),
        "shards": format("the number of a shard, from 1", "[1-9][0-9]*"),
        "reverts": format("16 hexadecimal digits", "[0-9a-f]{16}"),
        "invites": format("8 hexadecimal digits", "[0-9A-Fa-f]{8}"),
    ]

    private static let jobID: JSONStringRule = format("1 to 16 hexadecimal digits", "[0-9A-Fa-f]{1,16}")
    private static let issuedID: JSONStringRule = format("the id exactly as the node gave it")
    private static let writtenName: JSONStringRule = format("\(ScreenName.writtenFormat); or id:ID")

    /// A rule that only describes.
    private static func format(_ meaning: String, _ pattern: String? = nil) -> JSONStringRule {
        JSONStringRule(meaning, pattern: pattern.map { "^\($0)$" }) { _ in true }
    }
}
