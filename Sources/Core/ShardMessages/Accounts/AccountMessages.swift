import Coding
import HashRing
import Values

/// One observation of an account, in a check or a list: its name, its id or both.
package struct Mention: Hashable, Sendable, PackedRecord {
    package var name: ScreenName?
    package var account: AccountID?
    /// When it was last seen under that name; 0 if no check has seen it.
    package var at: Timestamp

    package init(name: ScreenName?, account: AccountID?, at: Timestamp = Timestamp(milliseconds: 0)) {
        self.name = name
        self.account = account
        self.at = at
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(name: coder.next(\.name), account: coder.next(\.account), at: coder.next(\.at))
    }
}

/// Where a user is stored.
package struct UserAddress: Hashable, Comparable, Sendable, PackedRecord {
    package var shard: ShardID
    package var uid: Int64

    package init(shard: ShardID, uid: Int64) {
        self.shard = shard
        self.uid = uid
    }

    package static func < (lhs: Self, rhs: Self) -> Bool { (lhs.shard, lhs.uid) < (rhs.shard, rhs.uid) }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(shard: coder.next(\.shard), uid: coder.next(\.uid))
    }
}

/// The deletion of an account: its id and its names, as keyed hashes. Every shard keeps a copy.
package struct AccountDeletion: Hashable, Sendable, PackedRecord {
    package var account: NameState
    package var names: [NameState]
    package var isBlocked: Bool

    package init(account: NameState, names: [NameState], isBlocked: Bool) {
        self.account = account
        self.names = names
        self.isBlocked = isBlocked
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(account: coder.next(\.account), names: coder.next(\.names), isBlocked: coder.next(\.isBlocked))
    }
}

/// What a user tells its *aliases*: the other users that have its id.
package struct AliasState: Hashable, Sendable, PackedRecord {
    package var key: ScreenName
    package var mention: Mention
    /// In the order of ``Question``.
    package var answers: [QuestionAnswer]
    package var datasets: [DatasetID]

    package init(key: ScreenName, mention: Mention, answers: [QuestionAnswer], datasets: [DatasetID]) {
        self.key = key
        self.mention = mention
        self.answers = answers
        self.datasets = datasets
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            key: coder.next(\.key), mention: coder.next(\.mention), answers: coder.next(\.answers),
            datasets: coder.next(\.datasets))
    }
}

/// Events by which shards tell each other which users have which names and ids. See Accounts on the Architecture page.
package enum AccountEvent: Hashable, Sendable, Coded {
    /// Tells the shard of a name or of `id:ID` which users of the sending shard have that name or id.
    case pointers([Pointer])
    /// The reply to a pointer, if other users have the same id: it names those aliases.
    case aliasLinks([AliasLink])
    case aliasStates([AliasMessage])
    /// An account was deleted. `users` are the receiver's users that have had its id, and may have to be erased.
    case deleted(AccountDeletion, users: [Int64])

    package struct Pointer: Hashable, Sendable, PackedRecord {
        package enum Kind: UInt8, Sendable, CodedByProxy { case id = 1, name = 2, withdrawnID = 3 }

        package var kind: Kind
        package var key: NameKey
        package var uid: Int64

        package init(kind: Kind, key: NameKey, uid: Int64) {
            self.kind = kind
            self.key = key
            self.uid = uid
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(kind: coder.next(\.kind), key: coder.next(\.key), uid: coder.next(\.uid))
        }
    }

    package struct AliasLink: Hashable, Sendable, PackedRecord {
        package var uid: Int64
        package var alias: UserAddress

        package init(uid: Int64, alias: UserAddress) {
            self.uid = uid
            self.alias = alias
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(uid: coder.next(\.uid), alias: coder.next(\.alias))
        }
    }

    package struct AliasMessage: Hashable, Sendable, PackedRecord {
        package var from: Int64
        package var to: Int64
        /// `nil` if the sending user was deleted, or no longer has the id.
        package var state: AliasState?

        package init(from: Int64, to: Int64, state: AliasState? = nil) {
            self.from = from
            self.to = to
            self.state = state
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(from: coder.next(\.from), to: coder.next(\.to), state: coder.next(\.state))
        }
    }

    /// The approximate number of rows that the event touches. An alias state counts as five rows, because it is large.
    package var rows: Int {
        switch self {
        case .pointers(let pointers): pointers.count
        case .aliasLinks(let aliasLinks): aliasLinks.count
        case .aliasStates(let messages): messages.count * 5
        case .deleted(let deletion, let users): 1 + deletion.names.count + users.count
        }
    }

    /// Whether the event contains account names as text, or makes the receiver erase names.
    package var concernsOtherUsers: Bool {
        switch self {
        case .pointers, .aliasLinks: false
        case .aliasStates, .deleted: true
        }
    }

    private enum Tag: UInt8, CaseTag { case pointers = 1, aliasLinks = 2, aliasStates = 3, deleted = 4 }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .pointers(let pointers): writer.put(Tag.pointers, pointers)
        case .aliasLinks(let aliasLinks): writer.put(Tag.aliasLinks, aliasLinks)
        case .aliasStates(let messages): writer.put(Tag.aliasStates, messages)
        case .deleted(let deletion, let users): writer.put(Tag.deleted, deletion, users)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .pointers: self = try .pointers(reader.take())
        case .aliasLinks: self = try .aliasLinks(reader.take())
        case .aliasStates: self = try .aliasStates(reader.take())
        case .deleted: self = try .deleted(reader.take(), users: reader.take())
        }
    }
}

/// One step of resolving a name to an account.
package enum AccountQuery: Hashable, Sendable, Coded {
    /// Asks the name's shard for the user with this key, and for pointers to other users that may have the name.
    case named(ScreenName)
    /// Asks for the user that a pointer refers to, if that user really has had the name or has the id.
    case pointedAt(uid: Int64, for: ScreenName)
    /// Asks every shard which account its follower and following lists last showed under the name.
    case listed(ScreenName)
    /// Asks the key's shard whether that user is a seed of the service. If so, the answer has the key.
    case seed(ScreenName, ServiceName)

    private enum Tag: UInt8, CaseTag { case named = 1, pointedAt = 2, listed = 3, seed = 4 }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .named(let name): writer.put(Tag.named, name)
        case .pointedAt(let uid, let name): writer.put(Tag.pointedAt, uid, name)
        case .listed(let name): writer.put(Tag.listed, name)
        case .seed(let key, let service): writer.put(Tag.seed, key, service)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .named: self = try .named(reader.take())
        case .pointedAt: self = try .pointedAt(uid: reader.take(), for: reader.take())
        case .listed: self = try .listed(reader.take())
        case .seed: self = try .seed(reader.take(), reader.take())
        }
    }
}

package struct AccountMatches: Hashable, Sendable, PackedRecord {
    /// The account under the last name that it is known by.
    package var mention: Mention?
    /// The key of the user that was found, and those of its aliases.
    package var keys: [ScreenName] = []
    /// The keys of those users that have a list. One with a current list comes first.
    package var listOwners: [ScreenName] = []
    package var pointers: [UserAddress] = []
    /// Whether the cluster has lists.
    package var mayBeListed: Bool = false

    package init() {}

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var matches: Self = Self()
        matches.mention = try coder.next(\.mention)
        matches.keys = try coder.next(\.keys)
        matches.listOwners = try coder.next(\.listOwners)
        matches.pointers = try coder.next(\.pointers)
        matches.mayBeListed = try coder.next(\.mayBeListed)
        return matches
    }
}
