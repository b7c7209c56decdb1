import Coding
import Membership
import SeededRandom
import TestConditions
import Testing
import Wire

@Suite("the bytes of comparisons of views")
struct PushPullTests {
    @Test("comparisons survive a round trip and stay within the size model", arguments: 1...4)
    func roundTrip(seed: UInt64) throws {
        var random = Chance(seed: seed)
        for _ in 0..<500 {
            let message = try Samples.pushPull(rows: random.index(below: 20), &random)
            let bytes = message.encoded()
            #expect(bytes.count <= message.encodedSize)
            #expect(try PushPull(encoded: bytes) == message)
        }
    }

    @Test("the number of rows is limited to the size of a view")
    func rows() throws {
        var random = Chance(seed: 1)
        let record = try Samples.record(&random)
        let row = Member(record: record, status: .dead, incarnation: .first, registryVersion: 1)
        let content = PushPull.Content.state(Array(repeating: row, count: Limits.members), wantsAnswer: true)
        let bytes = try PushPull(sender: record, registryVersion: 2, content: content).encoded()
        #expect(try PushPull(encoded: bytes).content == content)
        #expect(throws: CodingError.refused(.stateCount(Limits.members + 1))) {
            try PushPull(encoded: bytes + row.encoded())
        }
    }

    @Test("arbitrary bytes give a part of a comparison or an error", .longComputation)
    func fuzz() throws {
        try DamagedInput.fuzz(PushPull.self, seed: 0x5717) { try Samples.pushPull(rows: 3, &$0) }
    }
}
