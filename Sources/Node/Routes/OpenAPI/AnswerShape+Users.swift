import Checks

extension AnswerShape {
    private static let taskFields: [AnswerField] = [
        .always("state", .words(TaskState.allCases.map(\.rawValue))),
        .always("priority", .words(Lane.allCases.map(\.name))), .always("attempt", .count),
        .sometimes("reason", .words(TaskFailure.allCases.map(\.name))),
    ]

    static let verdictWords = AnswerSchema.words(Verdict.allCases.map(\.name))

    static let listedUser = AnswerShape(
        "ListedUser", [.always("screenName", .text), .sometimes("accountID", .text)] + taskFields)

    static let user = AnswerShape(
        "User",
        [
            .always("screenName", .text), .sometimes("accountID", .text), .always("addedAt", .time),
            .always("possiblyRenamed", .flag), .always("accountMismatches", .list(.shape(accountMismatch))),
            .always("tasks", .list(.shape(AnswerShape("Task", [.always("service", .text)] + taskFields)))),
            .always("verdicts", .list(.shape(verdict))), .always("relations", .list(.shape(relation))),
            .sometimes("depth", .count),
        ])

    private static let accountMismatch = AnswerShape(
        "AccountMismatch", note: "another account that a client found under the name",
        [
            .always("accountID", .text), .always("client", .text), .always("lease", .text), .always("at", .time),
        ])

    private static let verdict = AnswerShape(
        "Verdict",
        note:
            "the verdict from validFrom until validTo, which is null while it is current; clients and leases: its sources",
        [
            .always("service", .text), .always("verdict", verdictWords), .always("conditional", .flag),
            .always("validFrom", .time), .always("validTo", .orNull(.time)), .always("clients", .list(.text)),
            .always("leases", .list(.text)),
        ])

    static let relation = AnswerShape(
        "Relation",
        [
            .always("service", .text), .always("screenName", .text), .always("direction", .words(["out", "in"])),
            .always("validFrom", .time), .always("validTo", .orNull(.time)), .always("client", .text),
            .always("lease", .text),
        ])

    static let exportedUser = AnswerShape(
        "ExportedUser",
        [
            .always("screenName", .text), .sometimes("accountID", .text),
            .always("state", .words(TaskState.allCases.map(\.rawValue))), .always("verdict", .orNull(verdictWords)),
            .always("conditional", .flag), .always("validFrom", .orNull(.time)), .always("clients", .list(.text)),
        ])
}
