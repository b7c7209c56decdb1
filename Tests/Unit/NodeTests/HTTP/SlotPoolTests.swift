import Networking
import Testing

@Suite("Slots are shared among owners, and the longest idle one is evicted")
struct SlotPoolTests {
    @Test("an owner is limited to its share, and other owners still get slots")
    func shares() {
        var places = SlotPool<Int, String>(limit: 10, share: 3)
        #expect((1...3).map { places.enter($0, of: "greedy") } == [.free, .free, .free])
        #expect(places.enter(4, of: "greedy") == .instead(of: 1))
        #expect(places.enter(5, of: "modest") == .free)
        #expect(places.count == 4)
    }

    @Test("when the pool is full, the longest idle slot of any owner is evicted")
    func full() {
        var places = SlotPool<Int, String>(limit: 3, share: 2)
        for (holder, owner) in [(1, "a"), (2, "b"), (3, "a")] { _ = places.enter(holder, of: owner) }
        places.set(1, isIdle: false)
        #expect(places.enter(4, of: "c") == .instead(of: 2))
        places.set(1, isIdle: true)
        #expect(places.enter(5, of: "d") == .instead(of: 3), "3 has been idle for longer than 1")
    }

    @Test("a busy slot is never evicted")
    func work() {
        var places = SlotPool<Int, String>(limit: 9, share: 2)
        for holder in [1, 2] {
            _ = places.enter(holder, of: "a")
            places.set(holder, isIdle: false)
        }
        #expect(places.enter(3, of: "a") == .full)
        #expect(places.enter(4, of: "b") == .free)
        places.leave(1)
        #expect(places.enter(3, of: "a") == .free)
    }

    @Test("an owner that represents many clients is not limited to a share")
    func proxies() {
        var places = SlotPool<Int, String>(limit: 8, share: 2)
        #expect((1...8).allSatisfy { places.enter($0, of: nil) == .free })
        #expect(places.enter(9, of: nil) == .instead(of: 1))
    }

    @Test("a flood does not grow the table")
    func flood() {
        var places = SlotPool<Int, Int>(limit: 16, share: 4)
        for holder in 0..<10_000 { _ = places.enter(holder, of: holder) }
        #expect(places.count == 16)
        for holder in 0..<10_000 { places.leave(holder) }
        #expect(places.count == 0)
    }
}
