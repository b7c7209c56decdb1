import ShardMessages
import Values

/// Answers the queries that resolve a name to an account.
struct AccountReader: UsesUsers, UsesGraph, UsesIdentities {
    /// How many of a name's newest occurrences in lists are searched for its id.
    private static let searchedPlaces: Int = 250

    let stores: Stores

    private var lists: ListSource { ListSource(stores: stores) }
    private var nameObservations: NameObservationReader { NameObservationReader(stores: stores) }
    private var currentName: CurrentName { CurrentName(stores: stores) }

    func answer(_ query: AccountQuery) throws -> AccountMatches {
        var matches: AccountMatches = AccountMatches()
        matches.mayBeListed = graph.isInUse
        switch query {
        case .named(let name):
            if let user = try users.find(name) { try describe(user, in: &matches) }
            matches.pointers = try identities.pointers(from: graph.key(name))
        case .pointedAt(let uid, let name):
            guard let user = try users.find(uid: uid), user.name != nil,
                try name.id.map({ $0 == user.account }) ?? currentName.allNames(of: user).contains(name)
            else { break }
            try describe(user, in: &matches)
        case .listed(let name): matches.mention = try lastListedAccount(of: name)
        case .seed(let key, let service):
            if let user = try users.find(key), try CrawlSteering(stores: stores).isSeed(user, in: service) {
                matches.keys = [key]
            }
        }
        return matches
    }

    private func describe(_ user: UserRow, in matches: inout AccountMatches) throws {
        let aliases: [AliasState] = try identities.aliases(of: user).map(\.state)
        let own: [ScreenName] = [user.name].compactMap(\.self)
        let checked: Timestamp = try nameObservations.lastCheck(of: user)?.at ?? Timestamp(milliseconds: 0)
        matches.mention = try currentName.mention(of: user, orSeenAt: checked)
        matches.keys = own + aliases.map(\.key)
        let owners: [ListOwner] = try graph.isInUse ? graph.lists.owners(of: user.uid) : []
        let hasLists: Bool = try owners.contains { try ListHistory($0, in: lists)?.isReplaced == false }
        func newestList(_ alias: AliasState) -> Int64 {
            alias.answers.filter { $0.length != nil }.compactMap(\.checkedAt?.milliseconds).max() ?? 0
        }
        let others: [AliasState] = aliases.filter { newestList($0) > 0 }.sorted { newestList($0) > newestList($1) }
        matches.listOwners = (hasLists ? own : []) + others.map(\.key)
    }

    /// The account that a valid list last showed under the name, if the entry has an id.
    private func lastListedAccount(of name: ScreenName) throws -> Mention? {
        let key: NameKey = graph.key(name)
        var best: Mention?
        var end: KeyPlace = .last
        for _ in 0..<Self.searchedPlaces {
            guard let place = try graph.relations.place(of: key, from: end, backward: true), place.segment > 0 else {
                break
            }
            end = place.previous
            let forms: [ListEntry.Form] = try graph.relations.entries(at: place, for: name).flatMap(\.forms)
                .filter { try $0.name == name && $0.account != nil && !graph.hides(name, $0.account) }
            guard !forms.isEmpty, let owner = try graph.lists.owner(place.owner),
                let history = try ListHistory(owner, in: lists)
            else { continue }
            for form in forms {
                guard let at = try form.lists.numbers.last(where: history.counts).flatMap(history.start),
                    best.map({ $0.at < at }) ?? true
                else { continue }
                best = Mention(name: name, account: form.account, at: at)
            }
        }
        return best
    }
}
