import ShardMessages
import Testing
import Values

@Suite("The answers beside a dataset's rows")
struct AnswerTests {
    private let ann = Volunteer(1)
    private let bob = Volunteer(2)
    private let eve = Volunteer(3)

    private func shards(redundancy: Int = 1) throws -> Shards {
        var settings = ServiceSettings()
        (settings.redundancy, settings.coolDownSeconds) = (redundancy, 0)
        return try Shards(settings: settings)
    }

    @Test("an account with an answer keeps it, and is not checked again for another dataset")
    func keepsAnswers() throws {
        let shards = try shards()
        try shards.add(["a"])
        try shards.checkAll(ann, .dm)
        let id = try shards.addDataset(["a", "b"])
        #expect(try shards.answer(id).verdict == .dm && shards.answer(id).flags.isEmpty)
        #expect(try shards.answer(id, row: 1).flags == [.notChecked] && shards.standings(id) == [1, 0, 1])
    }

    @Test("the last change is that of the verdict, not of the last check, and a reverted verdict was never there")
    func changes() throws {
        let shards = try shards()
        let id = try shards.addDataset(["a"])
        var times: [Timestamp] = []
        for (volunteer, verdict) in [(ann, Verdict.dm), (ann, .nonDM), (ann, .nonDM), (eve, .suspended)] {
            try shards.recheck(id)
            try shards.checkAll(volunteer, verdict)
            times.append(shards.now)
        }
        #expect(try shards.answer(id).previousVerdict == .nonDM && shards.answer(id).since == times[3])
        try shards.revert(eve)
        let answer = try shards.answer(id)
        #expect(answer.verdict == .nonDM && answer.previousVerdict == .dm)
        #expect(answer.since == times[1] && answer.checkedAt == times[2])
    }

    @Test("a recheck takes only the dataset's accounts, each once, and only the old ones if asked")
    func rechecking() throws {
        let shards = try shards()
        try shards.add(["old", "stranger"])
        try shards.checkAll(ann, .dm)
        let between = shards.now
        let id = try shards.addDataset(["old", "new", "old"])
        try shards.checkAll(ann, .dm)
        #expect(try shards.recheck(id, olderThan: between) == 1)
        #expect(try shards.answer(id).verdict == .dm && shards.standings(id) == [1, 0, 1])
        #expect(try shards.recheck(id) == 1 && shards.state("stranger") == .done)
    }

    @Test("a lone result is unconfirmed, two that differ are disputed, and a third settles it")
    func confirming() throws {
        let shards = try shards(redundancy: 2)
        let id = try shards.addDataset(["a"])
        try shards.checkAll(ann, .dm)
        #expect(try shards.answer(id).flags == [.unconfirmed] && shards.answer(id).verdict == .dm)
        guard case .export(let exported) = try shards.query(.export(.dmcheck, Page(limit: 1))) else {
            throw CheckRefusal.notFinished
        }
        #expect(exported.items.map { [$0.verdict, $0.unconfirmedVerdict] } == [[nil, .dm]])
        #expect(try shards.progress(of: id).byVerdict.isEmpty)
        try shards.checkAll(eve, .nonDM)
        #expect(try shards.answer(id).flags == [.disputed] && shards.answer(id).verdict == nil)
        try shards.checkAll(bob, .dm)
        #expect(try shards.answer(id).flags.isEmpty && shards.answer(id).verdict == .dm)
    }

    @Test("the id that a check finds is shown, and one account's answer is never given for another of the same name")
    func accountIDs() throws {
        let shards = try shards()
        let id = try shards.addDataset(["a"])
        try shards.register(ann)
        let lease = try #require(try shards.lease(ann).first)
        let row = ReportedResult(screenName: name("a"), accountID: AccountID("11"), verdict: .dm)
        try shards.apply(.report(lease.id, ann.id, ann.secret, rows: [row], release: false))
        #expect(try shards.answer(id).user.accountID == AccountID("11"))

        let other = try shards.addDataset(["a=22", "a=33", "a=33"], as: "other")
        #expect(try shards.answer(other).verdict == nil)
        #expect(try shards.standings(other) == [0, 0, 2])
        #expect(try (0..<3).map { try shards.answer(other, row: $0).user.accountID?.text } == ["22", "33", "33"])
        #expect(try shards.answer(id).verdict == .dm)
    }

    @Test("a dataset's lists are counted and discover nobody, until its account is marked for a crawl")
    func lists() throws {
        let crawl = try Crawl { $0.maxDepth = 1 }
        let id = try crawl.shards.addDataset(["a"], ask: [.followings])
        let lease = try #require(try crawl.shards.lease(crawl.ann, service: .followings).first)
        try crawl.report([Crawl.part("a", ["b", "c"])], lease)
        try crawl.settle()
        #expect(try crawl.shards.answer(id).followings == 2 && crawl.shards.standings(id) == [1, 0, 0])
        #expect(try crawl.shards.user("b") == nil && crawl.shards.user("a")?.depth == nil)
        try crawl.shards.add(["a"], service: .followings)
        try crawl.settle()
        #expect(try crawl.shards.user("b")?.depth == 1)
    }

    @Test("the graph has the list that counts: no unfollow, and no reverted list, also at a time when it counted")
    func follows() throws {
        let crawl = try Crawl { $0.maxConnections = 5000 }
        let first = try crawl.list("a", ["b", "c"])
        let lied = try crawl.list("a", ["spam"], by: crawl.eve)
        try crawl.list("empty", [])
        try crawl.shards.revert(crawl.eve)
        #expect(try crawl.shards.follows(FollowFilter(asOf: lied)) == ["a: b c"])
        try crawl.list("a", Crawl.names(0..<2500))
        let long = "a: " + Crawl.names(0..<2500).sorted().joined(separator: " ")
        #expect(try crawl.shards.follows() == [long, "empty: "])
        #expect(try crawl.shards.follows(FollowFilter(asOf: first)) == ["a: b c"])
        #expect(
            try crawl.shards.follows(FollowFilter(dataset: crawl.shards.addDataset(["empty"], ask: [.followings]))) == [
                "empty: "
            ])
    }
}
