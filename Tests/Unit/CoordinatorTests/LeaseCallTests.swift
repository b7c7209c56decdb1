import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import Testing
import Values

@Suite("Calls on a lease")
struct LeaseCallTests {
    @Test("another client's lease: the caller is authenticated at its home, the fault counted there, then refused")
    func T_7_3_2_notOwned() throws {
        let test = try TestNode()
        let id = LeaseID(shard: test.shards[1], secret: 3)
        test.script.onCommand = { command, _ in
            if case .report = command { .refused(.notYours) } else { nil }
        }
        let answer = try test.answer(to: ReportCall(lease: id, rows: [], release: true).by(test.caller))
        #expect(answer.refusal == .leaseNotYours)
        #expect(
            test.script.exchange.last?.command == .fault(test.client, .notOwnBucket, count: 1, lease: id))
        #expect(test.script.exchange.last?.shard == test.home)
    }

    @Test("an unregistered caller learns nothing about another client's lease, and nothing is counted")
    func T_7_3_4_unregisteredNotOwned() throws {
        let test = try TestNode()
        test.script.onCommand = { command, _ in
            if case .report = command { .refused(.notYours) } else { nil }
        }
        test.script.onQuery = { query, _ in
            if case .authenticate = query { .refused(.unauthenticated) } else { nil }
        }
        let id = LeaseID(shard: test.shards[1], secret: 3)
        #expect(
            try test.answer(to: ReportCall(lease: id, rows: [], release: true).by(test.caller)).refusal
                == .unauthenticated)
        #expect(!test.script.exchange.contains { name(of: $0.command) == "fault" })
    }

    @Test("a caller that its home does not know is refused before anything is proposed")
    func strangersAreNotWritten() throws {
        let test = try TestNode()
        let id = LeaseID(shard: test.shards[1], secret: 3)
        test.script.onQuery = { query, _ in
            switch query {
            case .lease, .mayRenew, .mayReport: .refused(.leaseGone)
            case .authenticate, .mayLease, .mayUnregister: .refused(.unauthenticated)
            default: nil
            }
        }
        try test.announce(test.shards)
        let requests: [AnyRequest] = [
            ReportCall(lease: id, rows: [], release: true).by(test.caller), LeaseCall.renew(id).by(test.caller),
            LeaseCall.giveBack(id).by(test.caller),
            test.order().untyped, UnregisterCall(client: test.client).by(test.caller),
            AuthenticationCall(counting: .malformed).by(test.caller),
            AuthenticationCall(counting: .unknownBucket).by(test.caller),
        ]
        for request in requests { #expect(try test.answer(to: request).refusal == .unauthenticated, "\(request)") }
        #expect(test.script.exchange.isEmpty)
    }

    @Test(
        "a known caller's call on its ended lease gets the same answer and is not written",
        arguments: [true, false])
    func repeatedCalls(isKnown: Bool) throws {
        let test = try TestNode()
        let id = LeaseID(shard: test.shards[1], secret: 3)
        var receipt = ReportReceipt()
        receipt.replayed = 1
        receipt.state = .done
        test.script.onQuery = { query, _ in
            switch query {
            case .lease: .refused(.givenBack)
            case .mayRenew: .refused(.leaseGone)
            case .mayReport: .mayReport(ReportPreview(receipt: receipt, rows: [], isOver: true))
            case .leaseAsGranted: .lease(lease(id, deadline: Timestamp(milliseconds: 5)))
            case .authenticate: isKnown ? .authenticated : .refused(.unauthenticated)
            default: nil
            }
        }
        let rows = [ReportedResult(screenName: try #require(ScreenName("a")), verdict: .dm)]
        let report = ReportCall(lease: id, rows: rows).by(test.caller)
        if isKnown {
            #expect(try test.answer(to: LeaseCall.giveBack(id).by(test.caller)).isDone)
            #expect(try test.answer(to: report).receipt == receipt)
            for gone in [LeaseCall.renew(id).by(test.caller), LeaseCall.show(id).by(test.caller)] as [AnyRequest] {
                #expect(try test.answer(to: gone).refusal == .leaseGone)
            }
        } else {
            for request in [
                LeaseCall.giveBack(id).by(test.caller), report.untyped, LeaseCall.renew(id).by(test.caller),
            ] as [AnyRequest] {
                #expect(try test.answer(to: request).refusal == .unauthenticated)
            }
        }
        #expect(test.script.exchange.isEmpty)
    }

    @Test("a previewed report writes only the rows with an effect, but its answer covers all rows")
    func partOfReport() throws {
        let test = try TestNode()
        let id = LeaseID(shard: test.shards[1], secret: 3)
        let rows = try ["a", "b", "c"].map { ReportedResult(screenName: try #require(ScreenName($0)), verdict: .dm) }
        var foretold = preview([1])
        foretold.receipt.replayed = 1
        foretold.receipt.remaining = 1
        foretold.receipt.rejected = [ReportReceipt.Rejected(row: 2, reason: .notInBucket)]
        test.script.onQuery = { query, _ in
            if case .mayReport = query { .mayReport(foretold) } else { nil }
        }
        test.script.onCommand = { command, _ in
            guard case .report(_, _, _, let rows, _) = command else { return nil }
            var receipt = ReportReceipt()
            receipt.accepted = rows.count
            receipt.remaining = 4
            return .reported(receipt)
        }
        let answer = try #require(try test.answer(to: ReportCall(lease: id, rows: rows).by(test.caller)).receipt)
        #expect(answer.accepted == 1 && answer.replayed == 1 && answer.remaining == 4)
        #expect(answer.rejected == foretold.receipt.rejected)
        #expect(
            test.script.exchange.map(\.command) == [
                .report(id, test.client, .simulated(2), rows: [rows[1]], release: false),
                .fault(test.client, .unassignedUser, count: 1, lease: id),
            ])

        // No remaining row has an effect.
        foretold.rows = []
        test.script.forget()
        #expect(try test.answer(to: ReportCall(lease: id, rows: rows).by(test.caller)).receipt == foretold.receipt)
        #expect(test.script.exchange.map { name(of: $0.command) } == ["fault"])
    }

    @Test("the same rows are written only a limited number of times, even if the shard accepts them")
    func copiesOfReport() throws {
        let test = try TestNode()
        let id = LeaseID(shard: test.shards[1], secret: 3)
        let rows = [ReportedResult(screenName: try #require(ScreenName("a")), verdict: .dm)]
        test.script.onCommand = { command, _ in
            if case .report = command { .reported(ReportReceipt()) } else { nil }
        }
        var refusals: Set<Refusal?> = []
        for _ in 0..<300 {
            refusals.insert(try test.answer(to: ReportCall(lease: id, rows: rows).by(test.caller)).refusal)
        }
        #expect(refusals == [nil, .because(of: .capacity)])
        #expect(test.script.exchange.count <= 100)
    }

    @Test("a lease that is gone counts as unknown only if it never was the caller's", arguments: [true, false])
    func unknownBucket(wasOwn: Bool) throws {
        let test = try TestNode()
        let id = LeaseID(shard: test.shards[1], secret: 3)
        test.script.onCommand = { command, _ in
            if case .renew = command { .refused(.leaseGone) } else { nil }
        }
        test.script.onQuery = { query, _ in
            guard case .leaseAsGranted = query else { return nil }
            return wasOwn ? .lease(lease(id, deadline: Timestamp(milliseconds: 5))) : .refused(.leaseGone)
        }
        #expect(try test.answer(to: LeaseCall.renew(id).by(test.caller)).refusal == .leaseGone)
        let faults = test.script.exchange.filter { name(of: $0.command) == "fault" }
        #expect(faults.count == (wasOwn ? 0 : 1))
    }

    @Test("a shard that does not exist cannot have made a lease")
    func noSuchShard() throws {
        let test = try TestNode()
        let id = LeaseID(shard: try #require(ShardID(rawValue: 900)), secret: 3)
        #expect(try test.answer(to: LeaseCall.giveBack(id).by(test.caller)).refusal == .leaseGone)
        #expect(test.script.exchange.map { name(of: $0.command) } == ["fault"])
    }

    @Test("a client's list shows the leases that are live at their shards, even if the home lags")
    func ownLeases() throws {
        let test = try TestNode()
        let slots = [ask(1, at: test.shards[0], secret: 4), ask(2, at: test.shards[3], secret: 5)]
        test.script.onQuery = { query, shard in
            switch query {
            case .slots: .slots(slots)
            case .leases(let ids, _):
                .leases(shard == test.shards[0] ? ids.map { lease($0, deadline: Timestamp(milliseconds: 9)) } : [])
            default: nil
            }
        }
        guard case .success(let leases) = try test.answer(to: LeasesCall().by(test.caller)) else {
            Issue.record("no leases")
            return
        }
        #expect(leases.map(\.id) == [slots[0].lease])
    }

    @Test("an operator's token is refused for a client's calls, and the reverse")
    func kindsOfCallers() throws {
        let test = try TestNode()
        let id = LeaseID(shard: test.shards[1], secret: 3)
        #expect(
            try test.answer(to: LeaseCall.renew(id).by(test.operatorCaller)).refusal
                == .forbidden("only a client may do this"))
        #expect(
            try test.answer(to: RegistryReadCall().by(test.caller)).refusal
                == .forbidden("only an operator may do this"))
        #expect(try test.answer(to: RegistryReadCall().by(.nobody)).refusal == .unauthenticated)
        #expect(
            try test.answer(to: RegistryReadCall().by(.operator(name: "root", .simulated(9)))).refusal
                == .unauthenticated)
        #expect(
            try test.answer(to: RegistryReadCall().by(.operator(name: "toor", .simulated(1)))).refusal
                == .unauthenticated)
    }
}
