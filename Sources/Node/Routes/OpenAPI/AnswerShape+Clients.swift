import Checks

extension AnswerShape {
    static let client = AnswerShape(
        "Client",
        note:
            "reason: why it is throttled or quarantined; invite, reliability: for operators; "
            + "statistics.agreementRate: for operators only, once sampling or known answers are in use",
        [
            .always("id", .text), .always("screenName", .text),
            .always("state", .words(ClientState.allCases.map(\.rawValue))), .sometimes("reason", .text),
            .always("firstRegisteredAt", .time), .always("lastRegisteredAt", .time), .always("lastAccessAt", .time),
            .always("capability", .shape(capability)), .always("statistics", .shape(clientStatistics)),
            .sometimes("invite", .text), .sometimes("reliability", .shape(reliability)),
        ])

    static let offeredService = AnswerShape(
        "OfferedService",
        [
            .always("name", .text), .always("schema", .words([Service.Schema.verdict.rawValue])),
            .always("platform", .words(Platform.allCases.map(\.rawValue))),
        ])

    private static let capability = AnswerShape(
        "Capability", note: "maxBuckets: absent if the service's maxOutstanding applies; services: absent means all",
        [
            .always("usersPerWindow", .count), .always("windowSeconds", .count), .sometimes("maxBuckets", .count),
            .sometimes("services", .list(.text)),
        ])

    private static let clientStatistics = AnswerShape(
        "ClientStatistics", note: "always bucketsAssigned = bucketsDone + bucketsReleased + bucketsHeld",
        [
            .always("bucketsAssigned", .count), .always("bucketsDone", .count), .always("bucketsDead", .count),
            .always("bucketsReleased", .count), .always("bucketsHeld", .count),
            .always("usersByVerdict", .counts(by: Verdict.allCases.map(\.name))),
            .always("faults", .counts(by: ["unassignedUser", "notOwnBucket", "unknownBucket", "malformed"])),
            .always("usersInWindow", .count), .sometimes("agreementRate", .number),
        ])

    static let event = AnswerShape(
        "Event", note: "further members depend on the kind",
        [
            .always("at", .time), .always("kind", .text), .sometimes("service", .text), .sometimes("client", .text),
            .sometimes("lease", .text),
        ])
}
