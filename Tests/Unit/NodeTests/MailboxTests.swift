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

    @Test("a turn ends although messages keep coming, and none of them is left without a wake-up")
    func turnEnds() {
        let mailbox = Mailbox<Int>()
        var consumed: [Int] = []
        #expect([1, 2].map(mailbox.put) == [true, false])
        let needsSecondTurn = mailbox.takeTurn { message in
            consumed.append(message)
            #expect(!mailbox.put(message + 2))
        }
        #expect(needsSecondTurn)
        #expect(consumed == [1, 2])
        #expect(!mailbox.put(5), "the second turn is due already")
        let needsThirdTurn = mailbox.takeTurn { consumed.append($0) }
        #expect(!needsThirdTurn)
        #expect(consumed == [1, 2, 3, 4, 5])
        #expect(mailbox.put(6))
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
