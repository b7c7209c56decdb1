import ShardMessages
import Values

/// Values that are sent between nodes about accounts. The tests of accounts send the other events through their encoding.
enum AccountSample {
    static let id = AccountID("did:web:Example.com")
    static let deletion = AccountDeletion(account: Sample.nameState, names: [Sample.nameState], isBlocked: true)
    static let mention = Mention(name: Sample.longName, account: id, at: Sample.moment)

    static let queries: [AccountQuery] = [
        .named(name("id:5~3")), .pointedAt(uid: .max, for: name("a")), .listed(name("a")),
        .seed(name("a"), .followings),
    ]

    static var matches: [AccountMatches] {
        var full = AccountMatches()
        (full.mention, full.keys, full.listOwners, full.mayBeListed) = (mention, [name("a")], [name("id:7")], true)
        return [AccountMatches(), full]
    }
}
