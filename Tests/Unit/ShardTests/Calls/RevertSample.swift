import ShardMessages
import Values

/// Values of reverts and origins, for the tests of encodings.
enum RevertSample {
    static let id = RevertID(home: Sample.shard, random: .max)
    static let works = [
        ClientWork(client: Sample.client),
        ClientWork(client: Sample.client, from: Sample.moments[1], to: Sample.moment, lease: Sample.lease),
    ]
    static let order = RevertOrder(id: id, work: works[1], startedAt: Sample.moment, undoneAt: Sample.moments[2])
    static let record = RevertRecord(order: order, counts: counts, shards: 16, shardsDone: 3)
    static let events: [RevertEvent] = [.order(order), .progress(order, counts, isDone: true), .distrust(works[0])]

    static let reviews: [ReviewEvent] = [
        .wanted(order), .begin(order, .doubting), .finished(order, .withdrawing), .taken(Sample.tally),
        .listed([UserReference(screenName: Sample.longName)], Sample.service, doubtedBy: id),
        .listed([], Sample.service, doubtedBy: nil), .budgetReturned(Sample.service, 3),
        .identified([UserReference(screenName: Sample.longName)]),
    ]

    static let queries: [AuditQuery] = [
        .revert(id), .reverts(Sample.client, Sample.pages[0]), .count(works[0], after: 7),
        .observations(works[1], Sample.pages[2]), .origin(Sample.longName, Sample.service, asOf: Sample.moment),
    ]

    static let results: [AuditResult] = [
        .revert(record), .reverts(Listing(items: [record], next: [1])), .counted(counts, next: nil),
        .counted(counts, next: 9), .observations(Listing(items: observations, next: nil)),
        .origin(VerdictOrigin(verdict: Sample.userRecord.verdicts.first, observations: observations)),
    ]

    private static let counts = {
        var counts = WorkCounts()
        (counts.observations, counts.users, counts.verdicts, counts.unconfirmed) = (Sample.tally, 3, 2, 1)
        return counts
    }()

    private static let observations = ObservationItem.Status.allCases.map {
        ObservationItem(
            service: .dmcheck, client: Sample.client, lease: Sample.lease, at: Sample.moment, status: $0,
            result: ReportedResult(
                screenName: Sample.longName, verdict: .dm, followsChecker: true, details: ResultDetails(note: "wäs")))
    }
}
