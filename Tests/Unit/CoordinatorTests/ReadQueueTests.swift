import Consensus
import Coordinator
import ShardMessages
import Testing
import Values

@Suite("The reads that wait at a replica")
struct ReadQueueTests {
    /// "a" and "b" share request 1, "c" has request 2, and "d" has none yet.
    private func asked() -> ReadQueue<String> {
        var queue = ReadQueue<String>()
        for (id, questions) in [(ReadID(1), ["a", "b"]), (ReadID(2), ["c"])] {
            for question in questions { queue.add(question) }
            queue.noteAsked(id, for: queue.takeUnasked())
        }
        queue.add("d")
        return queue
    }

    @Test("a read waits for its own read index, and for the entries up to it")
    func readable() {
        var queue = asked()
        #expect(queue.takeReadable(handedOut: LogIndex(4)) == [])
        #expect(queue.noteAnswer(to: ReadID(1), index: LogIndex(5), handedOut: LogIndex(4)) == [])
        #expect(queue.takeReadable(handedOut: LogIndex(4)) == [])
        #expect(queue.takeReadable(handedOut: LogIndex(5)) == ["a", "b"])
        #expect(queue.takeReadable(handedOut: LogIndex(9)) == [])
    }

    @Test("reads that this replica cannot answer are returned once")
    func refused() {
        var queue = asked()
        #expect(queue.noteAnswer(to: ReadID(2), index: nil, handedOut: .zero) == ["c"])
        #expect(queue.takeAll() == ["d", "a", "b"])
        #expect(queue.noteAnswer(to: ReadID(1), index: nil, handedOut: .zero) == [])
        #expect(queue.isEmpty)
    }

    @Test("a heartbeat dates the data by when it was sent, if a quorum answers", arguments: [true, false])
    func heartbeat(isAnswered: Bool) {
        var queue = ReadQueue<String>()
        let sent = Moment(monotonic: .seconds(3), wall: Timestamp(milliseconds: 7000))
        queue.noteConfirming(ReadID(1), at: sent)
        #expect(queue.isConfirming)

        _ = queue.noteAnswer(to: ReadID(1), index: isAnswered ? LogIndex(5) : nil, handedOut: LogIndex(4))
        #expect(!queue.isConfirming)
        #expect(queue.confirmed?.at == (isAnswered ? sent.wall : nil))
        #expect(queue.safeTime(handedOut: LogIndex(4)) == nil)
        #expect(queue.safeTime(handedOut: LogIndex(5)) == (isAnswered ? sent.monotonic : nil))
    }
}
