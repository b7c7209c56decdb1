import Node
import Testing

@Suite("A mailbox says when its consumer must be woken")
struct MailboxTests {
    @Test("only the first message for an idle consumer wakes it")
    func wakesOnce() {
        let mailbox = Mailbox<Int>()
        #expect([1, 2].map(mailbox.put) == [true, false])
        #expect(mailbox.takeAll() == [1, 2])
        #expect(!mailbox.put(3), "the consumer has not found the box empty yet")
    }

    /// A restarted node once crashed because a peer's message reached its coordinator before the start.
    @Test("messages for a consumer that has not started are kept, and do not wake it")
    func waitsForConsumer() {
        let mailbox = Mailbox<Int>(waitsForConsumer: true)
        #expect([1, 2].map(mailbox.put) == [false, false])
        #expect(mailbox.takeAll() == [1, 2])
        #expect(mailbox.takeAll() == [])
        #expect(mailbox.put(3))
    }
}
