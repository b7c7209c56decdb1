import Coding
import ShardMessages
import Testing
import Values

@Suite("Optional fields of a result")
struct ResultDetailsTests {
    private let shards: Shards
    private let ann = Volunteer(1)

    init() throws {
        shards = try Shards()
        try shards.register(ann)
        try shards.add(["a", "b"])
    }

    /// Reports `row` for the user `a`, and a plain row after it.
    private func report(_ row: ReportedResult) throws -> ReportReceipt? {
        let lease = try #require(try shards.lease(ann).first)
        let rows = [row, ReportedResult(screenName: name("b"), verdict: .nonDM)]
        let outcome = try shards.apply(.report(lease.id, ann.id, ann.secret, rows: rows, release: false))
        return if case .reported(let receipt) = outcome { receipt } else { nil }
    }

    @Test("they reach the verdict and the observation, also through another node", arguments: [false, true])
    func storedAndShown(isConditional: Bool) throws {
        var row = ReportedResult(
            screenName: name("a"), verdict: .dm, followsChecker: isConditional, details: ResultDetails(note: "hello"))
        (row.details["score"], row.details["language"]) = (.real(0.5), .text("de"))
        #expect(try report(row)?.accepted == 2)
        let verdict = try #require(try shards.user("a")?.verdicts.first)
        #expect(verdict.details["language"] == .text("de") && verdict.details["score"] == .real(0.5))
        #expect(try shards.user("b")?.verdicts.map(\.details) == [ResultDetails()])
        #expect(try shards.observations(ClientWork(client: ann.id)).first?.result == row)
        let origin = try shards.query(.audit(.origin(name("a"), .dmcheck, asOf: nil)))
        #expect(try QueryResult(encoded: origin.encoded()) == origin)
        let export = try QueryResult(encoded: shards.query(.export(.dmcheck, Page(limit: 10))).encoded())
        let exported: [ExportRow] = if case .export(let page) = export { page.items } else { [] }
        #expect(exported.map(\.details) == [verdict.details, ResultDetails()])
    }

    @Test("a reader of the next row passes over them, and over an id, a new name and a time")
    func skipped() throws {
        var row = ReportedResult(
            screenName: name("a"), accountID: AccountID("12"), verdict: .dm, checkedAt: shards.now,
            details: ResultDetails(note: "hello"))
        row.foundName = .other(name("c"))
        row.details.flags = ["followingOnly"]
        (row.details["score"], row.details["language"]) = (.real(0.5), .text("de"))
        #expect(try report(row)?.accepted == 2)
        #expect(try shards.user("b")?.verdicts.map(\.verdict) == [.nonDM])

        var writer = ByteWriter()
        row.details.write(to: &writer)
        var reader = ByteReader(writer.bytes)
        try ResultDetails.skip(in: &reader, hasNote: true, hasFields: true)
        try reader.finish()
    }

    @Test("they share the limit of the note")
    func limit() throws {
        var row = ReportedResult(
            screenName: name("a"), verdict: .dm,
            details: ResultDetails(note: String(repeating: "x", count: Limits.noteLength)))
        row.details["posts"] = .number(1)
        #expect(try report(row)?.rejected == [.init(row: 0, reason: .malformedRow)])
    }

    @Test("absent fields take no byte, and a row fits one cache line")
    func absent() {
        var row = ReportedResult(screenName: name("a"), verdict: .dm)
        row.details["language"] = .text("de")
        row.details["language"] = nil
        #expect(row.encoded() == [1, 1, UInt8(ascii: "a")])
        #expect(MemoryLayout<ReportedResult>.stride <= 64)
    }

    @Test("every kind of value is read back, except a number that JSON cannot show")
    func values() throws {
        for value in DetailCase.allSamples { #expect(try EventRecord.Value(encoded: value.encoded()) == value) }
        #expect(throws: CodingError.self) { try EventRecord.Value(encoded: EventRecord.Value.real(.nan).encoded()) }
    }
}
