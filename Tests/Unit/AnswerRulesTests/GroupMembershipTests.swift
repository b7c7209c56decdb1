import AnswerRules
import Testing
import Values

@Suite("Who is new, who has left, and who was added by hand")
struct GroupMembershipTests {
    struct Case {
        var before: Set<AnswerFlag> = []
        var listing = GroupMembership.Listing.missing
        var presence = GroupMembership.Presence.shown
        var ties = GroupMembership.OwnerTies.stranger
        var isTypedIn = false
        var wasStranger = false
        /// The flag afterwards, "none", or "undecided".
        let then: String
    }

    static let cases = [
        Case(then: "left"),
        Case(ties: .unavailable, then: "left"),
        Case(ties: .member, then: "none"),
        Case(ties: .notRead, then: "undecided"),
        Case(presence: .notChecked, then: "undecided"),
        Case(presence: .notShown, then: "none"),
        Case(presence: .notShown, ties: .notRead, then: "none"),
        Case(listing: .notReached, then: "none"),
        Case(listing: .notReached, presence: .notChecked, then: "none"),
        Case(before: [.left], listing: .notReached, then: "left"),
        Case(before: [.left], listing: .notReached, ties: .member, then: "none"),
        Case(before: [.left], listing: .listed, then: "none"),
        Case(before: [.new], listing: .listed, then: "none"),
        Case(before: [.new], then: "left"),
        Case(isTypedIn: true, then: "added"),
        Case(listing: .listed, isTypedIn: true, then: "none"),
        Case(ties: .member, isTypedIn: true, then: "none"),
        Case(wasStranger: true, then: "none"),
        Case(presence: .notChecked, wasStranger: true, then: "none"),
        Case(before: [.left], wasStranger: true, then: "left"),
        Case(before: [.added], then: "added"),
        Case(before: [.added], listing: .listed, then: "added"),
    ]

    @Test(arguments: cases)
    func afterAReading(row: Case) {
        let standing = GroupMembership.Standing(listing: row.listing, ownerTies: row.ties, wasStranger: row.wasStranger)
        let evidence = GroupMembership.Evidence(in: [standing], presence: row.presence, isTypedIn: row.isTypedIn)
        let after = GroupMembership(flags: row.before).after(evidence)
        #expect((after.map { $0.flag(showsProfile: true)?.rawValue ?? "none" } ?? "undecided") == row.then)
    }

    typealias Standing = GroupMembership.Standing

    @Test(
        "beside a group that lacks the account, the other group decides",
        arguments: [
            (Standing(listing: .listed, ownerTies: .unavailable), false),
            (Standing(listing: .notReached, ownerTies: .unavailable), false),
            (Standing(listing: .missing, ownerTies: .member), false),
            (Standing(listing: .missing, ownerTies: .notRead), nil),
            (Standing(listing: .missing, ownerTies: .unavailable), true),
            (Standing(listing: .missing, ownerTies: .stranger, wasStranger: true), true),
        ])
    func severalGroups(other: Standing, hasLeft: Bool?) {
        let lacking = Standing(listing: .missing, ownerTies: .stranger)
        for groups in [[lacking, other], [other, lacking]] {
            let evidence = GroupMembership.Evidence(in: groups, presence: .shown, isTypedIn: false)
            #expect(GroupMembership().after(evidence)?.hasLeft == hasLeft)
        }
    }

    @Test("a reading renews a row's groups, except one that is cut short", arguments: [true, false])
    func named(wasNamed: Bool) {
        #expect(Standing(listing: .listed, ownerTies: .stranger).isNamed(wasNamed: wasNamed))
        #expect(Standing(listing: .missing, ownerTies: .member).isNamed(wasNamed: wasNamed))
        #expect(!Standing(listing: .missing, ownerTies: .notRead).isNamed(wasNamed: wasNamed))
        #expect(Standing(listing: .notReached, ownerTies: .stranger).isNamed(wasNamed: wasNamed) == wasNamed)
    }

    @Test("an account that is gone or has opted out is not said to have left")
    func hiddenAccounts() {
        #expect(GroupMembership(hasLeft: true).flag(showsProfile: false) == nil)
        #expect(GroupMembership(isNew: true).flag(showsProfile: false) == .new)
        #expect(GroupMembership.Presence(showsProfile: true, verdict: .unknown) == .notShown)
        #expect(GroupMembership.Presence(showsProfile: true, verdict: nil) == .shown)
    }

    @Test("ties tell membership in the direction of the group, and a block hides a follow")
    func ownerTies() {
        let follower = Ties(followsSenders: 0b10, followedBySenders: 0)
        let blocked = Ties(followsSenders: 0b10, followedBySenders: 0, blocks: 0b10)
        #expect(GroupMembership.OwnerTies(follower, of: .followers(of: "me"), ownerAt: 1) == .member)
        #expect(GroupMembership.OwnerTies(follower, of: .followers(of: "me"), ownerAt: 0) == .stranger)
        #expect(GroupMembership.OwnerTies(follower, of: .followings(of: "me"), ownerAt: 1) == .stranger)
        #expect(GroupMembership.OwnerTies(blocked, of: .followers(of: "me"), ownerAt: 1) == .stranger)
        #expect(GroupMembership.OwnerTies(nil, of: .followers(of: "me"), ownerAt: 1) == .notRead)
    }
}
