import Coding
import Consensus
import SeededRandom
import TestConditions
import Testing
import Wire

@Suite("the bytes of Raft messages")
struct RaftMessageTests {
    @Test("messages survive a round trip", arguments: 1...8)
    func roundTrip(seed: UInt64) throws {
        var random = Chance(seed: seed)
        for _ in 0..<2_000 {
            let message = RaftSamples.message(&random).message
            let bytes = message.encoded()
            #expect(try Message(encoded: bytes) == message)
        }
    }

    @Test("a batch keeps messages and their order")
    func batch() throws {
        var random = Chance(seed: 3)
        for count in 0..<40 {
            let batch = Batch(messages: (0..<count).map { _ in RaftSamples.message(&random).message })
            #expect(try Batch(encoded: batch.encoded()) == batch)
        }
    }

    @Test("an entry's index follows from its position in the append")
    func consecutive() throws {
        let entries = (8...10).map { Entry(index: LogIndex($0), term: Term(2), payload: .command([1])) }
        let append = Message.Append(
            previous: LogMark(index: LogIndex(7), term: Term(1)), entries: entries, commit: LogIndex(6))
        #expect(try Message.Append(encoded: append.encoded()).entries.map(\.index.rawValue) == [8, 9, 10])
    }

    @Test("an invalid value is refused, and the error names it")
    func refusals() {
        let zero = [UInt8](repeating: 0, count: 24)
        let most = [UInt8](repeating: 255, count: 8)
        let tooLong: [UInt8] = zero.prefix(8) + [1, 0, 4, 0, 1]
        // Bodies after a header of zeros, with their expected errors.
        let refused: [(body: [UInt8], error: CodingError)] = [
            ([0], .unknownCase),
            ([8] + most, .malformed("counter \(UInt64.max)")),
            ([12, 0], .leftOver(1)),
            // A count that exceeds the remaining bytes allocates no memory.
            ([7] + zero + most.prefix(4), .cutShort),
            ([7] + zero + [0, 0, 0, 1] + tooLong, .malformed("command length \(256 * 1024 + 1)")),
            ([14] + zero.prefix(16) + [33], .malformed("replica count 33")),
            ([14] + zero.prefix(16) + [2] + zero.prefix(16), .malformed("replica order")),
        ]
        for (body, error) in refused {
            #expect(throws: error) { try Message(encoded: zero + body).term.rawValue }
        }
    }

    @Test("the largest command passes")
    func largestCommand() throws {
        let bytes = [UInt8](repeating: 7, count: 256 * 1024)
        let entry = Entry(index: LogIndex(1), term: Term(1), payload: .command(bytes))
        let append = Message.Append(previous: .zero, entries: [entry], commit: .zero)
        #expect(try Message.Append(encoded: append.encoded()) == append)
    }

    @Test("arbitrary bytes give messages or an error", .longComputation)
    func fuzz() throws {
        try DamagedInput.fuzz(Message.self, seed: 0x4AF7) { RaftSamples.message(&$0).message }
        try DamagedInput.fuzz(Batch.self, seed: 0xBA7C) { random in
            Batch(messages: (0..<3).map { _ in RaftSamples.message(&random).message })
        }
    }
}

/// Messages that follow each other, as in a frame.
private struct Batch: Equatable {
    let messages: [Message]
}

extension Batch: FixedLayout {
    func write(to writer: inout ByteWriter) { writer.rows(messages) }
    init(from reader: inout ByteReader) throws(CodingError) { messages = try reader.rows() }
}
