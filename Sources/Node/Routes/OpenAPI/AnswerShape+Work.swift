import Checks

/// Response shapes for adding, marking, rechecking and counting users.
extension AnswerShape {
    static let addition = AnswerShape(
        "Addition",
        note: "invalid: the first \(HTTPLimits.invalidRowsShown) rows that were not stored; "
            + "unsuitableCount: users of another platform than the service's, stored but not marked",
        [
            .always("added", .count), .always("existing", .count), .always("marked", .count),
            .always("unsuitableCount", .count), .always("invalidCount", .count),
            .always("invalid", .list(.shape(invalidRow))),
        ])

    static let invalidRow = AnswerShape(
        "InvalidRow", note: "line: from 1; a CSV's header is line 1, in JSON it is the index + 1",
        [
            .always("line", .count), .always("value", .text),
            .always("reason", .words(InvalidRow.Reason.allCases.map(\.rawValue))),
        ])

    static let marking = AnswerShape(
        "Marking",
        note: "marked: new tasks; unknown: names that were never added; unsuitable: users of another platform",
        [
            .always("marked", .count), .always("already", .count), .always("unknown", .list(.text)),
            .always("unsuitable", .list(.text)),
        ])

    static let recheck = AnswerShape(
        "Recheck",
        note:
            "running: tasks that were already waiting; unknown: names that were never added; unsuitable: users of another platform",
        [
            .always("requeued", .count), .always("running", .count), .always("unknown", .list(.text)),
            .always("unsuitable", .list(.text)),
        ])

    static let taskCounts = ["unmarked", "pending", "bucketed", "leased", "done", "failed", "deleted"]

    static let counts = AnswerShape(
        "Counts",
        note:
            "byVerdict: users by their current verdict, conditional ones left out; possiblyRenamed: users under whose name "
            + "a client found another account",
        taskCounts.map { .always($0, .count) } + [
            .always("possiblyRenamed", .count),
            .always("byVerdict", .counts(by: Verdict.allCases.map(\.name))), .always("oldestWaitingSeconds", .number),
            .sometimes("discovery", .shape(discovery)),
        ])

    private static let discovery = AnswerShape(
        "Discovery",
        note: "underWay: unfinished lists and names of all services; leftOut: entries of this service's lists",
        [
            .always("underWay", .count), .always("discovered", .count),
            .always("leftOut", .counts(by: DiscoveryStop.allCases.map(\.name))),
        ])
}
