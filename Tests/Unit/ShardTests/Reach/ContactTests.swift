import HashRing
import Shard
import ShardMessages
import ShardStore
import Testing
import Values

@Suite("The catalog keeps ticks, notes and marks")
struct ContactTests {
    private static let earlier = Timestamp(milliseconds: 1_600_000_000_000)
    private static let filed = FiledContact(
        note: RowNote(contactedAt: earlier, text: "pitched"), isMarked: true, author: "anna")

    private func world(stateVersion: UInt32 = StateVersion.newest) throws -> ReachWorld {
        let world = try ReachWorld(["amy": .init(), "ben": .init()], stateVersion: stateVersion)
        world.findsIDs = true
        return world
    }

    @Test(
        "a text from a file replaces one that it contains, and is added to any other",
        arguments: [
            ("", "new", "new"), ("old", "", "old"), ("old", " \n", "old"), ("old", "old and new", "old and new"),
            ("old and new", "new", "old and new"), ("old", "new", "old\nnew"), ("a\nb", "a\r\nb ", "a\nb"),
        ])
    func merging(stored: String, filed: String, merged: String) {
        var note = RowNote(text: stored)
        note.merge(text: filed)
        #expect(note.text == merged)
    }

    @Test("a book that is read whole answers like one that is too large for that")
    func smallAndLargeBook() throws {
        let world = try world()
        try world.add(from: nil)
        try world.edit("amy", NoteEdit(contacted: true, text: "first"))
        try world.edit("ben", NoteEdit(text: "emptied"))
        try world.edit("ben", NoteEdit(text: ""))
        try world.edit("cat", NoteEdit(isMarked: true))
        let names = ["amy", "ben", "cat", "dan"]
        let options = ContactQuery.Options(withHistory: true, waitsForFiles: false)
        let together = try world.ask(.contacts(names.map(ReachWorld.id), in: DatasetName("people"), options))
        let alone = try names.map(world.contact)
        #expect(together == .contacts(alone))
        #expect(alone.map { $0 == Contact() } == [false, false, false, true])
    }

    @Test("a revision never falls, and an edit that would replace an unseen text changes nothing")
    func revisions() throws {
        let world = try world()
        try world.add(from: nil)
        #expect(try world.edit("amy", NoteEdit(contacted: true)).revision == 0)
        #expect(try world.edit("amy", NoteEdit(text: "first", revision: 0)).revision == 1)
        #expect(try world.edit("amy", NoteEdit(text: "first", revision: 0)).revision == 1)
        let before = try world.contact("amy")
        #expect(throws: CheckRefusal.noteChanged) {
            try world.edit("amy", NoteEdit(contacted: false, text: "second", revision: 0, isMarked: true))
        }
        #expect(try world.contact("amy") == before)
        try world.edit("amy", NoteEdit(contacted: false, text: "", revision: 1))
        #expect(try world.contact("amy").revision == 2)
        #expect(try !world.record.hasNotes)
    }

    @Test(
        "a note of the release before has revision 1 and is counted, and until the upgrade the new commands are refused"
    )
    func upgrade() throws {
        let world = try world(stateVersion: StateVersion.reach)
        try world.add(from: nil)
        try world.perform(.note(world.record.name, ReachWorld.id("amy"), contacted: true, text: "hello"))
        try world.perform(.note(world.record.name, ReachWorld.id("ben"), contacted: true, text: nil))
        #expect(throws: CheckRefusal.notConfigured) { try world.edit("amy", NoteEdit(isMarked: true)) }
        for table in ["note_edits", "note_counts", "contact_changes"] {
            #expect(throws: (any Error).self, "\(table)") { try world.rows(in: table) }
        }
        world.shards.stateVersion = StateVersion.newest
        try world.shards.configure()
        #expect(try world.contact("amy").revision == 1)
        #expect(try world.contact("ben").revision == 0)
        #expect(try world.tally().ticks == 2)
        try world.perform(.note(world.record.name, ReachWorld.id("amy"), contacted: false, text: "again"))
        #expect(try world.contact("amy").revision == 2)
        #expect(try world.tally().ticks == 1)
        try world.shards.expectEqualReplicas { true }
    }

    @Test("a mark outlives its dataset, and deleting the account leaves nothing of it")
    func erasure() throws {
        let world = try world()
        try world.add(from: nil, filed: [0: Self.filed, 1: Self.filed])
        try world.delete("amy")
        #expect(try world.contact("amy") == Contact())
        #expect(try world.tally().ticks == 1)
        for table in ["dataset_notes", "note_edits", "contact_marks", "filed_contacts"] {
            #expect(try world.rows(in: table) == 1, "\(table)")
        }
        #expect(try world.rows(in: "contact_changes WHERE account NOT NULL") == 0)
        try world.shards.step(.remove(world.record.name))
        try world.settle()
        for table in ["dataset_notes", "note_edits", "note_counts", "filed_contacts"] {
            #expect(try world.rows(in: table) == 0, "\(table)")
        }
        #expect(try world.contact("ben").isMarked)
    }

    @Test("a row without an id keeps its contact until it has one, and hands it over only once")
    func waitingForID() throws {
        let world = try world()
        try world.add(from: nil, typed: ["amy"], filed: [0: Self.filed])
        #expect(try world.shards.table(world.id)[0].facts.filed == Self.filed)
        #expect(try world.contact("amy") == Contact())
        #expect(try world.tally().ticks == 1)
        try world.checkVerdicts()
        #expect(try world.shards.table(world.id)[0].facts.filed == nil)
        #expect(try world.contact("amy").note == Self.filed.note)
        #expect(try world.contact("amy").contactedBy == "anna")
        #expect(try world.tally().ticks == 1)
        let cleared = try world.edit("amy", NoteEdit(contacted: false, text: "", isMarked: false))
        try world.recheck()
        try world.checkVerdicts()
        #expect(try world.contact("amy") == cleared)
        try world.shards.expectEqualReplicas { true }
    }

    @Test("the rows with waiting contacts are found without reading the others")
    func rowsWithWaitingContacts() throws {
        let world = try ReachWorld([:], shards: 1)
        let waiting: [Int] = Array(0..<Limits.rowsPerEntry + 20)
        // The last row with a contact has an id, so the catalog takes it.
        let cells: [String] =
            waiting.map { "user\($0).example" } + ["amy.example=did:plc:amy"] + (0..<50).map { "other\($0).example" }
        let filed: [Int: FiledContact] = Dictionary(uniqueKeysWithValues: (0...waiting.count).map { ($0, Self.filed) })
        try world.add(from: nil, cells: cells, filed: filed)
        var pages: [[AnsweredRow]] = []
        var next: Int? = 0
        while let first = next {
            let result: QueryResult = try world.shards.query(.dataset(.rowsWithWaitingContacts(world.id, from: first)))
            guard case .dataset(.rows(let page)) = result else { throw CheckRefusal.unknownDataset }
            pages.append(page.rows)
            next = page.next
        }
        let expected: [AnsweredRow] = try world.shards.table(world.id).filter { $0.facts.filed != nil }
        #expect(expected.map(\.number) == waiting)
        #expect(pages.flatMap(\.self) == expected)
        #expect(pages.count == 2)

        let before: UInt64 = world.shards[1].statements
        _ = try world.shards.query(.dataset(.rowsWithWaitingContacts(world.id, from: waiting.count + 1)))
        #expect(world.shards[1].statements - before < 10)
    }

    @Test("a file that brings a deleted account back also brings its mark")
    func returning() throws {
        let world = try world()
        world.accounts["eve"] = .init()
        try world.add(from: nil)
        for account in ["amy", "eve"] { try world.delete(account) }
        try world.add(from: nil, filed: [0: Self.filed, 2: Self.filed])
        #expect(try world.rows(in: "contact_marks") == 2)
    }

    @Test("a restored catalog gets the contacts that were handed over after it was copied")
    func restoring() throws {
        let world = try world()
        world.accounts = ["eve": .init()]
        try #require(world.shards.shard(of: name("eve.example")) != DatasetID.catalog)
        try world.add(from: nil, typed: ["eve"], filed: [0: Self.filed])
        let catalog = try world.shards[1].snapshot()
        try world.checkVerdicts()
        try world.shards.load(catalog, into: DatasetID.catalog)
        #expect(try !world.contact("eve").isMarked)
        try ShardMachine.reconcile(world.shards.machines)
        try world.settle()
        #expect(try world.contact("eve").isMarked)
    }

    @Test("an upload that is given up leaves no note behind")
    func abandoned() throws {
        let world = try world()
        let record = try world.shards.store(["amy.example=did:plc:amy"])
        let shard = world.shards.shard(of: name("amy.example"))
        try world.perform(.file(record.id, [Filed(Self.filed, for: 0)]), at: shard)
        try world.shards.step(.adopt(record.id, [.dm], .normal), at: shard)
        try world.settle()
        #expect(try world.rows(in: "dataset_notes") == 1)
        try world.shards.step(.abandon(record.id))
        try world.settle()
        #expect(try world.rows(in: "dataset_notes") == 0)
        #expect(try world.rows(in: "filed_contacts") == 0)
    }

    @Test("the catalog names the accounts that have changed, as long as it knows them all")
    func changes() throws {
        let world = try world()
        try world.add(from: nil)
        func accounts(after version: Int) throws -> [String]? {
            guard case .changes(let changes) = try world.ask(.changes(after: version)) else { return nil }
            return changes.accounts?.map(\.text)
        }
        #expect(try accounts(after: 0) == [])
        try world.edit("amy", NoteEdit(contacted: true))
        try world.edit("ben", NoteEdit(isMarked: true))
        #expect(try accounts(after: 1) == ["did:plc:ben"])
        try world.shards.step(.remove(world.record.name))
        #expect(try accounts(after: 2) == nil)
        #expect(try accounts(after: 3) == [])
    }

    @Test("with 100,000 ticks in the cluster, a page of the table takes the statements that it takes with ten")
    func cost() throws {
        let world = try world()
        try world.add(from: nil)
        func statementsForPage() throws -> UInt64 {
            func all() -> UInt64 { world.shards.machines.values.reduce(0) { $0 + $1.statements } }
            let before = all()
            let accounts = try world.shards.table(world.id).compactMap { $0.answer?.user.accountID }
            let options = ContactQuery.Options(withHistory: true, waitsForFiles: false)
            _ = try world.ask(.contacts(accounts, in: world.record.name, options))
            _ = try world.tally()
            return all() - before
        }
        // The first page also reads the bucket that the shard then remembers.
        _ = try statementsForPage()
        let without = try statementsForPage()
        try world.edit("amy", NoteEdit(contacted: true, text: "hello"))
        // Applying so many commands would take too long, so the first tick is copied.
        func addTicks(_ numbers: ClosedRange<Int>) throws {
            try world.shards[1].file.connection.execute(
                """
                WITH RECURSIVE numbers(n) AS (
                    SELECT \(numbers.lowerBound) UNION ALL SELECT n + 1 FROM numbers WHERE n < \(numbers.upperBound))
                INSERT INTO dataset_notes SELECT iif(n % 2, 'people', 'other'), 'did:plc:p' || n, n, note
                FROM numbers, (SELECT note FROM dataset_notes LIMIT 1)
                """)
        }
        try addTicks(1...10)
        let withFew = try statementsForPage()
        try addTicks(11...100_000)
        #expect(try statementsForPage() == withFew)
        #expect(withFew == without + 4, "two for each of its accounts")
    }
}

extension ReachWorld {
    @discardableResult
    fileprivate func edit(_ account: String, _ edit: NoteEdit) throws -> Contact {
        try #require(try perform(.edit(record.name, Self.id(account), edit)).contact)
    }

    fileprivate func ask(_ query: ContactQuery, of shard: ShardID = DatasetID.catalog) throws -> ContactResult {
        guard case .dataset(.contacts(let result)) = try shards.query(.dataset(.contacts(query)), of: shard) else {
            throw CheckRefusal.notConfigured
        }
        return result
    }

    fileprivate func contact(_ account: String) throws -> Contact {
        let options = ContactQuery.Options(withHistory: true, waitsForFiles: false)
        guard case .contacts(let found) = try ask(.contacts([Self.id(account)], in: DatasetName("people"), options))
        else { throw CheckRefusal.unknownUser }
        return found[0]
    }

    func tally() throws -> DatasetTally {
        try shards.ids.reduce(into: DatasetTally()) { sum, shard in
            if case .tallies(let parts) = try ask(.tallies([id]), of: shard) { sum.add(parts[0]) }
        }
    }
}
