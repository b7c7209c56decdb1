import ChaosChecker
import CrawlModel
import Testing

@Suite("The outreach of a chaos run")
struct OutreachTests {
    /// Stands for a cluster until the first comparison: it takes the uploads, and has the senders of each looked up.
    private struct Cluster {
        var uploads: [OutreachCall.Upload] = []
        var grants = 0
        var vouched: Set<Int> = []
        var ignoresVouching = false
        /// How many times the senders of each dataset are leased.
        var copies = 1
        var rows: (OutreachCall.Upload) -> [[String: String]] = { $0.rows.map { ["accountID": $0.id] } }

        mutating func answer(_ call: OutreachCall) -> OutreachAnswer {
            switch call {
            case .add(let upload): uploads.append(upload)
            case .vouch(let client, _): vouched.insert(client)
            case .lease: return .leases([])
            case .privateLease(let client):
                guard grants < uploads.count * copies else { return ignoresVouching ? .retry : .privateLease(nil) }
                guard ignoresVouching || vouched.contains(client) else { return .privateLease(nil) }
                defer { grants += 1 }
                return .privateLease(
                    .init(
                        id: "\(grants)", kind: .senders, deadline: 60_000, senders: uploads[grants / copies].senders,
                        accounts: [], sources: []))
            case .progress: return .progress(waiting: 0, forVerdict: 0)
            case .read(let name):
                return .sheet(.init(title: name, rows: uploads.filter { $0.name == name }.flatMap(rows), history: []))
            default: break
            }
            return .done
        }
    }

    /// The checker's violations after the outreach has run against the cluster, with a second for each round of calls.
    private func violations(_ cluster: Cluster, rounds: Int = 100) -> [Violation] {
        var cluster = cluster
        var outreach = Outreach(seed: 1)
        for round in 0..<rounds where !outreach.isFinished {
            for worker in Outreach.workers {
                guard let call = outreach.next(for: worker, at: .seconds(round)) else { continue }
                _ = outreach.take(cluster.answer(call), for: worker, at: .seconds(round))
            }
        }
        var history = History.clean
        history.final.outreach = outreach.record
        return Checker.violations(of: history)
    }

    private func expect(_ found: [Violation], _ invariant: Violation.Invariant, _ start: String) throws {
        try #require(found.count == 1, "\(found)")
        #expect(found[0].invariant == invariant)
        #expect(found[0].text.hasPrefix(start), "\(found[0].text)")
    }

    @Test("while it rests, it repeats its open calls and begins no others")
    func resting() {
        var outreach = Outreach(seed: 1)
        let call = outreach.next(for: 1, at: .zero)
        outreach.isResting = true
        _ = outreach.take(.retry, for: 1, at: .zero)
        #expect(!outreach.isQuiet)
        #expect(outreach.next(for: 1, at: .zero) == call)
        _ = outreach.take(.done, for: 1, at: .zero)
        #expect(outreach.next(for: 1, at: .zero) == nil)
        #expect(outreach.isQuiet)
    }

    @Test("a lost row is a violation")
    func lostRow() throws {
        let cluster = Cluster(rows: { $0.rows.dropLast().map { ["accountID": $0.id] } })
        try expect(violations(cluster), .outreach, "membership: press0 has the rows")
    }

    @Test("a member that is flagged left is a violation")
    func falseDeparture() throws {
        let cluster = Cluster(rows: { $0.rows.map { ["accountID": $0.id, "flags": "left"] } })
        try expect(violations(cluster), .outreach, #"membership: in press0, person 0 is flagged ["left"], not []"#)
    }

    @Test("a wrong canWrite is a violation")
    func wrongAnswer() throws {
        let cluster = Cluster(rows: { $0.rows.map { ["accountID": $0.id, "canWrite": "no"] } })
        try expect(violations(cluster), .outreach, #"canWrite: in press0, person 0 has ["no""#)
    }

    @Test("a difference that has not lasted yet counts only as an outreach that did not end")
    func youngDifference() throws {
        try expect(violations(Cluster(), rounds: 20), .run, "the outreach did not end, and waits for")
    }

    @Test("two live private leases on the same work are a violation")
    func doubleGrant() throws {
        try expect(violations(Cluster(copies: 2)), .outreach, "private leases: PrivateLease(id: \"1\"")
    }

    @Test("a private lease for a client that nobody vouches for is a violation")
    func stranger() throws {
        try expect(violations(Cluster(ignoresVouching: true)), .outreach, "private leases: nobody vouches")
    }
}
