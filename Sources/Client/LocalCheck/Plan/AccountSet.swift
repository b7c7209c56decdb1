import ShardMessages
import Tables
import Values

/// An account with all names under which a row or an answer knows it.
struct KnownAccount: Hashable, Sendable {
    let id: AccountID?
    let names: [ScreenName]

    init(_ account: NamedAccount, alsoNamed others: [ScreenName?] = []) {
        id = account.accountID
        names = ([account.screenName] + others).compactMap { $0?.withoutVariant }
    }

    init(_ name: ScreenName) { self.init(NamedAccount(screenName: name, accountID: name.id)) }

    init(_ answer: AccountAnswer) { self.init(answer.user, alsoNamed: [answer.currentName]) }

    init?(_ row: TableRow) {
        guard let user = row.user else { return nil }
        self.init(user, alsoNamed: [row.formerName, row.earlierAnswer?.currentName])
    }
}

/// Accounts that match by id where both sides have an exact one, and else by name.
struct AccountSet: Sendable {
    private var ids: Set<AccountID> = []
    /// The names of all accounts, and of those that have no id.
    private var names: Set<ScreenName> = [], namesWithoutID: Set<ScreenName> = []

    var isEmpty: Bool { names.isEmpty }

    mutating func insert(_ account: KnownAccount) {
        names.formUnion(account.names)
        if let id = account.id { ids.insert(id) } else { namesWithoutID.formUnion(account.names) }
    }

    /// Whether it has an account of one of these names, and nothing shows that the rounded id is another's.
    func contains(_ account: KnownAccount, roundedTo rounded: RoundedID) -> Bool {
        account.names.contains(where: namesWithoutID.contains)
            || contains(account) && ids.contains(where: rounded.fits)
    }

    func contains(_ account: KnownAccount) -> Bool {
        guard let id = account.id else { return account.names.contains(where: names.contains) }
        return ids.contains(id) || account.names.contains(where: namesWithoutID.contains)
    }
}
