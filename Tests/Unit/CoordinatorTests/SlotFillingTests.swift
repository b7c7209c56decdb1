import Coordinator
import HashRing
import Invariants
import ShardMessages
import Testing
import Values

@Suite("Filling one slot")
struct SlotFillingTests {
    /// The states that a slot can be in, with both kinds of replay.
    enum Start: CaseIterable {
        case granting, fencing, previewing, moving, recallingGranted, recallingUndecided, granted, closed
    }

    enum Input: CaseIterable {
        case granted, refused, refusedByLastShard, moved, otherOutcome, lost, recalled, recalledNothing, recallFailed
        case foundWork
    }

    enum Expected {
        case becomes(SlotFilling.State, SlotFilling.Action?)
        case ignored(because: String)
    }

    private static let shards = ShardID.all(count: 3)
    private static let firstAsk = ask(1, at: shards[0], secret: 5)
    private static let nextAsk = ask(1, at: shards[1], secret: 6)
    private static let record = lease(firstAsk.lease, deadline: Timestamp(milliseconds: 9000))
    private static let failure = Refusal.timeout(.notApplied)

    private static let commandReplies: [Input] = [
        .granted, .refused, .refusedByLastShard, .moved, .otherOutcome, .lost,
    ]
    private static let recallReplies: [Input] = [.recalled, .recalledNothing, .recallFailed]

    private static let table: [(starts: [Start], inputs: [Input], expected: Expected)] = [
        ([.granting, .fencing], [.granted], .becomes(.granted(record), .take(record))),
        ([.granting, .fencing], [.refused], .becomes(.previewing(shards[1]), .preview(shards[1]))),
        ([.granting, .fencing, .previewing], [.refusedByLastShard], .becomes(.closed, .giveUp)),
        ([.previewing], [.foundWork], .becomes(.moving, .move(to: shards[1]))),
        ([.previewing], [.refused], .becomes(.previewing(shards[2]), .preview(shards[2]))),
        ([.granting], [.moved, .otherOutcome, .lost], .becomes(.fencing, .fence)),
        ([.fencing], [.moved, .otherOutcome, .lost], .becomes(.closed, .leaveToSettlement)),
        ([.moving], [.moved], .becomes(.granting, .grant)),
        ([.moving], [.lost], .becomes(.closed, .leaveToSettlement)),
        ([.moving], [.granted, .refused, .refusedByLastShard, .otherOutcome], .becomes(.closed, nil)),
        ([.recallingGranted], [.recalled], .becomes(.granted(record), nil)),
        ([.recallingGranted], [.recalledNothing], .becomes(.closed, nil)),
        ([.recallingGranted], [.recallFailed], .becomes(.recalling(isUndecided: false), .fail(failure))),
        ([.recallingUndecided], [.recalled], .becomes(.granted(record), .settle(record))),
        ([.recallingUndecided], [.recalledNothing], .becomes(.granting, .grant)),
        ([.recallingUndecided], [.recallFailed], .becomes(.recalling(isUndecided: true), .fail(failure))),
        (
            [.granting, .fencing, .moving], recallReplies,
            .ignored(
                because: "a slot's only recall was answered before its first command, whose reply is still to come")
        ),
        (
            [.recallingGranted, .recallingUndecided], commandReplies,
            .ignored(because: "a slot sends no command before its recall is answered, and that answer is still to come")
        ),
        (
            [.previewing], [.granted, .moved, .otherOutcome, .lost] + recallReplies,
            .ignored(because: "the last ask was refused for good, and a preview that is lost shows no work")
        ),
        (
            [.granting, .fencing, .moving, .recallingGranted, .recallingUndecided], [.foundWork],
            .ignored(because: "a slot does nothing else until its preview is answered")
        ),
        (
            [.granted], Input.allCases,
            .ignored(because: "a grant is final: no other ask of the slot is open, and the lease ends at its own shard")
        ),
        (
            [.closed], Input.allCases,
            .ignored(because: "every ask was refused, or the home shard or another operation decides the last one")
        ),
    ]

    private func slot(_ start: Start) -> SlotFilling {
        func fresh(after inputs: Input...) -> SlotFilling {
            var slot = SlotFilling(Self.firstAsk)
            for input in inputs { _ = slot.handle(event(input)) }
            return slot
        }
        return switch start {
        case .granting: SlotFilling(Self.firstAsk)
        case .fencing: fresh(after: .lost)
        case .previewing: fresh(after: .refused)
        case .moving: fresh(after: .refused, .foundWork)
        case .recallingGranted: replayed(granted: true, undecided: false)
        case .recallingUndecided: replayed(granted: false, undecided: true)
        case .granted: fresh(after: .granted)
        case .closed: fresh(after: .refusedByLastShard)
        }
    }

    private func replayed(granted: Bool, undecided: Bool) -> SlotFilling {
        SlotFilling(replaying: ReplayedSlot(ask: Self.firstAsk, granted: granted, undecided: undecided))
    }

    private func event(_ input: Input) -> SlotFilling.Event {
        switch input {
        case .granted: .granted(Self.record)
        case .refused: .refused(alternatives: Self.shards)
        case .refusedByLastShard: .refused(alternatives: [Self.shards[0]])
        case .foundWork: .foundWork
        case .moved: .moved(Self.nextAsk)
        case .otherOutcome: .otherOutcome
        case .lost: .lost
        case .recalled: .recalled(Self.record)
        case .recalledNothing: .recalled(nil)
        case .recallFailed: .recallFailed(Self.failure)
        }
    }

    @Test("each pair of a state and an event does what its one row says", arguments: Start.allCases, Input.allCases)
    func everyPair(start: Start, input: Input) throws {
        let rows = Self.table.filter { $0.starts.contains(start) && $0.inputs.contains(input) }
        try #require(rows.count == 1)
        let before = slot(start)
        var after = before
        var action: SlotFilling.Action?
        let violations = Invariant.violations { action = after.handle(event(input)) }
        switch rows[0].expected {
        case .becomes(let state, let expectedAction):
            #expect(violations == [])
            #expect(after.state == state)
            #expect(action == expectedAction)
            #expect(after.ask == (start == .moving && input == .moved ? Self.nextAsk : Self.firstAsk))
        case .ignored(let reason):
            #expect(violations == ["a slot gets only the reply that it awaits"])
            #expect(after == before, "\(reason)")
            #expect(action == nil, "\(reason)")
        }
    }

    @Test("a new slot begins with its grant, and a replayed one with a recall unless it was refused")
    func firstActions() {
        #expect(slot(.granting).firstAction == .grant)
        #expect(slot(.recallingGranted).firstAction == .recall)
        #expect(slot(.recallingUndecided).firstAction == .recall)
        #expect(replayed(granted: false, undecided: false).firstAction == nil)
        #expect(replayed(granted: false, undecided: false).state == .closed)
    }

    @Test("a slot asks each shard once, even if the hints keep offering it")
    func asksEachShardOnce() {
        var slot = SlotFilling(Self.firstAsk)
        for (secret, shard) in zip([6, 7], Self.shards.dropFirst()) {
            #expect(slot.handle(event(.refused)) == .preview(shard))
            #expect(slot.handle(.foundWork) == .move(to: shard))
            #expect(slot.handle(.moved(ask(1, at: shard, secret: UInt128(secret)))) == .grant)
        }
        #expect(slot.handle(event(.refused)) == .giveUp)
    }
}
