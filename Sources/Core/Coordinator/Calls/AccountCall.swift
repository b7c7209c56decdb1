import HashRing
import ShardMessages
import Values

/// The account that a name or `id:ID` means.
package struct AccountLocation: Hashable, Sendable {
    /// The keys of its users. The first is the one to show, or the name that was asked for if there is no user.
    package var keys: [ScreenName]
    /// The user whose lists are the account's.
    package var listOwner: ScreenName
    /// The name by which list entries without an id refer to the account.
    package var name: ScreenName
    package var account: AccountID?
    /// The account as a check or a list has last seen it; `nil` if no user has the name, and no list an id for it.
    package var lastSeen: Mention?

    /// The location of a name that has no known account or aliases.
    package init(_ name: ScreenName) {
        keys = [name]
        listOwner = name
        self.name = name
    }

    package var key: ScreenName { keys[0] }
}

/// Finds the account that a name means: its latest owner, or else a former one.
///
/// It asks the name's shard, and then the shards that its pointers lead to.
package struct AccountCall: OperatorCall {
    package typealias Answer = AccountLocation
    enum Step { case named, drained, followed, searched }

    /// In which case all shards search their lists for the name's id.
    package enum Search: Sendable { case never, withoutUser, withoutID }

    package private(set) var name: ScreenName
    let search: Search
    /// The account that was found in lists, kept while its user is looked up.
    private var fromLists: AccountLocation?
    private var own: AccountMatches = AccountMatches()
    private var others: [AccountMatches] = []
    private var listed: [Mention] = []
    private var outstanding: Int = 0
    private var isDrained: Bool = false

    package init(name: ScreenName, search: Search = .never) {
        self.name = name
        self.search = search
    }

    var delivery: DeliveryOutcome { .notApplied }

    func begin(in node: inout NodeContext) {
        node.ask(.account(.named(name)), of: node.shard(of: name), then(.named))
    }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        switch step {
        case .drained: return begin(in: &node)
        case .named:
            own = try Self.matches(in: reply)
            // Pointers for ids are delivered lazily, so first wait for those in flight.
            if name.isID, !isDrained {
                isDrained = true
                return node.drain(toward: node.shard(of: name), then(.drained))
            }
            outstanding = own.pointers.count
            for user in own.pointers {
                node.ask(.account(.pointedAt(uid: user.uid, for: name)), of: user.shard, then(.followed))
            }
        case .followed:
            outstanding -= 1
            // A user under the name itself can be shown while other shards are down.
            if reply.loss == nil || own.keys.isEmpty || search == .withoutID {
                others.append(try Self.matches(in: reply))
            }
            others.removeAll(where: \.keys.isEmpty)
        case .searched:
            outstanding -= 1
            // If a shard is down, skip its lists, unless the caller needs the name's id.
            guard reply.loss == nil || search == .withoutID else { break }
            if let mention = try Self.matches(in: reply).mention { listed.append(mention) }
        }
        guard outstanding == 0 else { return }
        var found: AccountLocation = location
        if var asListed = fromLists {
            if found.account != nil {
                asListed.keys = found.keys + asListed.keys
                asListed.listOwner = found.listOwner
            }
            return finish(asListed, in: &node)
        }
        let isWanted: Bool = search == .withoutID || search == .withoutUser && own.keys.isEmpty
        if found.account == nil, isWanted, own.mayBeListed, !name.isID, step != .searched {
            outstanding = node.shards.count
            for shard in node.shards { node.ask(.account(.listed(name)), of: shard, then(.searched)) }
            return
        }
        guard found.account == nil, let last = listed.max(by: { $0.rank < $1.rank }), let id = last.account else {
            return finish(found, in: &node)
        }
        found.account = id
        found.lastSeen = last
        guard own.keys.isEmpty else { return finish(found, in: &node) }
        fromLists = found
        name = ScreenName(id: id)
        others = []
        begin(in: &node)
    }

    private static func matches(in reply: Reply) throws(Refusal) -> AccountMatches {
        guard case .answer(.account(let matches)) = reply else { throw reply.failure }
        return matches
    }

    private var location: AccountLocation {
        let identified: [AccountMatches] = ([own] + others).filter { $0.mention?.account != nil }
        let bearers: [AccountMatches] = identified.filter { name.isID || $0.mention?.name == name }
        let candidates: [AccountMatches] = !bearers.isEmpty ? bearers : own.mention?.account != nil ? [own] : identified
        var found: AccountLocation = AccountLocation(name)
        found.lastSeen = own.mention
        guard let best = candidates.max(by: { $0.rank < $1.rank }), let mention = best.mention else { return found }
        // Aliases may not have heard of each other yet.
        let same: [AccountMatches] = identified.filter { $0.mention?.account == mention.account }
        let unidentified: [ScreenName] = own.mention?.account == nil ? own.keys : []
        let isUnchecked: Bool = own.mention?.at.milliseconds == 0
        var seen: Set<ScreenName> = []
        found.keys = ((isUnchecked ? unidentified : []) + same.flatMap(\.keys) + unidentified).filter {
            seen.insert($0).inserted
        }
        found.listOwner = same.flatMap(\.listOwners).first ?? found.key
        found.name = name.isID ? mention.name ?? name : name
        found.account = mention.account
        found.lastSeen = mention
        return found
    }
}

extension Mention {
    /// Orders mentions by time. The id breaks ties, so that every node chooses the same one.
    fileprivate var rank: (Timestamp, String) { (at, account?.text ?? "") }
}

extension AccountMatches {
    fileprivate var rank: (Timestamp, String) { (mention ?? Mention(name: nil, account: nil)).rank }
}
