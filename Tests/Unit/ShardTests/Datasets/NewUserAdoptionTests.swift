import SeededRandom
import Shard
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("New users are adopted directly")
struct NewUserAdoptionTests {
    private static let names = (1...40).map { "user\($0)" }

    /// Some names that the platform has now or had before, some with their ids or a wrong one, and some invalid rows.
    private static func rows(using random: inout SplitMix64) -> [String] {
        (0..<12).map { _ in
            let number = Int.random(in: 1...names.count, using: &random)
            return switch Int.random(in: 0..<10, using: &random) {
            case 0: ""
            case 1: "id:\(number)"
            case 2: "user\(number)=\(number)"
            case 3: "user\(number)=\(Int.random(in: 1...names.count, using: &random))"
            case 4: "renamed\(number)"
            case 5: "id:\(number)=\(number + Int.random(in: 0...1, using: &random))"
            default: "user\(number)"
            }
        }
    }

    private func upload(as dataset: String, to shards: Shards, using random: inout SplitMix64) throws {
        let questions = [[Question.dm], [.followings], [.dm, .followings], Question.allCases]
        var change = DatasetChange(questions: try #require(questions.randomElement(using: &random)))
        change.details = Bool.random(using: &random)
        change.maxAgeSeconds = Bool.random(using: &random) ? 60 : nil
        let terms = DatasetTerms(change, at: shards.now)
        let lane: Lane = Bool.random(using: &random) ? .urgent : .normal
        let record = try shards.store(Self.rows(using: &random), as: dataset)
        for shard in shards.ids { while try shards.step(.adoptUnder(terms, record.id, lane), at: shard).next != nil {} }
        try shards.step(.publish(record, replacing: false))
    }

    /// Uploads between checks, renames, reverts, ticks, deletions and blocks.
    private func history(seed: UInt64) throws -> Shards {
        var random = SplitMix64(seed: seed)
        let world = try AccountWorld(Self.names, shards: 2)
        for round in 0..<8 {
            try upload(as: "list\(round)", to: world.shards, using: &random)
            let number = Int.random(in: 1...Self.names.count, using: &random)
            switch Int.random(in: 0..<6, using: &random) {
            case 0: world.accounts[number]?.name = "renamed\(number)"
            case 1: try world.work(world.eve)
            case 2: try world.shards.revert(world.eve)
            case 3: try world.delete("user\(number)", blocking: Bool.random(using: &random))
            case 4:
                let dataset = try #require(DatasetName("list\(round)"))
                let account = try #require(AccountWorld.id(number))
                // A deleted account takes no tick.
                _ = try? world.shards.step(.reach(.edit(dataset, account, NoteEdit(contacted: true))))
            default: try world.work(world.ann, .followings)
            }
            if Bool.random(using: &random) { try world.work() }
        }
        return world.shards
    }

    /// Replays each log in both ways, and returns how many statements the direct one has saved.
    private func requireSameTables(after shards: Shards) throws -> Int {
        var saved = 0
        for id in shards.ids {
            let direct = try ShardMachine(path: nil, shard: id, keys: Shards.keys)
            let general = try ShardMachine(path: nil, shard: id, keys: Shards.keys)
            general.adoptByGeneralRulesOnly()
            for (index, entry) in shards.logs[id, default: []].enumerated() {
                let statements = try [direct, general].map { replica in
                    let before = replica.statements
                    _ = try replica.apply([(UInt64(index + 1), 1, entry)])
                    return Int(replica.statements - before)
                }
                // Otherwise both have taken the same way, and a digest is slow.
                guard statements[0] != statements[1] else { continue }
                saved += statements[1] - statements[0]
                try #require(try direct.query(.digest) == general.query(.digest), "entry \(index + 1)")
            }
            try #require(try direct.query(.digest) == general.query(.digest))
        }
        return saved
    }

    @Test("after each upload, a replica that knows only the general rules has the same tables")
    func sameAsGeneralRules() throws {
        try Seeds.each(12, from: 1) { seed in
            let saved = try requireSameTables(after: history(seed: seed))
            try Seeds.requireActivity(saved > 50, "\(saved) statements saved")
        }
    }

    @Test("so has one that gets a row with two ids after a revert")
    func twoIDs() throws {
        let world = try AccountWorld(["amy"], shards: 1)
        try world.shards.add(["amy"])
        try world.work(world.eve)
        try world.shards.revert(world.eve)
        let record = try world.shards.store(["ben", "id:123=456"])
        let terms = DatasetTerms(DatasetChange(questions: [.dm]), at: world.shards.now)
        try world.shards.step(.adoptUnder(terms, record.id, .normal))
        #expect(try world.shards.standings(record.id) == [0, 1, 1])
        #expect(try requireSameTables(after: world.shards) > 0)
    }

    @Test("rows have the same answers in whichever order they are read")
    func scatteredRows() throws {
        let names: [String] = (1...300).map { "user\($0)" }
        let world = try AccountWorld(names, shards: 1)
        let id: DatasetID = try world.shards.addDataset(names, under: DatasetChange(questions: [.dm]))
        try world.work()
        let numbers: [Int] = (0..<300).map { $0 * 77 % 300 }
        let scattered: [QueryResult] = try numbers.map { try world.shards.query(.dataset(.chosenRows(id, [$0]))) }
        let table: [AnsweredRow] = try world.shards.table(id)
        #expect(table.count { $0.answer?.verdict == .dm } == 300)
        for (number, found) in zip(numbers, scattered) {
            let expected: QueryResult = .dataset(.rows(AnsweredPage(rows: [table[number]], next: nil)))
            #expect(found == expected)
        }
    }

    @Test("a row is added with five statements and read with fewer than one")
    func statements() throws {
        let world = try AccountWorld((1...1000).map { "user\($0)" }, shards: 1)
        let shards = world.shards
        let record = try shards.store((1...1000).map { "user\($0)" })
        func statements(of work: () throws -> Void) rethrows -> UInt64 {
            let before = shards[1].statements
            try work()
            return shards[1].statements - before
        }
        let terms = DatasetTerms(DatasetChange(questions: [.dm]), at: shards.now)
        let adopting = try statements { while try shards.step(.adoptUnder(terms, record.id, .normal)).next != nil {} }
        #expect(adopting < 4200, "the fifth has stored the row")
        try shards.step(.publish(record, replacing: false))
        try world.work()
        var rows: [AnsweredRow] = []
        #expect(try statements { rows = try shards.table(record.id) } < 100)
        #expect(rows.count { $0.answer?.verdict == .dm } == 1000)
    }
}
