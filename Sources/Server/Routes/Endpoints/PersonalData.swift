import API
import Coding
import Coordinator
import Datasets
import HTTPServer
import HashRing
import ShardMessages
import Values

/// Everything that deleting a name would erase.
extension Endpoints {
    var personalData: [Route] {
        [
            Route(ShowPersonalData.self) { try await person(named: $0.screenName, $1).data() },
            Route(ListPersonalFollows.self) { try await person(named: $0.screenName, $1).follows() },
            Route(ListPersonalTies.self) { try await person(named: $0.screenName, $1).ties() },
        ]
    }

    /// Finds the account as a deletion does.
    func person(named name: ScreenName, _ call: Call) async throws -> Person {
        let found: AccountLocation = try await call.run(AccountCall(name: name, search: .withoutID))
        let account: AccountID? = try await account(found.account, named: name, call) ?? name.id
        let users: [PersonalDataResult] = try await call.run(
            all: found.keys.map { QueryCall.personalData(.user($0), of: .user($0)) })
        return Person(found, account: account, users: users, call: call, access: access(call))
    }
}

/// An account that was found under a name. The cluster may hold nothing on it.
struct Person {
    /// Where a listing of follows goes on. It reads the own lists of each user, and then searches each shard.
    private struct Cursor: PackedRecord {
        var stage: Int = 0
        var after: [UInt8]?

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(stage: coder.next(\.stage), after: coder.next(\.after))
        }
    }

    /// With many shards, a page ends after this many queries, even if it is short.
    private static let queriesPerPage: Int = 64

    private let call: Call
    private let access: DatasetAccess
    private let labels: AccountLabels
    private let userKeys: [ScreenName]
    private let users: [PersonalDataResult]

    /// - Parameter users: what the shards have under each of the account's keys.
    fileprivate init(
        _ found: AccountLocation, account: AccountID?, users: [PersonalDataResult], call: Call, access: DatasetAccess
    ) {
        self.call = call
        self.access = access
        self.users = users
        userKeys = zip(found.keys, users).filter { $1.isUser }.map(\.0)
        labels = AccountLabels(
            names: Set(found.keys + users.flatMap(\.names)).filter { !$0.isID }.sorted(), account: account)
    }

    var hasKnownAnswers: Bool { users.contains { !$0.knownAnswers.isEmpty } }

    /// - Throws: a ``Refusal`` if the cluster holds nothing on the account.
    fileprivate func data() async throws -> PersonalData {
        let page = ShardMessages.Page(limit: CommonLimits.usualPageItems)
        let listings: [PersonalDataResult] = try await call.run(
            QueryCall.personalDataOfAll(.listEntriesNaming(labels, page)))
        let known: [StoredKnownAnswer] = users.flatMap(\.knownAnswers)

        var data = PersonalData()
        data.names = Set(labels.names + listings.flatMap(\.listEntries).flatMap(\.names)).sorted().map(\.folded)
        // A list that does not count identifies nobody, but its entry is stored all the same.
        data.accountID = (labels.account ?? listings.flatMap(\.listEntries).compactMap(\.listed.account).first)?.text
        data.profiles = users.compactMap { AccountProfile(stored: $0.profile) }
        data.knownAnswers = known.map(PersonalData.KnownAnswer.init)
        data.events = known.flatMap(\.reports).map(API.Event.init)
        for key in userKeys { try await addUser(key, to: &data) }
        data.events.sort { $0.at < $1.at }
        data.rows = try await access.personalRows(of: userKeys)
        if let account = labels.account { try await addCatalog(about: account, to: &data) }

        let isListed: Bool = listings.contains { !$0.listEntries.isEmpty || $0.next != nil }
        let isInCatalog: Bool = data.doNotContact || !data.contacts.isEmpty || !data.roles.isEmpty
        guard !userKeys.isEmpty || hasKnownAnswers || isListed || isInCatalog else {
            throw Refusal.notFound("no such user: nothing is stored under this name or id")
        }
        return data
    }

    private func addUser(_ key: ScreenName, to data: inout PersonalData) async throws {
        let record = API.UserRecord(try await call.run(QueryCall.user(key)))
        data.accountMismatches += record.accountMismatches ?? []
        data.tasks += record.tasks
        data.verdicts += record.verdicts
        var page = PageRequest(limit: CommonLimits.pageItems)
        repeat {
            let events: Listing<EventRecord> = try await call.run(ListingCall(.events(of: key), page))
            data.events += events.items.map(API.Event.init)
            page.cursor = events.next
        } while page.cursor != nil
    }

    private func addCatalog(about account: AccountID, to data: inout PersonalData) async throws {
        let contacts: AccountContacts = try await access.allContacts(of: account)
        data.doNotContact = contacts.doNotContact
        data.contacts = contacts.datasets
        data.roles = try await roles().map { role in
            .with { ($0.dataset, $0.role, $0.text) = (role.dataset.text, role.kind.rawValue, role.text) }
        }
    }

    private func roles() async throws -> [DatasetRole] {
        try await call.run(QueryCall.personalData(.roles(of: labels), of: .shard(DatasetID.catalog))).roles
    }

    fileprivate func ties() async throws -> API.Page<PersonalTies> {
        let start: RowPlace? = call.page.cursor.flatMap { try? RowPlace(encoded: $0) }
        guard (start == nil) == (call.page.cursor == nil) else { throw MalformedCall.invalidCursor }
        let (items, next) = try await access.personalTies(for: roles(), from: start, limit: call.page.limit)
        return API.Page(Listing(items: items, next: next?.encoded())) { $0 }
    }

    /// The requested page of the entries of the account's own lists, and then of those that stand for it in others' lists.
    fileprivate func follows() async throws -> API.Page<PersonalFollow> {
        guard var cursor = try? call.page.cursor.map({ try Cursor(encoded: $0) }) ?? Cursor(),
            cursor.after.map(RelationQuery.isCursor) ?? true
        else { throw MalformedCall.invalidCursor }
        let owners: [Owner] = try await userKeys.map(Owner.user) + access.shards().map(Owner.shard)
        var items: [PersonalFollow] = []
        for _ in 0..<Self.queriesPerPage where items.count < call.page.limit && cursor.stage < owners.count {
            let page = ShardMessages.Page(after: cursor.after, limit: call.page.limit - items.count)
            let isOwn: Bool = cursor.stage < userKeys.count
            let query: PersonalDataQuery =
                isOwn ? .listEntries(of: userKeys[cursor.stage], page) : .listEntriesNaming(labels, page)
            let part: PersonalDataResult = try await call.run(QueryCall.personalData(query, of: owners[cursor.stage]))
            items += part.listEntries.map { PersonalFollow($0, direction: isOwn ? .out : .in) }
            cursor = Cursor(stage: cursor.stage + (part.next == nil ? 1 : 0), after: part.next)
        }
        return API.Page(Listing(items: items, next: cursor.stage < owners.count ? cursor.encoded() : nil)) { $0 }
    }
}

extension PersonalData.KnownAnswer {
    fileprivate init(_ known: StoredKnownAnswer) {
        self.init()
        service = known.service.text
        accountID = known.answer.user.accountID?.text
        verdict = known.answer.verdict.name
    }
}

extension PersonalFollow {
    fileprivate init(_ entry: StoredListEntry, direction: RelationDirection) {
        self.init()
        let other: Mention = direction == .out ? entry.listed : entry.owner
        service = entry.service.text
        self.direction = direction.rawValue
        screenName = (other.name ?? other.account.map { ScreenName(id: $0) })?.folded ?? ""
        accountID = other.account?.text
        listedAs = entry.names.map(\.folded)
        periods = entry.relations.map { relation in
            .with {
                $0.validFrom = relation.validFrom.date
                $0.validTo = relation.validTo?.date
                $0.client = relation.client.description
            }
        }
    }
}
