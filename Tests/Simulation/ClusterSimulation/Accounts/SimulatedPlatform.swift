import SeededRandom
import ShardMessages
import Values

/// The truth for the workload of accounts: a platform on which people take new names, take over the old names of
/// others, lose their names for a while, follow and unfollow.
struct SimulatedPlatform {
    struct Account {
        var name: ScreenName
        var isBroken = false
        var follows: Set<Int>
    }

    static let size = 18
    /// Only these are ever deleted. Liars do not name their ids, and they take no name from others.
    static let mortal = [11, 14, 17]

    private(set) var accounts: [Account] = []
    private(set) var changes = (renames: 0, handovers: 0, breaks: 0)
    /// The names that an operator may add.
    private(set) var safeNames: [ScreenName] = []
    private var random: SplitMix64
    private var names = 0

    /// Each follows the next two, so everybody is reached from the first, even after the deletions.
    init(seed: UInt64) {
        random = SplitMix64(seed: ~seed)
        for number in 0..<Self.size {
            let follows = Set([1, 2, 3 + Int.random(in: 0..<10, using: &random)].map { (number + $0) % Self.size })
            accounts.append(Account(name: newName(for: number), follows: follows))
        }
    }

    /// The accounts with odd numbers never follow or unfollow anybody.
    static func isSteady(_ number: Int) -> Bool { !number.isMultiple(of: 2) }
    static func id(_ number: Int) -> AccountID { valid(AccountID("did:plc:account\(number)")) }
    static func has(_ name: ScreenName) -> Bool { name.isID || name.folded.hasSuffix(".test") }
    static func number(_ id: AccountID?) -> Int? { (0..<size).first { Self.id($0) == id } }

    private mutating func newName(for number: Int) -> ScreenName {
        names += 1
        let name = valid(ScreenName("name\(names).test"))
        if !Self.mortal.contains(number) { safeNames.append(name) }
        return name
    }

    mutating func change() {
        let (number, other) = (
            Int.random(in: 0..<Self.size, using: &random), Int.random(in: 0..<Self.size, using: &random)
        )
        let old = accounts[number].name
        switch Int.random(in: 0..<4, using: &random) {
        case 0:
            accounts[number].name = newName(for: number)
            changes.renames += 1
        case 1 where number != other && !Self.mortal.contains(other) && !Self.mortal.contains(number):
            (accounts[number].name, accounts[other].name) = (newName(for: number), old)
            changes.handovers += 1
        case 2 where number > 0:
            accounts[number].isBroken.toggle()
            changes.breaks += 1
        default:
            let distance = (other - number + Self.size) % Self.size
            if !Self.isSteady(number), distance > 2 { accounts[number].follows.formSymmetricDifference([other]) }
        }
    }

    /// What a volunteer reports. An older one sends no name, and leaves out the entries whose names are broken.
    func result(for user: UserReference, isOlder: Bool) -> ReportedResult {
        let byName = accounts.firstIndex { $0.name == user.screenName && !$0.isBroken }
        guard let number = user.accountID == nil ? byName : Self.number(user.accountID) else {
            return ReportedResult(screenName: user.screenName, verdict: .nonexistent, list: ListPart())
        }
        let entries = accounts[number].follows.sorted().filter { !isOlder || !accounts[$0].isBroken }.map { other in
            let id = Self.id(other)
            return UserReference(
                screenName: accounts[other].isBroken ? ScreenName(id: id) : accounts[other].name, accountID: id)
        }
        var row = ReportedResult(
            screenName: user.screenName, accountID: Self.id(number), verdict: .listed, list: ListPart(related: entries))
        if !isOlder, !accounts[number].isBroken {
            row.foundName = accounts[number].name == user.screenName ? .own : .other(accounts[number].name)
        }
        return row
    }

    /// A row with an invented name and list. If the lease has no id, it gives another account's, or an invented one.
    mutating func lie(about user: UserReference) -> ReportedResult {
        let other = Self.id(Int.random(in: 0..<10, using: &random))
        names += 1
        let junk = valid(ScreenName("junk\(names).test"))
        let id = user.accountID ?? (random.happens(50) ? other : valid(AccountID("did:plc:invented\(names)")))
        var row = ReportedResult(
            screenName: user.screenName, accountID: id, verdict: .listed,
            list: ListPart(related: [UserReference(screenName: junk, accountID: other)]))
        row.foundName = .other(junk)
        return row
    }
}
