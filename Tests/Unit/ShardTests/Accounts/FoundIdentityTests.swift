import ShardMessages
import Testing
import Values

@Suite("The ids and names that checks find")
struct FoundIdentityTests {
    @Test("a found id is used for the next check, and the account keeps its history under a new name")
    func rename() throws {
        let world = try AccountWorld(["shop"])
        let id = try world.shards.addDataset(["shop"])
        try world.work()
        #expect(try world.table(id) == ["1 shop dm"])
        world.accounts = [1: .init(name: "new_shop", verdict: .nonDM), 2: .init(name: "shop")]
        try world.shards.recheck(id)
        try world.work()
        #expect(try world.table(id) == ["1 new_shop non_dm renamed"])
        #expect(try world.shards.answer(id).previousVerdict == .dm)
    }

    @Test("a former name is looked up again, and older rows stay with the old owner", arguments: [1, 5])
    func passedOn(shards: Int) throws {
        let world = try AccountWorld(["new_shop"], shards: shards)
        let old = try world.shards.addDataset(["shop=1"])
        world.accounts[2] = .init(name: "shop", verdict: .nonDM)
        try world.work()
        let new = try world.shards.addDataset(["shop", "shop=1"], as: "later")
        try world.shards.recheck(old)
        try world.work()
        #expect(try world.table(old) == ["1 new_shop dm renamed"])
        #expect(try world.table(new) == ["2 shop non_dm", "1 new_shop dm renamed"])
        #expect(try world.users() == ["new_shop=1", "shop=2"])
        #expect(world.leased.sorted() == ["id:1", "shop", "shop"])
    }

    @Test("a result under the old name is taken although the name was passed on during the lease")
    func passedOnWhileLeased() throws {
        let world = try AccountWorld(["new_shop"])
        let old = try world.shards.addDataset(["shop=1"])
        try world.work()
        try world.shards.recheck(old)
        let lease = try #require(try world.shards.lease(world.ann).first)
        try world.shards.add(["shop"], mark: nil)
        world.accounts[1]?.verdict = .nonDM
        try world.report(lease, by: world.ann)
        #expect(try world.table(old) == ["1 new_shop non_dm renamed"])
    }

    @Test("one name with two ids is two accounts")
    func twoIDs() throws {
        let world = try AccountWorld(["first", "shop"], shards: 5)
        world.accounts[2]?.verdict = .nonDM
        let id = try world.shards.addDataset(["shop=1", "shop=2", "shop=1"])
        try world.work()
        #expect(try world.table(id) == ["1 first dm renamed", "2 shop non_dm", "1 first dm renamed"])
        #expect(try world.shards.standings(id) == [2, 0, 0])
    }

    @Test("two names with one id are one account, with the newest answer and one history", arguments: [1, 4])
    func twoNames(shards: Int) throws {
        let world = try AccountWorld(["before"], shards: shards)
        let first = try world.shards.addDataset(["before"])
        try world.work()
        world.accounts[1] = .init(name: "after", verdict: .nonDM)
        let both = try world.shards.addDataset(["before", "after"], as: "both")
        try world.work()
        #expect(try world.table(both) == ["1 after non_dm renamed", "1 after non_dm"])
        #expect(try world.table(first) == ["1 after non_dm renamed"])
        #expect(try world.shards.table(both).map(\.answer?.previousVerdict) == [.dm, .dm])
        #expect(try world.shards.standings(both) == [1, 0, 0] && world.shards.standings(first) == [1, 0, 0])
    }

    @Test("accounts without a name go only to clients that ask by id", arguments: [false, true])
    func onlyIDs(isSampled: Bool) throws {
        let world = try AccountWorld(Crawl.names(0..<40)) { $0.trust = isSampled ? .sampled : .off }
        let id = try world.shards.addDataset((1...40).map { $0.isMultiple(of: 3) ? "user\($0 - 1)" : "id:\($0)" })
        try world.work(world.olga)
        #expect(world.leased.sorted() == stride(from: 2, to: 40, by: 3).map { "user\($0)" }.sorted())
        for volunteer in [world.ann, world.olga, world.bob] { try world.work(volunteer) }
        #expect(try world.table(id) == (1...40).map { "\($0) user\($0 - 1) dm" })
    }

    @Test("a revert takes back a false id, with what honest clients found under it")
    func revertedID() throws {
        let world = try AccountWorld(["amy", "ben"])
        world.accounts[2]?.verdict = .nonDM
        let id = try world.shards.addDataset(["amy"])
        try world.work(world.eve) { $0.accountID = AccountWorld.id(2) }
        try world.shards.recheck(id)
        try world.work()
        #expect(try world.table(id) == ["2 ben non_dm renamed"])
        try world.shards.revert(world.eve)
        #expect(try world.table(id) == ["- - - notChecked"])
        try world.work()
        #expect(try world.table(id) == ["1 amy dm"])
        #expect(try world.shards.answer(id).previousVerdict == nil)
    }

    @Test("an id stays after a revert if a later check has found the name under it")
    func confirmedID() throws {
        let world = try AccountWorld(["amy"])
        let id = try world.shards.addDataset(["amy"])
        try world.work(world.eve)
        try world.shards.recheck(id)
        try world.work()
        try world.shards.revert(world.eve)
        #expect(try world.table(id) == ["1 amy dm"] && world.shards.standings(id) == [1, 0, 0])
    }

    @Test("a reverted name is no rename, and rows that it drove from their name come back")
    func revertedName() throws {
        let world = try AccountWorld(["amy", "ben"])
        let id = try world.shards.addDataset(["amy"])
        try world.work(world.eve) { ($0.accountID, $0.foundName) = (AccountWorld.id(2), .other(name("junk"))) }
        #expect(try world.table(id) == ["2 junk dm renamed"])
        let later = try world.shards.addDataset(["amy"], as: "later")
        try world.shards.revert(world.eve)
        try world.work()
        #expect(try world.table(id) == ["1 amy dm"] && world.table(later) == ["1 amy dm"])
        #expect(try world.shards.standings(id) == [1, 0, 0] && world.shards.progress(of: id).rows == 1)
    }

    @Test(
        "a user that stays under its id after a revert no longer counts as possibly renamed, from state version 8 on",
        arguments: [(7, 1), (StateVersion.newest, 0)])
    func keptID(version: UInt32, count: Int) throws {
        let world = try AccountWorld(["amy", "ben"], shards: 1, stateVersion: version)
        try world.shards.add(["amy"])
        try world.work(world.eve) { ($0.accountID, $0.foundName) = (AccountWorld.id(2), .other(name("junk"))) }
        try world.crawl.apply(.recheck([name("amy")], Marking(service: .dmcheck, lane: .normal)), at: "amy")
        let lease: LeaseRecord = try #require(try world.shards.lease(world.ann).first)
        var row = ReportedResult(screenName: lease.users[0].screenName, verdict: .dm)
        row.accountID = AccountWorld.id(1)
        _ = try world.crawl.report([row], lease, by: world.ann)
        try world.shards.add(["amy"], mark: nil)
        try #require(try world.shards.counts().possiblyRenamed == 1)
        try world.shards.revert(world.eve)
        #expect(try world.shards.counts().possiblyRenamed == count)
    }

    @Test("with two votes, an id needs both, and so does a name")
    func trust() throws {
        let world = try AccountWorld(["amy", "ben"]) { $0.redundancy = 2 }
        let id = try world.shards.addDataset(["amy", "ben=2"])
        try world.work(world.eve) { row in
            if row.screenName == name("amy") {
                row.accountID = AccountWorld.id(9)
            } else {
                row.foundName = .other(name("junk"))
            }
        }
        try world.work()
        #expect(try world.table(id) == ["- - - disputed", "2 ben dm"])
        try world.work(world.bob)
        #expect(try world.table(id).first == "1 amy dm")
    }

    @Test("opting out wins against an older client in any order, and counts against nobody", arguments: [false, true])
    func optingOut(isOlderFirst: Bool) throws {
        let world = try AccountWorld(["amy"]) { $0.trust = .sampled }
        world.accounts[1]?.isOptedOut = true
        let id = try world.shards.addDataset(["amy"])
        for volunteer in isOlderFirst ? [world.olga, world.ann] : [world.ann, world.olga] { try world.work(volunteer) }
        #expect(try world.table(id) == ["1 amy protected optedOut"])
        for volunteer in [world.ann, world.olga] {
            guard
                case .client(let record) = try world.shards.query(
                    .client(volunteer.id), of: world.shards.home(of: volunteer.id))
            else { throw CheckRefusal.unknownClient }
            #expect(record.reliability?.agreement.compared ?? 0 == 0)
        }
    }

    @Test("only a client that can see opting out ends it")
    func optingIn() throws {
        let world = try AccountWorld(["amy"])
        world.accounts[1]?.isOptedOut = true
        let id = try world.shards.addDataset(["amy"])
        try world.work()
        try world.shards.recheck(id)
        try world.work(world.olga)
        #expect(try world.table(id) == ["1 amy protected optedOut"])
        world.accounts[1]?.isOptedOut = false
        try world.shards.recheck(id)
        try world.work()
        #expect(try world.table(id) == ["1 amy dm"])
    }

    @Test("the ids of users from before the upgrade find each other")
    func upgrade() throws {
        let world = try AccountWorld(["after"], stateVersion: 6)
        try world.shards.add(Crawl.names(0..<4000), mark: nil)
        let id = try world.shards.addDataset(["before=1", "after=1"])
        #expect(try world.shards.standings(id) == [0, 0, 2])
        try world.upgrade()
        try world.work()
        #expect(try world.shards.standings(id) == [1, 0, 0])
    }
}
