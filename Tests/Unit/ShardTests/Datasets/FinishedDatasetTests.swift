import HashRing
import Shard
import ShardMessages
import Testing
import Values

@Suite("I14: a dataset is done only with answers that meet its terms")
struct FinishedDatasetTests {
    private let all: Int = Office.names.count

    private func expectDone(_ office: Office, with verdict: Verdict, sourceLocation: SourceLocation = #_sourceLocation)
        throws
    {
        let verdicts = try office.finalVerdicts()
        #expect(verdicts == [verdict], sourceLocation: sourceLocation)
    }

    /// No account is done until the volunteer has looked all of them up.
    private func expectNewCheck(
        in office: Office, by volunteer: Volunteer, sourceLocation: SourceLocation = #_sourceLocation
    ) throws {
        let waiting = try office.progress().accounts(where: \.isWaiting)
        #expect(waiting == all, sourceLocation: sourceLocation)
        let lookUps = try office.check(.dm, by: volunteer)
        #expect(lookUps == all, sourceLocation: sourceLocation)
        try expectDone(office, with: .dm, sourceLocation: sourceLocation)
    }

    // MARK: Unconfirmed readings

    /// Ann's readings `non_dm` are an hour old, and wait for a confirmation.
    private func officeWithReadings(stateVersion: UInt32 = StateVersion.newest) throws -> Office {
        let office = try Office(trust: .sampled, stateVersion: stateVersion)
        try office.bring()
        try office.check(.nonDM, by: office.ann)
        office.shards.advance(seconds: 3600)
        return office
    }

    enum Confirmation: CaseIterable { case vouching, trustOff, secondVolunteer }

    @Test("a deleted dataset's readings that are too old are read again", arguments: Confirmation.allCases)
    func I14_oldReadings(confirmation: Confirmation) throws {
        let office = try officeWithReadings()
        try office.drop()
        try office.bring(maxAge: 60)
        let lookUps = try office.check(.dm, by: office.ann)
        #expect(lookUps == all)

        switch confirmation {
        case .vouching: try office.vouch(for: office.ann)
        case .secondVolunteer: try office.check(.dm, by: office.bob)
        case .trustOff:
            try office.shards.configure { $0.settings.trust = .off }
            try office.settle()
        }
        try expectDone(office, with: .dm)
    }

    @Test("those that are young enough count without a look-up")
    func youngReadings() throws {
        let office = try officeWithReadings()
        try office.drop()
        try office.bring(maxAge: 86_400)
        try office.vouch(for: office.ann)
        try expectDone(office, with: .nonDM)
    }

    enum Renewal: CaseIterable { case recheck, replacement }

    @Test("a reading that is accepted after the terms have passed it by is read again", arguments: Renewal.allCases)
    func I14_acceptedLate(renewal: Renewal) throws {
        let office = try officeWithReadings()
        switch renewal {
        case .recheck: try office.recheckDataset()
        case .replacement: try office.bring(maxAge: 60)
        }
        try office.vouch(for: office.ann)
        try expectNewCheck(in: office, by: office.ann)
    }

    // MARK: Ids that arrive

    enum Arrival: CaseIterable { case usersAdd, nextDataset, replacement, afterOrder, afterWithdrawnRecheck }

    @Test("accounts that were nonexistent by name are checked by the ids that arrive", arguments: Arrival.allCases)
    func I14_idsArrive(arrival: Arrival) throws {
        let office = try Office()
        if arrival == .afterOrder { try office.add(withIDs: false) }
        try office.bring(Office.names)
        try office.check(.nonexistent, by: office.ann)
        if arrival == .afterWithdrawnRecheck { try office.recheckDataset() }
        if arrival != .replacement { try office.drop() }
        if arrival == .usersAdd { try office.add(marking: nil) }

        try office.bring()
        try expectNewCheck(in: office, by: office.ann)
    }

    enum Delay: CaseIterable { case leased, unconfirmed, reverted }

    @Test("so are those whose result by name counts only after the ids have arrived", arguments: Delay.allCases)
    func I14_idsOvertakeResult(delay: Delay) throws {
        let office = try Office(trust: delay == .unconfirmed ? .sampled : .off)
        try office.bring(Office.names)
        let leases = try office.hold(by: office.ann)
        if delay != .leased { try office.report(.nonexistent, on: leases, by: office.ann) }
        let revert = try delay == .reverted ? office.shards.revert(office.ann) : nil

        try office.bring()
        switch delay {
        case .leased: try office.report(.nonexistent, on: leases, by: office.ann)
        case .unconfirmed: try office.vouch(for: office.ann)
        case .reverted: try office.shards.undo(#require(revert))
        }
        try expectNewCheck(in: office, by: office.ann)
    }

    @Test("a deleted dataset's reading by name does not dispute the one by id")
    func unconfirmedReadingByName() throws {
        let office = try Office(trust: .sampled)
        try office.bring(Office.names)
        try office.check(.nonexistent, by: office.ann)
        try office.drop()
        try office.bring()
        try office.check(.dm, by: office.ann)
        try office.check(.dm, by: office.bob)
        try expectDone(office, with: .dm)
    }

    @Test("an account that is nonexistent by its id too is done")
    func goneByID() throws {
        let office = try Office()
        try office.bring(Office.names)
        try office.check(.nonexistent, by: office.ann)
        try office.bring()
        try office.check(.nonexistent, by: office.ann)
        try expectDone(office, with: .nonexistent)
    }

    // MARK: Reverts

    @Test("the undo of a revert does not end a recheck that came after it")
    func I14_recheckBeforeUndo() throws {
        let office = try Office()
        try office.bring()
        try office.check(.nonDM, by: office.ann)
        let revert = try office.shards.revert(office.ann)
        try office.recheckDataset()
        try office.shards.undo(revert)
        try expectNewCheck(in: office, by: office.bob)
    }

    @Test("a reverted answer is asked again, although another dataset's later task was withdrawn")
    func I14_revertBehindWithdrawnTask() throws {
        let office = try Office()
        try office.bring()
        try office.check(.nonDM, by: office.ann)
        try office.bring(as: "other", maxAge: 0)
        try office.drop("other")
        try office.shards.revert(office.ann)
        try expectNewCheck(in: office, by: office.bob)
    }

    // MARK: Checkers of one's own

    @Test(
        "nonexistent from a checker of one's own changes the graph, and no dataset's table", arguments: [true, false])
    func I14_ownChecker(isOwnChecker: Bool) throws {
        let office = try Office()
        let own = ServiceName(stored: "groups")
        try office.shards.configure(own) { $0.settings.ownChecker = isOwnChecker }
        var capability = Capability(usersPerWindow: 100_000)
        capability.services = [own]
        let checker = Volunteer(4)
        try office.shards.register(checker, capability)
        try office.bring(Office.names)
        try office.add(marking: nil)
        try office.check(.dm, by: office.ann)

        try office.add(marking: Marking(service: own, lane: .normal))
        let lookUps = try office.check(.nonexistent, by: checker, in: own)
        #expect(lookUps == all)
        let verdict: Verdict = isOwnChecker ? .dm : .nonexistent
        try expectDone(office, with: verdict)
        let counted = try office.progress().byVerdict.map(\.verdict)
        #expect(counted == [verdict])

        for id in office.shards.ids {
            let result = try office.shards.query(.past(.states(uids: [1, 2], asOf: nil)), of: id)
            let states: [UserState?] = if case .past(let past) = result { past.states } else { [] }
            #expect(states.map { $0?.isAbsent } == [true, true])
        }
    }

    // MARK: Datasets of state version 15

    @Test("the upgrade asks again where a dataset was done with a reading that is too old")
    func upgradeAfterOldReadings() throws {
        let office = try officeWithReadings(stateVersion: StateVersion.taskReasons)
        try office.drop()
        try office.bring(maxAge: 60)
        try office.vouch(for: office.ann)
        try expectDone(office, with: .nonDM)
        try office.upgrade()
        try expectNewCheck(in: office, by: office.ann)
    }

    @Test("it also asks again where the check by id was withdrawn")
    func upgradeAfterIDs() throws {
        let office = try Office(stateVersion: StateVersion.taskReasons)
        try office.bring(Office.names)
        try office.check(.nonexistent, by: office.ann)
        try office.drop()
        try office.add(marking: nil)
        try office.bring()
        try expectDone(office, with: .nonexistent)
        try office.upgrade()
        try expectNewCheck(in: office, by: office.ann)
    }

    @Test("it does not try failed accounts again")
    func upgradeKeepsFailures() throws {
        let office = try Office(stateVersion: StateVersion.taskReasons)
        try office.shards.configure { $0.settings.maxAttempts = 1 }
        try office.shards.prove(office.ann)
        try office.bring()
        for lease in try office.hold(by: office.ann) { try office.shards.expire(lease) }
        try office.upgrade()
        let failed = try office.progress().accounts(where: \.isFailed)
        #expect(failed == all)
    }
}
