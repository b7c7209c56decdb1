import HashRing
import ShardMessages
import Values

enum DiscoverySample {
    private static let pass = PassID(source: Sample.shard, number: 300)
    private static let shares = [
        BudgetShare(target: Sample.shard, count: 200, hasUpdates: false),
        BudgetShare(target: .budgets, count: 0, hasUpdates: true),
    ]
    private static var counts: ListCounts {
        var counts = ListCounts(list: 1)
        (counts.added, counts.known, counts.deleted, counts.overBudget) = (2, 300, 4, 5)
        return counts
    }

    static let parcel = NameParcel(
        target: .budgets, service: Sample.service,
        groups: [
            NameGroup(
                list: 3, run: 4, depth: 2,
                users: [UserReference(screenName: Sample.longName), UserReference(screenName: name("a"))])
        ])
    static let batch = BatchNames(pass: pass, parcels: [parcel], service: Sample.service)
    static let grant = BudgetGrant(pass: 7, shares: shares)
    static let receipt = AdditionReceipt(pass: 7, counts: [counts], isEarlier: true)
    static let commands: [DiscoveryCommand] = [
        .beginBatch(chunks: 64), .takeBudget([BudgetRequest(pass: pass, service: Sample.service, shares: shares)]),
        .add([Addition(pass: pass, allowance: 9, names: parcel)]), .returnBudget([BudgetReturn(pass: pass, unused: 8)]),
        .endPass(PassEnd(pass: 7, nextPass: 9, receipts: 2, counts: [counts], finishesBatch: true)),
    ]
    static let withReasons: [ShardCounts] = [true, false].map { isFed in
        var reasons = CrawlCounts.Reasons()
        (reasons.onlyForDatasets, reasons.waitingInFeeders, reasons.reachedAgain) = (1, 300, 3)
        (reasons.isFed, reasons.isRunBeginning) = (isFed, !isFed)
        var counts = ShardCounts()
        counts.discovery = DiscoveryCounts()
        counts.discovery?.crawl = CrawlCounts()
        counts.discovery?.crawl?.reasons = reasons
        return counts
    }
}
