import Checks
import Coordinator

/// Response shapes for services, settings, invites and health.
extension AnswerShape {
    static let service = AnswerShape(
        "Service",
        [
            .always("name", .text), .always("schema", .words(Service.Schema.allCases.map(\.rawValue))),
            .always("platform", .words(Platform.allCases.map(\.rawValue))),
            .always("state", .words(Service.State.allCases.map(\.rawValue))),
            .sometimes("discoverFor", .list(.text)),
        ] + ServiceSettingName.allCases.map { .always($0.rawValue, $0.answerSchema) })

    static let settings = AnswerShape(
        "Settings",
        [
            .always("enrollment", .words(["open", "invite"])), .always("registrationsPerMinutePerSource", .count),
            .always("unreportedUsersPerSource", .count), .always("requestsPerSecondPerClient", .count),
            .always("replaceAfterSeconds", .count), .always("publicPage", .flag),
            .always("malfunction", .shape(malfunction)),
        ])

    private static let malfunction = AnswerShape(
        "Malfunction", note: "when a client counts as malfunctioning",
        [
            .always("enabled", .flag), .always("deadShare", .number), .always("minimumBuckets", .count),
            .always("windowFactor", .count),
        ])

    static let invite = AnswerShape(
        "Invite", note: "id: names the invite in the records of its clients",
        [.always("id", .text), .always("invite", .text), .always("link", .text), .always("expiresAt", .time)])

    static let health = AnswerShape("Health", [.always("status", .words(["ok"]))])

    static let readiness = AnswerShape(
        "Readiness", [.always("status", .words(["ready"])), .always("reasons", .list(.text))])
}
