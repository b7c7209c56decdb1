import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import Testing
import Values

@Suite("Requests that concern many shards")
struct FanOutTests {
    private let allUsers = PagedQuery.users(UserFilter(service: .dmcheck))

    private func users(_ count: Int) -> [UserReference] {
        (0..<count).compactMap { ScreenName("user\($0)").map { UserReference(screenName: $0) } }
    }

    @Test("users are split by shard into bounded commands; results are summed and keep the request's row numbers")
    func adding() throws {
        let test = try TestNode()
        let odd = try #require(ScreenName("user777"))
        test.script.onCommand = { command, shard in
            guard case .addUsers(let rows, _, _) = command else { return nil }
            #expect(rows.count <= 500)
            #expect(rows.allSatisfy { test.node.identity.placement(.user($0.screenName)) == shard })
            var tally = UserTally()
            tally.added = rows.count
            tally.accountMismatches = rows.indices.filter { rows[$0].screenName == odd }
            return .added(tally)
        }
        let answer = try test.answer(to: AddUsersCall(users(3000), mark: nil).by(test.operatorCaller))
        guard case .success(let tally) = answer else {
            Issue.record("\(answer)")
            return
        }
        #expect(tally.added == 3000)
        #expect(tally.accountMismatches == [777])
    }

    @Test("more rows than one request may carry are refused, and nothing is committed")
    func tooMany() throws {
        let test = try TestNode()
        let answer = try test.answer(to: AddUsersCall(users(18_001), mark: nil).by(test.operatorCaller))
        guard case .failure(.invalidFields(let field, _)) = answer else {
            Issue.record("\(answer)")
            return
        }
        #expect(field == "users")
        #expect(test.script.exchange.isEmpty)
    }

    @Test("unknown users are named in the order of the request")
    func unknownUsers() throws {
        let test = try TestNode()
        let names = users(50).map(\.screenName)
        test.script.onCommand = { command, _ in
            guard case .mark(let rows, _) = command else { return nil }
            var tally = MarkTally()
            tally.unknown = rows.reversed()
            return .marked(tally)
        }
        let marking = Marking(service: .dmcheck, lane: .normal)
        guard case .success(let tally) = try test.answer(to: MarkCall(names, marking).by(test.operatorCaller)) else {
            Issue.record("not marked")
            return
        }
        #expect(tally.unknown == names)
    }

    @Test("a listing goes through the shards in order, page by page, and ends")
    func listing() throws {
        let test = try TestNode()
        test.script.onQuery = { query, shard in
            guard case .users(_, let page) = query else { return nil }
            let from = page.after.map { Int($0[0]) } ?? 0
            let all = (0..<5).compactMap { ScreenName("s\(shard)_\($0)") }
            let part = all[from...].prefix(page.limit)
            let next = from + part.count
            return .users(
                Listing(
                    items: part.map {
                        UserListItem(user: UserReference(screenName: $0), state: .pending, lane: .normal, attempt: 0)
                    }, next: next < all.count ? [UInt8(next)] : nil))
        }
        var names: [String] = []
        var cursor: [UInt8]?
        var pages = 0
        repeat {
            let page = PageRequest(cursor: cursor, limit: 3)
            let listing = try test.answer(to: ListingCall(allUsers, page).by(test.operatorCaller)).get()
            #expect(listing.items.count <= 3)
            names += listing.items.map(\.user.screenName.folded)
            cursor = listing.next
            pages += 1
        } while cursor != nil && pages < 100
        #expect(names == test.shards.flatMap { shard in (0..<5).map { "s\(shard)_\($0)" } })
    }

    @Test("pages are full and in order, however unequal the shards are", arguments: [1, 7, 20, 100, 1000])
    func unequalShards(limit: Int) throws {
        let sizes = [0, 1, 40, 2, 0, 0, 9, 1, 1, 120, 0, 3, 3, 3, 0, 17]
        let test = try TestNode(shards: sizes.count)
        let all = test.shards.map { shard in (0..<sizes[shard.index]).compactMap { ScreenName("s\(shard)_\($0)") } }
        test.script.onQuery = { query, shard in
            guard case .users(_, let page) = query else { return nil }
            let rest = all[shard.index].dropFirst(Int(page.after?.first ?? 0))
            let part = rest.prefix(page.limit)
            let items = part.map {
                UserListItem(user: UserReference(screenName: $0), state: .pending, lane: .normal, attempt: 0)
            }
            return .users(Listing(items: items, next: part.count < rest.count ? [UInt8(part.endIndex)] : nil))
        }

        var pages: [Listing<UserListItem>] = []
        repeat {
            let page = PageRequest(cursor: pages.last?.next, limit: limit)
            pages.append(try test.answer(to: ListingCall(allUsers, page).by(test.operatorCaller)).get())
        } while pages.last?.next != nil && pages.count < 300
        #expect(pages.flatMap(\.items).map(\.user.screenName) == Array(all.joined()))
        #expect(pages.dropLast().allSatisfy { $0.items.count == limit })
    }

    @Test(
        "a cursor that does not belong to this listing is refused",
        arguments: [[1], [1, 1, 0, 1, 0], [9, 2, 0, 1, 0], [1, 2, 0, 200, 0]] as [[UInt8]])
    func badCursor(cursor: [UInt8]) throws {
        let test = try TestNode()
        let page = PageRequest(cursor: cursor, limit: 3)
        let answer = try test.answer(to: ListingCall(allUsers, page).by(test.operatorCaller))
        guard case .failure(.invalidRequest(let field, _)) = answer else {
            Issue.record("\(answer)")
            return
        }
        #expect(field == "cursor")
    }

    @Test("an import reaches many shards a part at a time")
    func manyShards() throws {
        let test = try TestNode(shards: 160)
        test.script.onCommand = { command, _ in
            guard case .addUsers(let users, _, _) = command else { return nil }
            var tally = UserTally()
            tally.added = users.count
            return .added(tally)
        }
        test.node.cluster.latencies.slowWrite = 1...1
        test.node.cluster.latencies.turn = 1000...1000
        let users = (0..<3000).compactMap { ScreenName("u\($0)") }.map { UserReference(screenName: $0) }
        let request = try #require(test.node.submit(AddUsersCall(users, mark: nil).by(test.operatorCaller)))
        try test.node.run(for: .milliseconds(1900))
        #expect(test.script.exchange.count == 128)
        try test.node.run(for: .seconds(5))
        #expect(try test.node.takeAnswer(to: request)?.get().added == 3000)
    }

    @Test("counts of all shards are added up")
    func counts() throws {
        let test = try TestNode()
        test.script.onQuery = { query, _ in
            guard case .counts = query else { return nil }
            var counts = ShardCounts()
            counts.done = 2
            counts.byVerdict = [VerdictCount(verdict: .dm, count: 2)]
            return .counts(counts)
        }
        guard case .success(let counts) = try test.answer(to: CountsCall(service: .dmcheck).by(test.operatorCaller))
        else {
            Issue.record("no counts")
            return
        }
        #expect(counts.done == 8)
        #expect(counts.byVerdict == [VerdictCount(verdict: .dm, count: 8)])
    }

    @Test("counts show the end of a crawl only if two rounds agree, however slow a shard is", arguments: [false, true])
    func endOfCrawl(isStalled: Bool) throws {
        let test = try TestNode()
        test.script.onQuery = { query, _ in
            guard case .counts = query else { return nil }
            var counts = ShardCounts()
            counts.discovery = DiscoveryCounts()
            return .counts(counts)
        }
        try test.answer(to: ShardAccessCall(shard: test.shards[0]).by(test.operatorCaller)).get()
        if isStalled { test.node.cluster.latencies.turn = 5500...5500 }
        let answer = try test.answer(to: CountsCall(service: .dmcheck).by(test.operatorCaller))
        #expect(answer.refusal == (isStalled ? .because(of: .change) : nil))
    }

    @Test("a cursor is refused if its shard could not continue from it")
    func badShardCursor() throws {
        let test = try TestNode(shards: 1)
        func asksShard(_ kind: ListingKind, _ after: [UInt8], _ request: (PageRequest) -> AnyRequest) throws -> Bool {
            let answer = try test.answer(to: request(PageRequest(cursor: [1, kind.rawValue, 0, 1, 1] + after)))
            return answer.refusal != .invalidRequest(field: "cursor", detail: "not a cursor of this listing")
        }
        func check<Item>(_ query: PagedQuery<Item>, valid: [UInt8]) throws {
            let asked = try [valid, valid + [0], [0x80], []].map {
                try asksShard(query.kind, $0) { ListingCall(query, $0).by(.node) }
            }
            #expect(asked == [true, false, false, false])
        }
        try check(allUsers, valid: [2])
        try check(.clients, valid: [2])
        try check(.reverts(of: test.client), valid: [2])
        try check(.observations(ClientWork(client: test.client)), valid: [2, 0])
        let asked = try [[1, 0, 0, 0], [1]].map {
            try asksShard(.edges, $0) { RelationsCall(of: .everyone, filter: RelationFilter(), page: $0).by(.node) }
        }
        #expect(asked == [true, false])
    }
}
