import AnswerRules
import CheckClient
import Foundation
import ShardMessages

import enum Values.BlueskyPlatform
import enum Values.CommonLimits

/// The ties between the members of a group on Bluesky and the senders, as far as they are known. To save memory, members
/// are kept under the hashes of their ids.
struct KnownTies: Sendable {
    /// A member's ties take four fields of this many bits, with one bit for each sender: which ties were read, whom
    /// the member follows, who follows it, and blocks. Saved work has this form.
    private static let width: Int = 16

    let senders: Int
    fileprivate var read: [UInt64: UInt64] = [:]
    /// The sender whose followers are one of the groups, that group, and the accounts that this sender follows.
    fileprivate var owner: (position: Int, group: Int, follows: Set<UInt64>)?

    /// `nil` unless the member's ties with all senders are known.
    func complete(for member: Member) -> Ties? {
        let bits: UInt64 = bits(of: member)
        func field(_ number: Int) -> Int { Int(bits >> (number * Self.width)) & (1 << Self.width - 1) }
        guard field(0).nonzeroBitCount == senders else { return nil }
        return Ties(followsSenders: field(1), followedBySenders: field(2), blocks: field(3))
    }

    fileprivate func lacks(_ sender: Int, for member: Member) -> Bool { bits(of: member) >> sender & 1 == 0 }

    fileprivate static func bits(at sender: Int, follows: Bool, isFollowed: Bool, isBlocked: Bool) -> UInt64 {
        [true, follows, isFollowed, isBlocked].enumerated().reduce(0) { $1.1 ? $0 | 1 << ($1.0 * width + sender) : $0 }
    }

    private func bits(of member: Member) -> UInt64 {
        guard let id = member.answer.user.accountID else { return 0 }
        let hash: UInt64 = GroupReading.hash(ofID: id.text)
        let bits: UInt64 = read[hash] ?? 0
        guard let owner, member.isListed(in: owner.group), bits >> owner.position & 1 == 0 else { return bits }
        // An account on a page of followers follows their owner, and no block stands between the two.
        return bits
            | Self.bits(at: owner.position, follows: true, isFollowed: owner.follows.contains(hash), isBlocked: false)
    }
}

/// Finds the ties of a group's members on Bluesky with the fewest requests, while the group's pages still arrive.
///
/// It stops at the platform's first failure. The check's node then reads what is missing, and decides when to give up.
actor MemberTies {
    /// The share of the profile's count that the pages of a sender's follows must give. Otherwise too many accounts
    /// would wrongly get `no` in `youFollow`.
    private static let wholeFollowsPercent: Int = 97
    /// Enough to keep the platform's pace at a round trip of a second, and few enough that a page does not queue for long.
    private static let requestsInFlight: Int = 10

    private let senders: [Sender]
    private let groups: BlueskyGroups
    private let reader: BlueskyTies
    private let path: String
    /// Pairs of a member's hash and its ties.
    private let saved: SavedPages<Bool>
    private var known: KnownTies
    /// For each sender, the members that do not fill a request yet.
    private var waiting: [[String]]
    private var requests: ArraySlice<Task<Void, any Error>> = []
    private var follows: (owner: Int, group: Int, reading: Task<Set<UInt64>?, any Error>)?
    private var hasFailed: Bool = false

    /// - Parameter pages: the path of the group's saved pages. What is read here is saved beside them.
    init(with senders: Senders, from groups: BlueskyGroups, besidePages pages: String) throws {
        self.senders = senders.on(.bluesky)
        self.groups = groups
        reader = groups.makeTieReader()
        path = "\(Self.folder(besidePages: pages))/\(senders.fingerprint ?? 0)"
        _ = StateFolder.make(Self.folder(besidePages: pages))
        saved = try SavedPages(at: path)
        known = KnownTies(senders: self.senders.count)
        waiting = self.senders.map { _ in [] }
        let numbers: [UInt64] = try saved.numbers()
        for place in stride(from: 1, to: numbers.count, by: 2) {
            known.read[numbers[place - 1], default: 0] |= numbers[place]
        }
    }

    private static func folder(besidePages pages: String) -> String { pages + ".ties" }

    /// Makes the next run read all ties again. Saved pages that it reuses then no longer tell who follows a sender.
    static func forget(besidePages pages: String) {
        try? FileManager.default.removeItem(atPath: folder(besidePages: pages))
    }

    /// If the group is a sender's followers, begins to read that sender's follows, where that takes fewer requests than ties.
    ///
    /// - Parameter isFirstPage: whether no page is saved. Saved pages count only if their run was interrupted.
    /// - Returns: whether it is a sender's followers. Call it for no further group then.
    func begin(_ group: FoundGroup, at position: Int, isFirstPage: Bool) -> Bool {
        guard case .followers(let id) = group.source, let owner = senders.firstIndex(where: { $0.actor == id }) else {
            return false
        }
        let mark: String = path + ".begun"
        if isFirstPage { _ = FileManager.default.createFile(atPath: mark, contents: nil) }
        // About a quarter of the counted followers are gone or have opted out, and need no ties.
        let tieRequests: Int = (group.size ?? 0) * 3 / 4 / CommonLimits.tiesPerRequest
        guard let count = group.ownerFollows, count / group.pageSize < tieRequests,
            FileManager.default.fileExists(atPath: mark)
        else { return true }
        let list = FoundGroup(source: .followings(id: id), title: "", size: count, lookups: 0, pageSize: group.pageSize)
        let reading = Task { [groups, path] in try await Self.read(list, from: groups, into: path + ".follows") }
        follows = (owner, position, reading)
        return true
    }

    /// Starts the requests that these members fill. It waits only while too many are under way.
    func add(_ members: [Member]) async throws {
        for member in members where !hasFailed {
            guard let id = member.answer.user.accountID?.text else { continue }
            for sender in senders.indices where sender != follows?.owner && known.lacks(sender, for: member) {
                waiting[sender].append(id)
                if waiting[sender].count == CommonLimits.tiesPerRequest { try await sendWaiting(for: sender) }
            }
        }
    }

    /// Reads what the members of the complete roster still lack, such as those of an interrupted run.
    ///
    /// - Parameter progress: is told how many members have been passed.
    func finish(_ roster: GroupRoster, progress: @Sendable (Int) -> Void) async throws -> KnownTies {
        try await drain()
        if let (owner, group, reading) = follows { known.owner = try await reading.value.map { (owner, group, $0) } }
        follows = nil
        var place: Int = 0
        var passed: Int = 0
        while let page = try await roster.newcomers(after: place) {
            try await add(page.members)
            place = page.end
            passed += page.members.count
            progress(passed)
        }
        try await drain()
        return known
    }

    func cancel() {
        follows?.reading.cancel()
        for request in requests { request.cancel() }
    }

    private func drain() async throws {
        for sender in senders.indices where !waiting[sender].isEmpty { try await sendWaiting(for: sender) }
        while let request = requests.popFirst() { try await request.value }
    }

    private func sendWaiting(for sender: Int) async throws {
        var lease = PrivateLease()
        lease.senders = [senders[sender].actor]
        lease.accounts = exchange(&waiting[sender], with: [])
        if requests.count >= Self.requestsInFlight { try await requests.popFirst()?.value }
        guard !hasFailed else { return }
        requests.append(Task { [lease] in try await read(lease, for: sender) })
    }

    private func read(_ lease: PrivateLease, for sender: Int) async throws {
        let (results, failure): (PrivateResults, PlatformFailure?) = await reader.read(lease)
        if failure != nil || results.failed?.isEmpty == false { hasFailed = true }
        var numbers: [UInt64] = []
        for found in results.ties ?? [] {
            let hash: UInt64 = GroupReading.hash(ofID: found.accountID)
            let bits: UInt64 = KnownTies.bits(
                at: sender, follows: !found.follows.isEmpty, isFollowed: !found.followedBy.isEmpty,
                isBlocked: !found.blocked.isEmpty)
            known.read[hash, default: 0] |= bits
            numbers += [hash, bits]
        }
        try saved.add([], numbers, reaching: true)
    }

    /// The hashes of the accounts on a list of follows; `nil` if the platform does not give nearly all of them.
    private static func read(_ list: FoundGroup, from groups: BlueskyGroups, into path: String) async throws
        -> Set<UInt64>?
    {
        let pages = try SavedPages<GroupProgress>(at: path)
        if pages.progress?.group.source != list.source { try pages.discard() }
        var progress: GroupProgress = pages.progress ?? GroupProgress(list)
        var reading = GroupReading(from: groups, terms: BlueskyPlatform.terms, limit: nil, isPatient: false) { _ in }
        reading.seen = Set(try pages.numbers())
        while let (_, hashes) = try? await reading.next(&progress, withVerdicts: false) {
            try pages.add([], hashes, reaching: progress)
        }
        let isWhole: Bool = reading.seen.count * 100 >= (list.size ?? 0) * wholeFollowsPercent
        return progress.ending == .lastPage && isWhole ? reading.seen : nil
    }
}
