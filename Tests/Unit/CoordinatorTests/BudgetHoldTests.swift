import Coordinator
import SeededRandom
import Testing

@Suite("A request's hold on its network's budget")
struct BudgetHoldTests {
    @Test("what was received is always spent, held or released")
    func nothingIsLost() {
        var random = SplitMix64(seed: 1)
        var hold = BudgetHold()
        var (received, spent, released) = (0, 0, 0)
        for _ in 0..<1000 {
            let users = Int.random(in: 0...200, using: &random)
            switch Int.random(in: 0..<3, using: &random) {
            case 0:
                received += users
                hold.receive(users)
            case 1:
                spent += min(users, hold.room)
                hold.spend(users)
            default:
                released += hold.release(keeping: users)
                #expect(hold.room <= users)
            }
            #expect(hold.room >= 0)
            #expect(received == spent + hold.room + released)
        }
    }

    @Test("a budget without room counts as exhausted until the next attempt")
    func exhausted() {
        var hold = BudgetHold()
        hold.receive(0)
        #expect(hold.isExhausted)
        hold.beginAttempt()
        #expect(!hold.isExhausted)
        hold.receive(180)
        hold.spend(180)
        #expect(!hold.isExhausted)
    }
}
