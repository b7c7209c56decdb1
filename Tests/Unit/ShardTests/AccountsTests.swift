import ShardMessages
import Testing
import Values

@Suite("Account ids that are wrong or have changed")
struct AccountsTests {
    private let one = Volunteer(11)
    private let exact = "1134030472427835393"
    private let rounded = "1134030472427835000"

    /// Adds one user, as from an operator's list.
    private func add(
        _ shards: Shards, _ account: String, replacing: Bool = false, mark: Bool = false
    ) throws -> UserTally {
        let user = UserReference(screenName: name("a"), accountID: AccountID(account))
        let marking = mark ? Marking(service: .dmcheck, lane: .normal) : nil
        guard case .added(let tally) = try shards.apply(.addUsers([user], mark: marking, replacingAccounts: replacing))
        else { throw CancellationError() }
        return tally
    }

    private func report(
        _ shards: Shards, _ lease: LeaseRecord, _ account: String, release: Bool = true
    ) throws -> ReportReceipt {
        let row = ReportedResult(screenName: name("a"), accountID: AccountID(account), verdict: .nonDM)
        guard
            case .reported(let receipt) = try shards.apply(
                .report(lease.id, one.id, one.secret, rows: [row], release: release))
        else { throw CancellationError() }
        return receipt
    }

    @Test("an id that lost its last digits matches the exact one, and other ids do not")
    func rounding() throws {
        func isRounded(_ text: String, from other: String) throws -> Bool {
            try #require(AccountID(text)).isRounded(from: try #require(AccountID(other)))
        }
        for text in [rounded, "1134030472427835400", "1134030472427830000", "1134030472427840000"] {
            #expect(try isRounded(text, from: exact), "\(text)")
            #expect(try !isRounded(exact, from: text))
        }
        for text in [exact, "1134030472427800000", "1134030472427836000", "1000000000000000000", "113403047242783500"] {
            #expect(try !isRounded(text, from: exact), "\(text)")
        }
        #expect(try !isRounded("783000", from: "783214"))
    }

    @Test("a list completes a stored id that lost digits, and never takes digits away")
    func completing() throws {
        let shards = try Shards()
        #expect(try add(shards, rounded).added == 1)
        #expect(try add(shards, exact).existing == 1)
        #expect(try shards.user("a")?.user.accountID?.text == exact)
        #expect(try add(shards, rounded, replacing: true).existing == 1)
        #expect(try shards.user("a")?.user.accountID?.text == exact)
    }

    @Test("a stored id that lost digits loses no result, and the operator sees the correct id")
    func N14_roundedAccount() throws {
        let shards = try Shards()
        try shards.register(one)
        _ = try add(shards, rounded, mark: true)
        #expect(try report(shards, try shards.lease(one)[0], exact).accepted == 1)
        let user = try #require(try shards.user("a"))
        #expect(user.verdicts.map(\.verdict) == [.nonDM])
        #expect(user.possiblyRenamed && user.accountMismatches.map(\.account.text) == [exact])
        _ = try add(shards, exact)
        #expect(try shards.user("a")?.possiblyRenamed == false)
    }

    @Test(
        "the operator sees a mismatch and corrects the id; the same client may then check the user"
    )
    func N14_otherAccount() throws {
        let shards = try Shards()
        try shards.register(one)
        _ = try add(shards, "5", mark: true)
        let lease = try shards.lease(one)[0]
        #expect(try report(shards, lease, "6").rejected.map(\.reason) == [.accountMismatch])
        let user = try #require(try shards.user("a"))
        #expect(user.user.accountID?.text == "5" && user.possiblyRenamed)
        #expect(
            user.accountMismatches == [
                AccountMismatch(account: try #require(AccountID("6")), client: one.id, lease: lease.id, at: shards.now)
            ])
        guard case .counts(let counts) = try shards.query(.counts(.dmcheck)),
            case .users(let renamed) = try shards.query(
                .users(UserFilter(service: .dmcheck, possiblyRenamed: true), Page(limit: 10)))
        else { throw CancellationError() }
        #expect(counts.possiblyRenamed == 1 && renamed.items.map(\.user.screenName) == [name("a")])
        #expect(try shards.lease(one).isEmpty)

        shards.advance(seconds: 1)
        #expect(try add(shards, "6").accountMismatches == [0])
        #expect(try add(shards, "6", replacing: true).existing == 1)
        #expect(try shards.user("a")?.possiblyRenamed == false && shards.counts().possiblyRenamed == 0)
        #expect(try report(shards, try shards.lease(one)[0], "6").accepted == 1)
        #expect(try shards.state("a") == .done)
        guard case .events(let trace) = try shards.query(.events(name("a"), Page(limit: 20))) else {
            throw CancellationError()
        }
        let kinds = trace.items.map(\.kind).filter { $0.hasPrefix("account") }
        #expect(kinds == ["accountMismatch", "accountReplaced"])
    }

    @Test("a mismatch completes the lease, and a repeated report gets the same answer")
    func mismatchEndsTheLease() throws {
        let shards = try Shards()
        try shards.register(one)
        _ = try add(shards, "5", mark: true)
        let lease = try shards.lease(one)[0]
        let receipts = [try report(shards, lease, "6"), try report(shards, lease, "6")]
        #expect(receipts.map(\.state) == [.done, .done] && receipts.map(\.remaining) == [0, 0])
        #expect(receipts.map { $0.rejected.map(\.reason) } == [[.accountMismatch], [.accountMismatch]])
        try shards.deliver()
        #expect(try shards.statistics(one).bucketsDone == 1)
        #expect(try shards.state("a") == .bucketed)
    }

    @Test(
        "if two proven clients find the same other account, the task fails until the id is corrected"
    )
    func agreeingMismatches() throws {
        let shards = try Shards()
        let clients = (21...23).map { Volunteer($0) }
        for client in clients {
            try shards.register(client)
            try shards.add(["first\(client.id)"])
            try shards.report(client, try shards.lease(client)[0])
            try shards.deliver()
        }
        _ = try add(shards, "5", mark: true)
        let row = ReportedResult(screenName: name("a"), accountID: AccountID("6"), verdict: .dm)
        for client in clients.prefix(2) {
            #expect(try shards.state("a") == .bucketed || shards.state("a") == .pending)
            let lease = try shards.lease(client)[0]
            try shards.apply(.report(lease.id, client.id, client.secret, rows: [row], release: false))
        }
        #expect(try shards.user("a")?.tasks.map(\.failure) == [.accountMismatch])
        #expect(try shards.lease(clients[2]).isEmpty)
        _ = try add(shards, "6", replacing: true)
        let lease = try shards.lease(clients[0])[0]
        guard
            case .reported(let receipt) = try shards.apply(
                .report(lease.id, clients[0].id, clients[0].secret, rows: [row], release: false))
        else { throw CancellationError() }
        #expect(receipt.accepted == 1)
        #expect(try shards.state("a") == .done)
    }

    @Test("a wrong mismatch is cleared by setting the same id again, or by deleting the user")
    func dismissing() throws {
        let shards = try Shards()
        try shards.register(one)
        _ = try add(shards, "5", mark: true)
        _ = try report(shards, try shards.lease(one)[0], "6")
        _ = try add(shards, "5")
        #expect(try shards.user("a")?.possiblyRenamed == true)
        _ = try add(shards, "5", replacing: true)
        #expect(try shards.user("a")?.possiblyRenamed == false)
        shards.advance(seconds: 1)
        _ = try report(shards, try shards.lease(one)[0], "6")
        #expect(try shards.counts().possiblyRenamed == 1)
        try shards.apply(.deleteUser(name("a")))
        guard case .counts(let counts) = try shards.query(.counts(.dmcheck)) else { throw CancellationError() }
        #expect(counts.possiblyRenamed == 0)
    }

    @Test("if the id is corrected after a mismatch, the user waits as if it had not been checked")
    func correctedAfterTheMismatch() throws {
        let shards = try Shards()
        try shards.register(one)
        _ = try add(shards, "5", mark: true)
        try shards.add(["b"])
        let lease = try shards.lease(one)[0]
        #expect(lease.users.count == 2)
        #expect(try report(shards, lease, "6", release: false).remaining == 1)
        shards.advance(seconds: 1)
        #expect(try add(shards, "6", replacing: true).existing == 1)
        guard case .reported(let last) = try shards.report(one, lease, only: ["b"]) else { throw CancellationError() }
        #expect(last.state == .done && last.remaining == 0, "the lease is complete")
        shards.advance(seconds: 86_400)
        try shards.apply(.purge)
        #expect(try shards.state("a") == .bucketed)
        #expect(try report(shards, try #require(try shards.lease(one).first), "6").accepted == 1)
        #expect(try shards.state("a") == .done)
    }

    @Test("a report with the old id after a correction does not count against the new id")
    func correctedBeforeTheMismatch() throws {
        let shards = try Shards()
        try shards.register(one)
        _ = try add(shards, "5", mark: true)
        let lease = try shards.lease(one)[0]
        shards.advance(seconds: 1)
        #expect(try add(shards, "6", replacing: true).existing == 1)
        for _ in 0..<2 {
            let receipt = try report(shards, lease, "5")
            #expect(receipt.rejected.map(\.reason) == [.accountMismatch] && receipt.state == .done)
        }
        let user = try #require(try shards.user("a"))
        #expect(!user.possiblyRenamed && user.accountMismatches.isEmpty)
        #expect(try shards.counts().possiblyRenamed == 0 && shards.state("a") == .bucketed)
        shards.advance(seconds: 1)
        #expect(try report(shards, try #require(try shards.lease(one).first), "6").accepted == 1)
    }

    @Test("when nobody finds the stored account within the longest wait, the task fails with that reason")
    func mismatchForTheLongestWait() throws {
        let shards = try Shards()
        try shards.register(one)
        _ = try add(shards, "5", mark: true)
        _ = try report(shards, try shards.lease(one)[0], "6")
        try shards.idle(seconds: 86_399)
        try shards.apply(.purge)
        #expect(try shards.state("a") == .bucketed)
        shards.advance(seconds: 1)
        try shards.apply(.purge)
        #expect(try shards.user("a")?.tasks.map(\.failure) == [.accountMismatch])
    }
}
