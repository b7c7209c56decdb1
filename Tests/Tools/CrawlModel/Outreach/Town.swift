import SeededRandom

/// The truth for one season of the ``Outreach``: a few people on Bluesky, their ties with two senders, and their groups.
///
/// A person is a position in ``people``. Names have the form `townNUMBER-PERSON.test`.
package struct Town: Sendable {
    struct Person {
        enum Setting: CaseIterable { case all, following, nobody }
        enum State { case shown, gone, optedOut }

        var state = State.shown
        var setting = Setting.following
        /// The senders that it follows, that follow it, and that have a block with it.
        var follows: Set<Int> = []
        var followedBy: Set<Int> = []
        var blocks: Set<Int> = []
        var lists: Set<Int> = []
    }

    enum Group: Hashable {
        /// Those of ``Town/host``.
        case followers
        case list(Int)
    }

    /// The people who stand in rows. Chance does not change the first three, so that each season has each kind of change.
    static let residents: Range<Int> = 0..<14
    /// Each month, one follows or unfollows the host, and one joins or leaves the first list.
    private static let fickle: Int = 0, restless: Int = 1
    /// The operator deletes this person, who is in every group.
    static let mortal: Int = 2
    /// They are in no group at first. Each month, one of them joins a list.
    private static let newcomers: Range<Int> = 10..<14
    /// The two senders, and the owner of the lists.
    static let host: Int = 14, guest: Int = 15, curator: Int = 16
    static let lists: Range<Int> = 0..<3

    let number: Int
    private(set) var people: [Person] = Array(repeating: Person(), count: curator + 1)
    /// The lists that cannot be read whole this month.
    var troubles: [Group: OutreachCall.Group.Ending] = [:]

    init(number: Int, random: inout SplitMix64) {
        self.number = number
        for person in Self.mortal + 1..<Self.newcomers.lowerBound {
            people[person].setting = Person.Setting.allCases[person % Person.Setting.allCases.count]
            people[person].follows = Set([Self.host, Self.guest].filter { _ in random.happens(60) })
            people[person].lists = Set(Self.lists.filter { _ in random.happens(60) })
        }
        for person in 0...Self.mortal {
            people[person].follows = [Self.host]
            people[person].lists = person == Self.restless ? [0] : Set(Self.lists)
        }
    }

    // MARK: Names

    /// Whether the name belongs to the outreach.
    package static func contains(_ name: String) -> Bool { number(in: name) != nil }

    /// The town that a name, an id or an address belongs to.
    static func number(in text: String) -> Int? {
        text.firstRange(of: "town").flatMap { Int(text[$0.upperBound...].prefix(while: \.isNumber)) }
    }

    func profile(_ person: Int) -> OutreachCall.Profile {
        OutreachCall.Profile(name: "town\(number)-\(person).test", id: "did:plc:town\(number)person\(person)")
    }

    /// Takes a name, an id or `id:ID`.
    func person(_ actor: String) -> Int? {
        people.indices.first { profile($0).name == actor || actor.hasSuffix(profile($0).id) }
    }

    func address(of group: Group, by owner: KeyPath<OutreachCall.Profile, String>) -> String {
        switch group {
        case .followers: "https://bsky.app/profile/\(profile(Self.host)[keyPath: owner])/followers"
        case .list(let key): "https://bsky.app/profile/\(profile(Self.curator)[keyPath: owner])/lists/list\(key)"
        }
    }

    func title(of group: Group) -> String {
        switch group {
        case .followers: "followers of \(profile(Self.host).name)"
        case .list(let key): "List \(key)"
        }
    }

    // MARK: What a volunteer sees

    func isShown(_ person: Int) -> Bool { people[person].state == .shown }

    /// Also those that are gone or have opted out. A block hides a follow.
    func members(of group: Group) -> [Int] {
        Self.residents.filter { person in
            switch group {
            case .followers: people[person].follows.subtracting(people[person].blocks).contains(Self.host)
            case .list(let key): people[person].lists.contains(key)
            }
        }
    }

    func ending(of group: Group) -> OutreachCall.Group.Ending { troubles[group] ?? .whole }

    /// The members that a reading gets.
    func listed(in group: Group) -> [Int] {
        let shown = members(of: group).filter(isShown)
        return switch ending(of: group) {
        case .whole: shown
        case .cutShort: shown.enumerated().filter { $0.offset.isMultiple(of: 2) }.map(\.element)
        case .refused: []
        }
    }

    func lookUp(_ person: Int, as user: String) -> OutreachCall.LookUp {
        let (verdict, flags): (String, [String]) =
            switch (people[person].state, people[person].setting) {
            case (.gone, _): ("nonexistent", [])
            case (.optedOut, _): ("protected", ["optedOut"])
            case (.shown, .all): ("dm", [])
            case (.shown, .following): ("non_dm", ["followingOnly"])
            case (.shown, .nobody): ("non_dm", [])
            }
        return OutreachCall.LookUp(
            user: user, verdict: verdict, flags: flags, profile: people[person].state == .gone ? nil : profile(person))
    }

    func ties(of person: Int, with senders: [Int]) -> OutreachCall.Ties {
        func positions(_ set: Set<Int>) -> [Int] { senders.indices.filter { set.contains(senders[$0]) } }
        return OutreachCall.Ties(
            account: profile(person).id, follows: positions(people[person].follows),
            followedBy: positions(people[person].followedBy), blocked: positions(people[person].blocks))
    }

    // MARK: Changes

    mutating func set(_ person: Int, _ state: Person.State) { people[person].state = state }

    /// Lets a month pass. Nobody changes more than one thing, so the order of the month's look-ups does not matter.
    ///
    /// - Parameter steady: those whose verdict must stay.
    mutating func change(in month: Int, keepingVerdictsOf steady: Set<Int>, random: inout SplitMix64) {
        people[Self.fickle].follows.formSymmetricDifference([Self.host])
        people[Self.restless].lists.formSymmetricDifference([0])
        let newcomer = Self.newcomers.lowerBound + month - 1
        for person in Self.mortal + 1..<min(newcomer, Self.residents.upperBound) where random.happens(65) {
            change(person, keepingVerdict: steady.contains(person), random: &random)
        }
        if Self.newcomers.contains(newcomer) { people[newcomer].lists = [month % Self.lists.count] }
    }

    private mutating func change(_ person: Int, keepingVerdict: Bool, random: inout SplitMix64) {
        let sender = random.happens(60) ? Self.host : Self.guest
        let list = Int.random(in: Self.lists, using: &random)
        guard isShown(person) else {
            if keepingVerdict || random.happens(30) { people[person].lists.remove(list) } else { set(person, .shown) }
            return
        }
        switch Int.random(in: 0..<(keepingVerdict ? 6 : 10), using: &random) {
        case 0, 1: people[person].follows.formSymmetricDifference([sender])
        case 2: people[person].followedBy.formSymmetricDifference([sender])
        case 3: people[person].blocks.formSymmetricDifference([sender])
        case 4, 5: people[person].lists.formSymmetricDifference([list])
        case 6, 7: people[person].setting = Person.Setting.allCases.randomElement(using: &random) ?? .all
        case 8: set(person, .gone)
        default: set(person, .optedOut)
        }
    }
}
