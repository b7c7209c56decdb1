import Foundation
import Synchronization

import enum Values.BlueskyPlatform
import enum Values.CommonLimits

/// Reads the follows and blocks between senders and other accounts from Bluesky's public API.
package actor BlueskyTies {
    /// An entry of the answer to `getRelationships`. Each field is a record's URI, named from the sender's point of
    /// view.
    private struct Relationship: Decodable {
        /// `nil` in the entry for an actor that was not found.
        let did: String?
        let following: String?
        let followedBy: String?
        let blocking: String?
        let blockedBy: String?
        let blockingByList: String?
        let blockedByList: String?
    }

    /// The relationship between one sender and one account.
    private struct Tie {
        let sender: Int
        let account: String
        /// `nil` if the platform fails for this account.
        let relationship: (isFollowed: Bool, follows: Bool, isBlocked: Bool)?
    }

    /// After this time, a batch that fails is not split any further, so that its lease does not expire.
    private static let splittingTime: Duration = .seconds(25)
    /// An id that no account has. Bluesky asks its database about it, which it does not do about the sender itself.
    private static let probeAccount: String = "did:plc:aaaaaaaaaaaaaaaaaaaaaaaa"
    /// More than the datasets whose leases alternate.
    private static let rememberedTimes: Int = 64

    private let checker: BlueskyChecker
    private let clock: PersistentChecker.Stopwatch
    /// Caches whether each list is an active block list. Concurrent callers share one look-up.
    private var lists: [String: Task<Bool, any Error>] = [:]
    /// The times for which the cache was emptied. A new one can be an earlier date, if the cluster's clock was ahead.
    private var listsFreshSince: [Date] = []

    package init(_ checker: BlueskyChecker, clock: PersistentChecker.Stopwatch = PersistentChecker.Stopwatch()) {
        self.checker = checker
        self.clock = clock
    }

    /// Reads the ties of a lease. If the platform goes down, returns the results so far together with the failure.
    package func read(_ lease: PrivateLease) async -> (results: PrivateResults, failure: PlatformFailure?) {
        if let since = lease.freshSince, !listsFreshSince.contains(since) {
            lists = [:]
            listsFreshSince = listsFreshSince.suffix(Self.rememberedTimes - 1) + [since]
        }
        let end: Duration = clock.now() + Self.splittingTime
        var found: [String: [Tie]] = [:]
        var failure: PlatformFailure?
        await withTaskGroup(of: Result<[Tie], PlatformFailure>.self) { group in
            for start in stride(from: 0, to: lease.accounts.count, by: CommonLimits.tiesPerRequest) {
                let batch = Array(lease.accounts[start...].prefix(CommonLimits.tiesPerRequest))
                for (position, sender) in lease.senders.enumerated() {
                    group.addTask { await self.ties(of: batch, with: sender, at: position, splittingUntil: end) }
                }
            }
            for await result in group {
                switch result {
                case .success(let ties): for tie in ties { found[tie.account, default: []].append(tie) }
                case .failure(let error): if failure?.isWait != true { failure = error }
                }
            }
        }
        var settings: [String: CheckResult] = [:]
        do { settings = try await checker.results(about: lease.unknownSettings) } catch {
            failure = failure ?? PlatformFailure(error)
            for account in lease.unknownSettings { found[account] = nil }
        }
        var results = PrivateResults()
        let whole: [[Tie]] = lease.accounts.compactMap { found[$0] }.filter { $0.count == lease.senders.count }
        results.failed = whole.filter { $0.contains { $0.relationship == nil } }.map { $0[0].account }
        results.ties = whole.filter { $0.allSatisfy { $0.relationship != nil } }.map { ties in
            var result = PrivateResults.Ties()
            result.accountID = ties[0].account
            result.follows = ties.filter { $0.relationship?.follows == true }.map(\.sender).sorted()
            result.followedBy = ties.filter { $0.relationship?.isFollowed == true }.map(\.sender).sorted()
            result.blocked = ties.filter { $0.relationship?.isBlocked == true }.map(\.sender).sorted()
            result.acceptsFollowed = settings[result.accountID]?.flags.contains("followingOnly")
            return result
        }
        return (results, failure)
    }

    private func ties(of batch: [String], with sender: String, at position: Int, splittingUntil end: Duration) async
        -> Result<[Tie], PlatformFailure>
    {
        do {
            var entries: [String: Relationship]
            do { entries = try await relationships(of: sender, with: batch) } catch .temporary {
                // If this request fails too, the platform is at fault, and not an account of the batch.
                _ = try await relationships(of: sender, with: [Self.probeAccount])
                entries = try await splitting(batch, of: sender, until: end)
            }
            var ties: [Tie] = []
            for account in batch {
                guard let entry = entries[account], let isBlocked = try await hasBlock(entry) else {
                    ties.append(Tie(sender: position, account: account, relationship: nil))
                    continue
                }
                let relationship = (entry.following != nil, entry.followedBy != nil, isBlocked)
                ties.append(Tie(sender: position, account: account, relationship: relationship))
            }
            return .success(ties)
        } catch {
            return .failure(PlatformFailure(error))
        }
    }

    /// Retries a failed batch in halves, so that one bad account does not fail the others.
    private func splitting(_ batch: [String], of sender: String, until end: Duration) async throws(PlatformFailure)
        -> [String: Relationship]
    {
        var entries: [String: Relationship] = [:]
        guard batch.count > 1 else { return entries }
        for half in [Array(batch.prefix(batch.count / 2)), Array(batch.dropFirst(batch.count / 2))]
        where clock.now() < end {
            var part: [String: Relationship]
            do { part = try await relationships(of: sender, with: half) } catch {
                guard case .temporary = error else { throw error }
                part = try await splitting(half, of: sender, until: end)
            }
            entries.merge(part) { first, _ in first }
        }
        return entries
    }

    private func relationships(of sender: String, with others: [String]) async throws(PlatformFailure)
        -> [String: Relationship]
    {
        struct Answer: Decodable { let relationships: [Relationship] }
        let response: PlatformResponse = try await checker.get(
            "graph.getRelationships", [("actor", sender)] + others.map { ("others", $0) })
        guard response.status == 200, let answer = response.decoded(as: Answer.self) else {
            throw BlueskyChecker.unreadable
        }
        let entries: [(String, Relationship)] = answer.relationships.compactMap { entry in entry.did.map { ($0, entry) }
        }
        // For an unknown sender, the platform answers with status 200 and no relationships.
        guard !entries.isEmpty else { throw .temporary("Bluesky returns no follows or blocks for the sender") }
        return Dictionary(entries) { first, _ in first }
    }

    /// Whether either account blocks the other; `nil` if that depends on a list that cannot be read.
    private func hasBlock(_ entry: Relationship) async throws -> Bool? {
        guard entry.blocking == nil, entry.blockedBy == nil else { return true }
        var isKnown: Bool = true
        for case let list? in [entry.blockingByList, entry.blockedByList] {
            do { if try await blocks(list) { return true } } catch PlatformFailure.temporary { isKnown = false }
        }
        return isKnown ? false : nil
    }

    /// Whether a list still blocks its members. Relationships also name lists that were deleted, are no longer block
    /// lists, or whose owner is gone.
    private func blocks(_ list: String) async throws -> Bool {
        struct List: Decodable { let purpose: String }
        struct Answer: Decodable { let list: List }
        let lookUp: Task<Bool, any Error> =
            lists[list]
            ?? Task { [checker] in
                let response: PlatformResponse = try await checker.get(
                    "graph.getList", [("list", list), ("limit", "1")])
                if let answer = response.decoded(as: Answer.self) {
                    return answer.list.purpose == "app.bsky.graph.defs#modlist"
                }
                guard
                    response.decoded(as: BlueskyRefusal.self)?.message?.lowercased().contains("list not found") == true
                else { throw BlueskyChecker.unreadable }
                return false
            }
        lists[list] = lookUp
        do { return try await lookUp.value } catch {
            if lists[list] == lookUp { lists[list] = nil }
            throw error
        }
    }
}

extension Checker {
    /// Looks up handles and DIDs on Bluesky. An account that the platform tells nothing about has no result.
    func results(about actors: [String]) async throws -> [String: CheckResult] {
        let found = Mutex<[String: CheckResult]>([:])
        let size: Int = BlueskyPlatform.terms.usersPerRequest
        for start in stride(from: 0, to: actors.count, by: size) {
            let users: [UserReference] = actors[start...].prefix(size).map {
                UserReference(screenName: $0, accountID: $0.hasPrefix("did:") ? $0 : nil)
            }
            try await check(users) { line in
                if case .result(let result) = line { found.withLock { $0[result.screenName] = result } }
            }
        }
        return found.withLock { $0 }
    }

    /// Looks up senders on Bluesky, which are given as handles or DIDs.
    package func senders(_ actors: [String]) async throws -> [PrivateResults.Sender] {
        let results: [String: CheckResult] = try await results(about: actors)
        return try actors.map { actor in
            guard let result = results[actor] else {
                throw PlatformFailure.temporary("Bluesky keeps failing for a sender")
            }
            let state: PrivateResults.Sender.State =
                switch result.verdict {
                case .nonexistent: .missing
                case .suspended: .suspended
                case .protected: .optedOut
                case .dm, .nonDM, .unknown, .listed, .skipped: .active
                }
            var sender = PrivateResults.Sender()
            sender.state = state.rawValue
            if state == .active {
                sender.accountID = result.accountID
                sender.currentName = result.currentName
            }
            return sender
        }
    }
}

extension PlatformFailure {
    init(_ error: any Error) { self = error as? PlatformFailure ?? .temporary(error.inWords) }
}
