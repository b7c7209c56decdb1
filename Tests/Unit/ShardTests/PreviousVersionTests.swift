import Coding
import Foundation
import HashRing
import Shard
import ShardMessages
import ShardStore
import TestConditions
import Testing
import Values

/// During a rolling upgrade, replicas of two versions apply one log and answer each other's queries.
/// `Tests/Fixtures/PreviousVersion/README.md` describes the recording and how to renew it.
@Suite("This program reads and writes the same bytes as the previous version")
struct PreviousVersionTests {
    @Test("the recorded log gives the recorded digests, and a served version's answers", arguments: RecordedVersion.all)
    func I8_replaysTheLog(version: RecordedVersion) throws {
        try replay(version, on: Recording.machine(path: nil))
    }

    @Test("the recorded shard file opens and continues with the rest of the log", arguments: RecordedVersion.all)
    func I8_opensTheFile(version: RecordedVersion) throws {
        let folder = URL.temporaryDirectory.appending(path: "previous-\(UUID())")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let copy = folder.appending(path: "shard.db")
        try Data(contentsOf: version.file("shard.db")).write(to: copy)
        let machine = try Recording.machine(path: copy.path)
        try #require(machine.appliedIndex > 0)
        try replay(version, on: machine)
    }

    @Test(
        "a snapshot keeps the previous layout until the state version rises, so the previous version can open it",
        .longComputation,
        arguments: RecordedVersion.served)
    func layoutWaitsForTheStateVersion(version: RecordedVersion) throws {
        func layout(_ image: [UInt8]) throws -> (version: Int64, tables: Int64) {
            let file = try Connection(image: image)
            return try (
                file.number("PRAGMA user_version"),
                file.number("SELECT count(*) FROM sqlite_schema WHERE type = 'table'")
            )
        }
        let recorded = try layout(Array(Data(contentsOf: version.file("shard.db"))))
        let machine = try Recording.machine(path: nil)
        try replay(version, on: machine)
        #expect(try layout(machine.snapshot()) == recorded)
    }

    @Test("a sample of every command is read, and written again unchanged", arguments: RecordedVersion.all)
    func commands(version: RecordedVersion) throws { try check(Recording.load(version).commands, Command.self) }

    @Test(
        "a sample of every other message between nodes is read, and written again unchanged",
        arguments: RecordedVersion.served)
    func messages(version: RecordedVersion) throws {
        let recording = try Recording.load(version)
        try check(recording.outcomes ?? [], Outcome.self)
        try check(recording.queries ?? [], Query.self)
        try check(recording.results ?? [], QueryResult.self)
    }

    private func check<Message: Coded>(_ samples: [Data], _ type: Message.Type) throws {
        #expect(!samples.isEmpty)
        for sample in samples {
            let message = try Message(encoded: Array(sample))
            #expect(Data(message.encoded()) == sample, "\(message)")
        }
    }

    @Test("all versions are recorded")
    func found() {
        let released = [
            "1d2dc0b", "2122aee", "655db8a", "3a332fa", "f487807", "38b482a", "8072633", "25915c2", "a1fddce",
            "c7d22c1", "a7cf783",
        ]
        #expect(Set(RecordedVersion.all.map(\.commit)).isSuperset(of: released))
        #expect(RecordedVersion.served.last?.commit == released.last)
    }

    @Test("record this version", .enabled(if: RecordedVersion.new != nil))
    func record() throws {
        try Recording.write(#require(RecordedVersion.new))
    }

    private func replay(_ version: RecordedVersion, on machine: ShardMachine) throws {
        let recording = try Recording.load(version)
        let comparesOutcomes = version.isServed
        try #require(recording.log.count > machine.appliedIndex && !recording.reads.isEmpty)
        for (index, entry) in zip(UInt64(1)..., recording.log) where index > machine.appliedIndex {
            let command = try CommandEnvelope(encoded: Array(entry.request)).command
            let outcome = try machine.apply([(index, 1, Array(entry.request))]).outcomes[0].outcome
            guard comparesOutcomes || command == .digest else { continue }
            try #require(Data(outcome.encoded()) == entry.answer, "entry \(index): \(command) gave \(outcome)")
        }
        for read in recording.reads {
            let query = try Query(encoded: Array(read.request))
            let result = try machine.query(query)
            #expect(Data(result.encoded()) == read.answer, "\(query) gave \(result)")
        }
    }
}

/// A folder of `Tests/Fixtures/PreviousVersion`.
struct RecordedVersion {
    let commit: String

    private static let folder = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .appending(path: "../Fixtures/PreviousVersion")
    static let all = ((try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? [])
        .filter { !$0.contains(".") }.sorted().map(Self.init)
    static let served = all.filter(\.isServed)
    /// The one that this run is to record.
    static let new = ProcessInfo.processInfo.environment["DMCHECK_RECORD"].map(Self.init)

    /// Whether its nodes serve beside this program's. Only then do its answers matter, and its folder has their checksums.
    var isServed: Bool { FileManager.default.fileExists(atPath: file("checksums.json").path) }

    func file(_ name: String) -> URL { Self.folder.appending(path: "\(commit)/\(name)") }
}

/// The bytes that one version of the program produced for one shard.
private struct Recording: Codable {
    struct Exchange: Codable {
        var request: Data
        var answer: Data
    }

    /// Entries with their outcomes. Digest entries at regular intervals show where a difference begins.
    var log: [Exchange] = []
    /// Queries with their results after the last entry. A version that is not served has only the digest.
    var reads: [Exchange] = []
    var commands = CommandCase.allSamples.map { Data($0.encoded()) }
    /// These three are `nil` for a version that is not served.
    var outcomes: [Data]? = OutcomeCase.allSamples.map { Data($0.encoded()) }
    var queries: [Data]? = QueryCase.allSamples.map { Data($0.encoded()) }
    var results: [Data]? = QueryResultCase.allSamples.map { Data($0.encoded()) }

    static func machine(path: String?) throws -> ShardMachine {
        try ShardMachine(path: path, shard: #require(ShardID(rawValue: 1)), keys: Shards.keys)
    }

    static func load(_ version: RecordedVersion) throws -> Recording {
        try JSONDecoder().decode(Recording.self, from: Data(contentsOf: version.file("recording.json")))
    }

    static func write(_ version: RecordedVersion) throws {
        var recording = Recording()
        let machine = try machine(path: nil)
        let world = try ReachWorld(["amy": .init(), "ben": .init(setting: "all"), "cleo": .init()], shards: 1)
        try checkUsers(in: world)
        try checkFollowers(in: world)
        try checkFollowersAgain(in: world)
        try correctClock(in: world)
        try checkGroups(in: world)
        try noteContacts(in: world)
        try beginNextMonthsCrawl(in: world)
        let snapshotIndex = log(of: world.shards).count
        try withdrawTasks(in: world)
        try checkGroupsAgain(in: world)
        try setClockBackByMistake(in: world)
        try world.shards.configure(#require(ServiceName("own"))) { $0.settings.ownChecker = true }
        try resetClient(in: world)
        try world.shards.add(["held"])
        #expect(try !world.shards.lease(readers[0]).isEmpty)
        let entries = log(of: world.shards)
        for (index, entry) in zip(UInt64(1)..., entries) {
            let outcome = try machine.apply([(index, 1, entry)]).outcomes[0].outcome
            recording.log.append(Exchange(request: Data(entry), answer: Data(outcome.encoded())))
            if index == snapshotIndex { try Data(machine.snapshot()).write(to: version.file("shard.db")) }
        }
        let queries = try userQueries + datasetQueries(in: world) + contactQueries(in: world)
        recording.reads = try (queries + crawlQueries + personalQueries() + leaseQueries(at: world.shards.now)).map {
            Exchange(request: Data($0.encoded()), answer: Data(try machine.query($0).encoded()))
        }
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        try encoder.encode(recording).write(to: version.file("recording.json"))
    }

    /// Random work without and with redundancy, and both platforms.
    private static func checkUsers(in world: ReachWorld) throws {
        let shards = world.shards
        for volunteer in [world.trusted, world.colleague] { try world.vouch(volunteer, .withdrawn) }
        for redundancy in [1, 2] {
            try shards.configure {
                $0.settings.bucketSize = 8
                $0.settings.redundancy = redundancy
            }
            try DeterminismTests().live(shards, steps: 80 * redundancy)
        }
        try shards.add(["ada.example.org", "bob.example.org"], service: Question.dm.service(on: .bluesky))
        let volunteer = Volunteer(1)
        try shards.register(volunteer)
        for lease in try shards.lease(volunteer, service: Question.dm.service(on: .bluesky)) {
            try shards.report(volunteer, lease)
        }
        // Random work seldom completes a second opinion or a tie-break.
        for (number, verdict) in [(5, .dm), (6, .protected), (7, .dm)] as [(UInt64, Verdict)] {
            let volunteer = Volunteer(number)
            try shards.register(volunteer)
            for lease in try shards.lease(volunteer, count: 10) { try shards.report(volunteer, lease, verdict) }
            try shards.deliver()
        }
    }

    /// Vouched volunteers that have no part in the random work.
    private static let readers = [Volunteer(8), Volunteer(9), Volunteer(10)]

    /// Two months of a dataset with senders, a group and notes.
    private static func checkFollowers(in world: ReachWorld) throws {
        var capability = Capability(usersPerWindow: 1_000_000)
        capability.byID = true
        for reader in readers {
            try world.shards.register(reader, capability)
            try world.vouch(reader, .given)
        }
        world.accounts["dan"] = .init(followsSender: false, isFollowedBySender: true)
        try world.add(from: ["me", "you"], group: .followers(of: "did:plc:me"), typed: ["dan"])
        try world.checkVerdicts(as: readers[0])
        try world.readTies(as: readers[0], failing: "dan")
        try world.perform(.note(world.record.name, ReachWorld.id("amy"), contacted: true, text: "hello"))
        try world.perform(.note(world.record.name, ReachWorld.id("ben"), contacted: nil, text: "later"))
        world.accounts["cleo"]?.followsSender = false
        world.accounts["eve"] = .init()
        try readMonth(["eve", "amy", "ben"], in: world, as: readers[0])
    }

    /// Goes on with that dataset: a reading that is reverted, a deletion and another reading.
    private static func checkFollowersAgain(in world: ReachWorld) throws {
        world.accounts["fay"] = .init()
        try readMonth(["fay", "amy"], in: world, as: readers[1])
        try world.revert(readers[1])
        try world.delete("ben")
        try world.perform(.note(world.record.name, ReachWorld.id("amy"), contacted: nil, text: "again"))
        world.accounts["amy"]?.followsSender = false
        try readMonth(["fay", "eve"], in: world, as: readers[0])
    }

    /// Goes on with that dataset: a reading under a clock that is ahead, and one in the next era. That one is cut short,
    /// and ties show who has left.
    private static func correctClock(in world: ReachWorld) throws {
        let error = 400 * 86_400
        world.shards.advance(seconds: error)
        try readMonth(["fay", "eve"], in: world, as: readers[0])
        try world.shards.setClockBack(seconds: error)
        world.accounts["eve"]?.followsSender = false
        try readMonth(["fay"], ending: .cutShort, in: world, as: readers[0])
        #expect(try world.table().contains("eve no notFollowing left"))
    }

    /// A second era, whose repeated dates the clock then skips.
    private static func setClockBackByMistake(in world: ReachWorld) throws {
        try world.shards.setClockBack(seconds: 3600)
        try world.recheck()
        try world.checkVerdicts(as: readers[0])
        world.shards.advance(seconds: 3600)
        try readGroups([["amy"], ["cleo"]], in: world, as: readers[0])
    }

    private static func readMonth(
        _ members: [String], ending: DatasetGroup.Ending = .whole, in world: ReachWorld, as reader: Volunteer
    ) throws {
        try world.recheck()
        try world.readGroup(members, ending: ending, as: reader)
        try world.checkVerdicts(as: reader)
        try world.readTies(as: reader)
    }

    private static let titles = ["Energy", "likes of zoe.example/news"]
    private static let rowsWithIDs = ["amy", "cleo", "fay"].map { "\($0).example=did:plc:\($0)" }

    /// Replaces that dataset by one of two groups, whose file has contacts, and reads them. One row has no id yet.
    private static func checkGroups(in world: ReachWorld) throws {
        let kinds: [AccountGroup.Kind] = [
            .list(owner: "did:plc:me", key: "energy"), .likes(owner: "did:plc:zoe", key: "news"),
        ]
        let note = RowNote(contactedAt: Sample.moment, text: "pitched")
        let filed = [
            0: FiledContact(note: note, isMarked: false, author: "anna"),
            3: FiledContact(note: note, isMarked: true, author: nil),
        ]
        for account in ["gus", "hal"] { world.accounts[account] = .init() }
        try world.add(
            cells: rowsWithIDs + ["gus.example"], filed: filed, groups: DatasetGroup(kinds: kinds, titles: titles),
            filedTitles: titles)
        try world.checkVerdicts(as: readers[0])
        try world.readTies(as: readers[0])
        try readGroups([["amy", "hal"], ["hal", "cleo"]], in: world, as: readers[0])
    }

    /// Ticks, notes and marks in two more datasets with the same accounts.
    private static func noteContacts(in world: ReachWorld) throws {
        for dataset in ["spring", "winter"] { try world.shards.addDataset(rowsWithIDs, as: dataset) }
        try world.settle()
        try edit("amy", in: "winter", NoteEdit(contacted: true, text: "first", revision: 0), of: world)
        try edit("amy", in: "winter", NoteEdit(text: "second", revision: 1), of: world)
        try edit("cleo", in: "spring", NoteEdit(contacted: true, text: "no more", isMarked: true), of: world)
        try edit("fay", in: "winter", NoteEdit(isMarked: true), of: world)
        try edit("hal", in: "people", NoteEdit(contacted: true, isMarked: true), of: world)
    }

    /// Goes on with all three: the last row gets its id, a reading is reverted, one is cut short, contacts are taken back
    /// and erased, and a corrected file keeps the groups.
    private static func checkGroupsAgain(in world: ReachWorld) throws {
        world.findsIDs = true
        try readGroups([["fay"], ["amy", "hal"]], in: world, as: readers[0])
        try readGroups([["cleo"], ["amy", "fay"]], in: world, as: readers[2])
        try world.revert(readers[2])
        try readGroups([["amy", "cleo"], []], endings: [.whole, .cutShort], in: world, as: readers[0])
        #expect(throws: CheckRefusal.noteChanged) {
            try edit("amy", in: "winter", NoteEdit(text: "unseen", revision: 1), of: world)
        }
        try world.perform(.unmark(ReachWorld.id("fay")))
        try world.delete("hal")
        try world.shards.step(.remove(#require(DatasetName("spring"))))
        try world.settle()
        try world.add(cells: rowsWithIDs, keepingGroup: true)
        try world.checkVerdicts(as: readers[0])
        try world.readTies(as: readers[0])
        try edit("amy", in: "people", NoteEdit(text: ""), of: world)
    }

    /// Leaves lists that wait for each reason: next month's crawl without a forgotten seed, a dataset, and an order.
    private static func beginNextMonthsCrawl(in world: ReachWorld) throws {
        let shards = world.shards
        var settings = ServiceSettings()
        (settings.maxDepth, settings.coolDownSeconds) = (1, 0)
        try shards.configure(.followings) {
            $0 = Service(name: .followings, schema: .users, state: .active, settings: settings)
        }
        try shards.add(["seed", "wrong"], service: .followings)
        for _ in 0..<2 { try readLists(in: world) }
        try shards.steer(.followings, .stop)
        try shards.apply(.graph(.forgetSeed(name("wrong"), .followings)))
        shards.advance(seconds: 1)
        try shards.steer(.followings, .discover, freshSince: shards.now)
        try readLists(in: world)
        try shards.addDataset(["member", "ordered", "seed"], as: "lists", ask: [.followings])
        try shards.apply(.recheck([name("ordered")], Marking(service: .followings, lane: .normal)))
        try world.settle()
        let counts = try shards.counts(.followings)
        #expect(counts.pending + counts.bucketed == 4)
    }

    /// Takes every reason but the order away, and then continues the crawl.
    private static func withdrawTasks(in world: ReachWorld) throws {
        try world.shards.step(.remove(#require(DatasetName("lists"))))
        try world.shards.steer(.followings, .stop)
        #expect(try readLists(in: world) == ["ordered"])
        try world.shards.steer(.followings, .discover)
        #expect(try readLists(in: world) == ["seed1", "seed2"])
    }

    /// Reads the lists that wait, and returns their owners. Each has two accounts of its own.
    @discardableResult
    private static func readLists(in world: ReachWorld) throws -> [String] {
        let reader = readers[0]
        try world.settle()
        var read: [String] = []
        for lease in try world.shards.lease(reader, count: 5, service: .followings) {
            let owners = lease.users.map(\.screenName.folded)
            let rows = owners.map { Crawl.part($0, ["\($0)1", "\($0)2"]) }
            try world.shards.apply(.report(lease.id, reader.id, reader.secret, rows: rows, release: false))
            read += owners
        }
        try world.settle()
        return read.sorted()
    }

    private static let resetVolunteer = Volunteer(11)

    private static func resetClient(in world: ReachWorld) throws {
        try world.shards.register(resetVolunteer)
        let ending = try world.shards.beginUnregister(resetVolunteer.id, by: .operatorResets)
        guard case .ending(let generation, _) = ending else {
            Issue.record("the reset gave \(ending)")
            return
        }
        try world.shards.apply(.finishUnregister(resetVolunteer.id, generation: generation))
    }

    private static func readGroups(
        _ members: [[String]], endings: [DatasetGroup.Ending?]? = nil, in world: ReachWorld, as reader: Volunteer
    ) throws {
        try world.recheck()
        try world.readGroups(members, endings: endings, optedOut: 2, as: reader) { position, _ in titles[position] }
        try world.checkVerdicts(as: reader)
        try world.readTies(as: reader)
    }

    private static func edit(_ account: String, in dataset: String, _ edit: NoteEdit, of world: ReachWorld) throws {
        var signed = edit
        signed.author = "bo"
        let name = try #require(DatasetName(dataset))
        try world.perform(.edit(name, ReachWorld.id(account), signed))
    }

    /// The log so far, with a digest after every tenth entry.
    private static func log(of shards: Shards) -> [[UInt8]] {
        let digest = CommandEnvelope(stamp: Timestamp(milliseconds: 0), seed: RandomSeed(rawValue: 1), command: .digest)
        return shards.logs.values.joined().enumerated().flatMap {
            $0.isMultiple(of: 10) ? [$1, digest.encoded()] : [$1]
        }
    }

    private static func datasetQueries(in world: ReachWorld) throws -> [Query] {
        let (id, name) = (world.id, try world.record.name)
        let queries: [DatasetQuery] = try [
            .named(name), .progress([id]), .figures([id]), .rows(id, from: 0, count: 10, asOf: nil),
            .rows(id, from: 1 << 31, count: 10, asOf: nil), .reach(.offer(readers[0].id)),
            .reach(.offer(world.stranger.id)), .reach(.activity([id])), .reach(.members(id, uids: Array(1...999))),
            .reach(.notes(name, ["amy", "ben"].map(ReachWorld.id))),
        ]
        return queries.map { .dataset($0) } + [.appliedIndex]
    }

    private static func contactQueries(in world: ReachWorld) throws -> [Query] {
        let (id, name) = (world.id, try world.record.name)
        let accounts = try ["amy", "cleo", "fay", "gus", "hal"].map(ReachWorld.id)
        let candidates: [ContactQuery.Candidate] = try world.shards.table(id).compactMap { row in
            guard let user = row.users.first, let account = row.answer?.user.accountID else { return nil }
            return ContactQuery.Candidate(user: user, account: account)
        }
        let contacts: [ContactQuery] = [
            .contacts(accounts, in: name, .init(withHistory: false, waitsForFiles: false)),
            .contacts(accounts, in: nil, .init(withHistory: true, waitsForFiles: false)),
            .marks(before: Int(UInt32.max), limit: 10), .changes(after: 0), .tallies([id]),
            .standings(of: candidates, in: [id]),
        ]
        let others: [DatasetQuery] = [
            .chosenRows(id, [0, 2]), .reach(.offer(readers[0].id, allGroups: true)),
            .rowsWithWaitingContacts(id, from: 0),
        ]
        return (contacts.map(DatasetQuery.contacts) + others).map { .dataset($0) }
    }

    private static var crawlQueries: [Query] {
        [.counts(.followings), .dataset(.askedLists(.followings, asOf: nil, Page(limit: 300)))]
            + ["seed", "wrong"].map { .account(.seed(name($0), .followings)) }
    }

    private static func leaseQueries(at now: Timestamp) -> [Query] {
        [.liveLeases(LiveLeaseFilter(at: now), Page(limit: 300)), .lateLeases(at: now, oldest: 10)]
    }

    private static func personalQueries() throws -> [Query] {
        let page = Page(limit: 300)
        let queries: [PersonalDataQuery] = try [
            .user(name("amy.example")), .rows(of: name("amy.example"), page), .listEntries(of: name("seed"), page),
            .listEntriesNaming(AccountLabels(names: [name("seed1")], account: nil), page),
            .roles(of: AccountLabels(names: [name("me.example")], account: ReachWorld.id("me"))),
        ]
        return queries.map { .personalData($0) } + [.client(resetVolunteer.id)]
    }

    private static var userQueries: [Query] {
        let page = Page(limit: 300)
        let users = (["ada.example.org"] + stride(from: 0, to: 240, by: 8).map { "user\($0)" }).map(name)
        let whole: [Query] = [
            .digest, .statistics, .openWork, .clients(page), .counts(.dmcheck), .export(.dmcheck, page),
            .users(UserFilter(service: .dmcheck), page), .activity(Volunteer(1).id, from: nil, to: nil, page),
            .clients(page, .sanctioned), .clients(page, .compared),
        ]
        return whole + users.flatMap { [Query.user($0, asOf: nil), .events($0, page)] }
    }
}
