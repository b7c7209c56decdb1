import Consensus
import Coordinator
import Testing

@Suite("The commands that wait at a replica")
struct ProposalQueueTests {
    /// The waiters "a", "b" and "c" of the entries 5 to 7 in term 1.
    private func proposed() -> ProposalQueue<Int, String> {
        var queue = ProposalQueue<Int, String>()
        for (index, waiter) in zip(UInt64(5)..., ["a", "b", "c"]) {
            queue.noteProposed(at: LogIndex(index), in: Term(1), for: waiter)
        }
        return queue
    }

    @Test("commands wait until they are due, and then leave together and in order")
    func batching() {
        var queue = ProposalQueue<Int, String>()
        #expect(queue.makeDue() == false)
        queue.add(1)
        #expect(queue.takeDue() == [])

        #expect(queue.makeDue() == true)
        queue.add(2)
        #expect(queue.takeDue() == [1, 2])
        queue.add(3)
        #expect(queue.takeDue() == [])
    }

    @Test("a waiter gets the outcome of its own entry, once")
    func outcome() {
        var queue = proposed()
        #expect(queue.commit(LogIndex(4), of: Term(1), at: .seconds(1)) == [])
        #expect(queue.commit(LogIndex(5), of: Term(1), at: .seconds(2)) == [])
        #expect(queue.oldestCommit == .seconds(2))
        #expect([4, 5, 6].map { queue.isCommitted(exactlyThrough: LogIndex($0)) } == [false, true, false])

        let waiters = [4, 5, 5, 6].map { queue.takeApplied(at: LogIndex($0)).waiter }
        #expect(waiters == [nil, "a", nil, nil])
    }

    @Test("it never gets the outcome of another term's entry")
    func overwritten() {
        var queue = proposed()
        #expect(queue.commit(LogIndex(6), of: Term(2), at: .zero) == ["a", "b"])
        #expect(queue.takeApplied(at: LogIndex(6)).waiter == nil)
        #expect(queue.count == 1)
    }

    @Test("entries that the applier has passed over are returned")
    func skipped() {
        var queue = proposed()
        for index in UInt64(5)...7 { _ = queue.commit(LogIndex(index), of: Term(1), at: .zero) }
        let (waiter, skipped) = queue.takeApplied(at: LogIndex(7))
        #expect(waiter == "c")
        #expect(skipped == ["a", "b"])
        #expect(!queue.isWriting)
    }

    @Test("giving up returns everybody, by how far the command has come")
    func givingUp() {
        var queue = proposed()
        _ = queue.commit(LogIndex(5), of: Term(1), at: .zero)
        queue.add(8)
        #expect(queue.count == 4)

        #expect(queue.takeUnproposed() == [8])
        #expect(queue.takeUncommitted() == ["b", "c"])
        #expect(queue.takeApplying() == ["a"])
        #expect(queue.count == 0)
    }
}
