import ShardMessages
import Testing
import Values

/// A leader previews a report before it writes it, so that only rows with an effect go to the log.
@Suite("The outcome of a call on a lease is known before it is written")
struct ReportPreviewTests {
    private let one = Volunteer(11)

    /// A volunteer holds ten users. It has reported the first, and the second is deleted.
    private func holder() throws -> (shards: Shards, lease: LeaseRecord) {
        let shards = try Shards()
        try shards.register(one)
        try shards.add((0..<10).map { "u\($0)" })
        let lease = try shards.lease(one)[0]
        try shards.report(one, lease, only: ["u0"])
        try shards.apply(.deleteUser(name("u1")))
        return (shards, lease)
    }

    private func row(_ text: String, _ verdict: Verdict = .dm, note: String? = nil) -> ReportedResult {
        ReportedResult(screenName: name(text), verdict: verdict, details: ResultDetails(note: note))
    }

    private func preview(
        _ shards: Shards, _ lease: LeaseRecord, _ rows: [ReportedResult], release: Bool = false
    ) throws -> ReportPreview {
        guard
            case .mayReport(let preview) = try shards.query(
                .mayReport(lease.id, one.id, one.secret, rows: rows, release: release))
        else { throw CancellationError() }
        return preview
    }

    private func report(
        _ shards: Shards, _ lease: LeaseRecord, _ rows: [ReportedResult], release: Bool = false
    ) throws -> ReportReceipt {
        guard
            case .reported(let receipt) = try shards.apply(
                .report(lease.id, one.id, one.secret, rows: rows, release: release))
        else { throw CancellationError() }
        return receipt
    }

    @Test("writing only the rows with an effect gives the same result as writing all", arguments: [false, true])
    func partIsEnough(release: Bool) throws {
        let (shards, lease) = try holder()
        let (twin, same) = try holder()
        #expect(lease == same)
        let rows = [
            row("u0"), row("u0", .nonDM), row("u1"), row("stranger"), row("u2"), row("u2", .nonDM),
            row("u3", note: String(repeating: "x", count: 1001)), row("u4", .unknown),
        ]
        let before = try shards.query(.digest)
        let preview = try preview(shards, lease, rows, release: release)
        #expect(try shards.query(.digest) == before)
        #expect(preview.rows == [4, 7] && preview.unassignedRows == 1)
        let whole = try report(twin, lease, rows, release: release)
        #expect(preview.receipt == whole)
        #expect(try preview.answer(with: report(shards, lease, preview.written(of: rows), release: release)) == whole)
    }

    @Test("replayed rows and users outside the lease need no write, but ending the lease does")
    func nothingToWrite() throws {
        let (shards, lease) = try holder()
        #expect(try !preview(shards, lease, [row("u0"), row("stranger")]).changesAnything)
        #expect(try !preview(shards, lease, []).changesAnything)
        #expect(try preview(shards, lease, [], release: true).changesAnything)
        for number in 2..<10 { try shards.apply(.deleteUser(name("u\(number)"))) }
        #expect(try preview(shards, lease, []).changesAnything)
    }

    @Test("another account under a user's name is written once")
    func mismatchIsWrittenOnce() throws {
        let shards = try Shards()
        try shards.register(one)
        let users = ["a", "b"].map { UserReference(screenName: name($0), accountID: AccountID("5")) }
        try shards.apply(.addUsers(users, mark: Marking(service: .dmcheck, lane: .normal)))
        let lease = try shards.lease(one)[0]
        let rows = [ReportedResult(screenName: name("a"), accountID: AccountID("6"), verdict: .dm)]
        #expect(try preview(shards, lease, rows).rows == [0])
        let receipt = try report(shards, lease, rows)
        let again = try preview(shards, lease, rows)
        #expect(again.receipt == receipt && !again.changesAnything)
    }

    @Test("a report that is repeated after its lease has ended is answered as before, and nothing is written")
    func repeated() throws {
        let (shards, lease) = try holder()
        let rows = (2..<10).map { row("u\($0)") }
        #expect(try report(shards, lease, rows).state == .done)
        let again = try preview(shards, lease, rows)
        #expect(again.receipt.replayed == rows.count && again.receipt.state == .done && !again.changesAnything)
        let others = Query.mayReport(lease.id, one.id, one.secret, rows: rows + [row("stranger")], release: false)
        #expect(try shards.query(others) == .refused(.leaseGone))
    }

    @Test("a lease that was given back is distinguished from other ended leases")
    func givenBack() throws {
        let (shards, lease) = try holder()
        try shards.apply(.giveBack(lease.id, one.id, one.secret))
        #expect(try shards.query(.lease(lease.id, one.id, one.secret)) == .refused(.givenBack))
        shards.advance(seconds: 86_400)
        #expect(try shards.apply(.giveBack(lease.id, one.id, one.secret)) == .refused(.leaseGone))
        #expect(try shards.query(.lease(lease.id, one.id, one.secret)) == .refused(.leaseGone))
    }

    @Test("a renewal that would not move the deadline is refused beforehand")
    func renewal() throws {
        let (shards, lease) = try holder()
        let question = Query.mayRenew(lease.id, one.id, one.secret)
        #expect(try shards.query(question) == .refused(.renewalTooEarly))
        shards.advance(seconds: 1)
        #expect(try shards.query(question) == .authenticated)
        shards.advance(seconds: 7000)
        try shards.apply(.renew(lease.id, one.id, one.secret))
        shards.advance(seconds: 1)
        #expect(try shards.query(question) == .refused(.renewalTooEarly))
    }
}
