import HashRing
import SeededRandom
import Shard
import ShardMessages
import Testing
import Values

@Suite("A dataset's rows")
struct DatasetTests {
    @Test("every row comes back once and in order, whatever the shards and the size of a page", arguments: [1, 3, 16])
    func order(shardCount: Int) throws {
        let shards = try Shards(shardCount)
        let rows = (0..<1300).map { $0 % 7 == 0 ? "" : "user\($0 % 900)" }
        let id = try shards.addDataset(rows)
        for width in [5, 700, 100_000] { #expect(try shards.cells(id, width: width) == rows) }
        let progress = try shards.progress(of: id)
        let accounts = Set(rows).count - 1
        #expect([progress.rows, progress.invalid, progress.accounts()] == [1300, 186, accounts])
        #expect(try shards.counts().pending + shards.counts().bucketed == accounts)
    }

    @Test("an upload adds no user and is not visible until it is whole, and a silent one is erased")
    func abandoned() throws {
        let shards = try Shards(3)
        let record = try shards.store(["a", "b", "c", ""])
        #expect(try shards.datasetNames().isEmpty && shards.user("a") == nil)
        let expiry = try #require(shards.summaries[DatasetID.catalog]?.nextPurge)
        #expect(expiry == shards.now.adding(seconds: Limits.uploadSeconds))

        shards.advance(seconds: Limits.uploadSeconds - 1)
        try shards.step(.keep(record.id))
        shards.advance(seconds: Limits.uploadSeconds - 1)
        try shards.apply(.purge)
        #expect(try shards.datasetRowsLeft() == 4)
        shards.advance(seconds: 1)
        try shards.apply(.purge)
        try shards.finishJobs()
        #expect(try shards.datasetRowsLeft() == 0)
        #expect(throws: CheckRefusal.unknownDataset) { try shards.step(.publish(record, replacing: false)) }
        let late = DatasetRow(number: 0, user: nil, cells: [1])
        #expect(throws: CheckRefusal.unknownDataset) { try shards.step(.store(record.id, [late]), at: shards.ids[2]) }
    }

    @Test("a name is taken once; a replacement erases the old rows, and a published dataset cannot be abandoned")
    func replacing() throws {
        let shards = try Shards(3)
        let racing = try shards.store(["z"])
        let first = try shards.addDataset(["a", "b"])
        #expect(throws: CheckRefusal.datasetExists) { try shards.store(["c"]) }
        #expect(throws: CheckRefusal.datasetExists) { try shards.step(.publish(racing, replacing: false)) }
        #expect(try shards.step(.abandon(racing.id)).dropped == racing.id)
        #expect(try shards.step(.abandon(first)).dropped == nil)

        let second = try shards.addDataset(["b"], replacing: true)
        let repeated = DatasetRecord(id: second, name: racing.name)
        #expect(try shards.step(.publish(repeated, replacing: true)).dropped == first)
        try shards.finishJobs()
        #expect(try shards.cells(second) == ["b"] && shards.datasetRowsLeft() == 3)
        #expect(throws: CheckRefusal.unknownDataset) { try shards.table(first) }

        try shards.step(.remove(racing.name))
        try shards.finishJobs()
        #expect(try shards.datasetRowsLeft() == 0 && shards.state("a") != nil)
        #expect(try shards.addDataset(["a"]) > second)
    }

    @Test("deleting an account erases its rows in every dataset, for good; a blocked account's row is left out")
    func deleting() throws {
        let shards = try Shards(2)
        let (one, other) = (try shards.addDataset(["a", "b", "a"]), try shards.addDataset(["a"], as: "other"))
        let home = shards.shard(of: name("a"))
        try shards.apply(.deleteUser(name("a")), to: home)
        let late = DatasetRow(number: 0, user: UserReference(screenName: name("a")), cells: [1])
        try shards.step(.store(one, [late]), at: home)
        try shards.add(["a"])
        #expect(try shards.cells(one) == ["b"] && shards.cells(other).isEmpty)
        #expect(try shards.progress(of: one).rows == 1 && shards.standings(one) == [0, 0, 1])

        try shards.apply(.graph(.block(name("c"), true)), to: shards.shard(of: name("c")))
        let third = try shards.addDataset(["c", "b", "c"], as: "third")
        #expect(try shards.cells(third) == ["b"] && shards.progress(of: third).blocked == 2)
    }

    @Test("a restore keeps whole datasets, and drops one that a shard of the backup does not have")
    func restoring() throws {
        let shards = try Shards(2)
        let whole = try shards.addDataset(["a", "b", "c"])
        let earlier = try shards[2].snapshot()
        try shards.addDataset(["d", "e", "f"], as: "late")
        try shards.load(earlier, into: shards.ids[1])
        try ShardMachine.reconcile(shards.machines)
        #expect(try shards.datasetNames() == ["people"] && shards.cells(whole) == ["a", "b", "c"])
    }

    @Test("before state version 5 a shard refuses datasets, and afterwards it keeps them in its file")
    func upgrading() throws {
        let shards = try Shards(1, stateVersion: 4)
        #expect(throws: CheckRefusal.notConfigured) { try shards.addDataset(["a"]) }
        let newer = DomainConfiguration(
            version: 99, services: shards.services, settings: ClusterSettings(), shardCount: 1, stateVersion: 5)
        try shards.apply(.configure(newer))
        let id = try shards.addDataset(["a", ""])
        try shards.load(shards[1].snapshot(), into: shards.ids[0])
        #expect(try shards.cells(id) == ["a", ""] && shards.standings(id) == [0, 0, 1])
    }

    @Test("the kept counts equal those of the users' records, whatever happens to their tasks", arguments: 1...6)
    func counts(seed: UInt64) throws {
        var settings = ServiceSettings()
        (settings.bucketSize, settings.maxAttempts, settings.coolDownSeconds) = (3, 1, 0)
        (settings.redundancy, settings.trust) = (seed % 3 == 1 ? 2 : 1, seed % 3 == 2 ? .sampled : .off)
        let shards = try Shards(2, seed: seed, settings: settings)
        let crew = (1...3).map { Volunteer($0) }
        for volunteer in crew { try shards.register(volunteer) }
        let id = try shards.addDataset((0..<40).map { "user\($0 % 25)" })
        var random = SplitMix64(seed: seed)
        var reverts: [RevertID] = []
        var seen: Set<[Int]> = []
        for _ in 0..<120 {
            shards.advance(seconds: 1)
            let (volunteer, user) = (crew[Int(random.next() % 3)], "user\(random.next() % 25)")
            switch random.next() % 24 {
            case 0: try shards.recheck(id)
            case 1: reverts.append(try shards.revert(volunteer))
            case 2: if let revert = reverts.popLast() { try shards.undo(revert) }
            case 3: try shards.apply(.deleteUser(name(user)), to: shards.shard(of: name(user)))
            case 4, 5: try shards.checkAgain(user, lane: .urgent)
            case 6...9: for lease in try shards.lease(volunteer) { try shards.expire(lease) }
            default:
                for lease in try shards.lease(volunteer) {
                    let verdict: Verdict = random.next() % 4 == 0 ? .nonDM : .dm
                    try shards.report(volunteer, lease, verdict, followsChecker: random.next() % 8 == 0)
                }
            }
            try shards.finishJobs()
            let counts = try shards.counts()
            let waiting = counts.pending + counts.bucketed + counts.leased
            #expect(try shards.standings(id) == [counts.done, counts.failed, waiting])
            let byVerdict = try shards.progress(of: id).byVerdict.map { ($0.verdict, $0.count) }
            #expect(try Dictionary(uniqueKeysWithValues: byVerdict) == shards.usersByVerdict())
            seen.insert(try shards.standings(id))
        }
        #expect(seen.count > 5)
    }
}
