import HashRing
import Shard
import ShardMessages
import Testing
import Values

@Suite("I26: every order is carried out")
struct OrderTests {
    /// So many look-ups are left, and no more after them.
    private func expectLookUps(_ count: Int, in office: Office, sourceLocation: SourceLocation = #_sourceLocation)
        throws
    {
        try office.settle()
        let lookUps = try [office.check(.dm, by: office.cyd), office.check(.dm, by: office.cyd)]
        #expect(lookUps == [count, 0], sourceLocation: sourceLocation)
    }

    private let all: Int = Office.names.count

    /// What became of the check of a dataset that has come and gone.
    enum LaterCheck: CaseIterable { case notNeeded, done, withdrawn }

    private func office(withOrderAnd later: LaterCheck, verdict: Verdict = .nonDM, withIDs: Bool = true) throws
        -> Office
    {
        let office = try Office()
        try office.add(withIDs: withIDs)
        try office.check(verdict, by: office.ann)
        try office.bring(withIDs ? Office.rowsWithIDs : Office.names, maxAge: later == .notNeeded ? nil : 0)
        if later == .done { try office.check(verdict, by: office.ann) }
        try office.drop()
        return office
    }

    @Test("a revert opens an order again, after a dataset has come and gone", arguments: LaterCheck.allCases)
    func I26_revert(later: LaterCheck) throws {
        let office = try office(withOrderAnd: later)
        try office.shards.revert(office.ann)
        try expectLookUps(all, in: office)
    }

    @Test("so do the ids of accounts that were nonexistent by name", arguments: LaterCheck.allCases)
    func I26_idsArrive(later: LaterCheck) throws {
        let office = try office(withOrderAnd: later, verdict: .nonexistent, withIDs: false)
        try office.add(marking: nil)
        try expectLookUps(all, in: office)
    }

    @Test("an order stays carried out if only the dataset's later check is reverted")
    func revertOfLaterCheck() throws {
        let office = try Office()
        try office.add()
        try office.check(.nonDM, by: office.ann)
        try office.bring(maxAge: 0)
        try office.check(.nonDM, by: office.bob)
        try office.drop()
        try office.shards.revert(office.bob)
        try expectLookUps(0, in: office)
    }

    @Test("marking all unmarked users takes in those that wait only for a dataset")
    func I26_markUnmarked() throws {
        let office = try Office()
        try office.add(marking: nil)
        try office.bring(Array(Office.rowsWithIDs.dropLast()))
        for id in office.shards.ids { try office.shards.apply(.markUnmarked(Office.marking), to: id) }
        try office.settle()
        try office.drop()
        try expectLookUps(all, in: office)
    }

    /// What happens between a recheck and the undo of the revert before it.
    enum Meanwhile: CaseIterable { case nothing, abandonedLease, deletedDataset, check }

    @Test("the undo of a revert does not carry out a recheck that came after it", arguments: Meanwhile.allCases)
    func I26_recheckBeforeUndo(meanwhile: Meanwhile) throws {
        let office = try Office()
        try office.add()
        try office.check(.nonDM, by: office.ann)
        let revert = try office.shards.revert(office.ann)
        let leases = try meanwhile == .abandonedLease ? office.hold(by: office.bob) : []
        try office.recheckUsers()

        for lease in leases { try office.shards.expire(lease) }
        if meanwhile == .check { try office.check(.dm, by: office.bob) }
        if meanwhile == .deletedDataset { try office.bring(maxAge: 0) }
        try office.shards.undo(revert)
        if meanwhile == .deletedDataset { try office.drop() }
        try expectLookUps(meanwhile == .check ? 0 : all, in: office)
    }

    @Test("nor does it if only the first of two agreeing results was reverted")
    func I26_recheckBeforeUndoOfConfirmedResult() throws {
        let office = try Office(trust: .sampled)
        try office.add()
        for volunteer in [office.ann, office.bob] { try office.check(.nonDM, by: volunteer) }
        let revert = try office.shards.revert(office.ann)
        try office.recheckUsers()
        try office.shards.undo(revert)
        try expectLookUps(all, in: office)
    }

    @Test("without a recheck, the undo carries out the first order")
    func undoAlone() throws {
        let office = try Office()
        try office.add()
        try office.check(.nonDM, by: office.ann)
        try office.shards.undo(office.shards.revert(office.ann))
        try expectLookUps(0, in: office)
    }
}
