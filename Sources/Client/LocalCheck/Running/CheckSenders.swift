import AnswerRules
import CheckClient
import CommandIO
import Datasets
import Foundation
import Routes
import ShardMessages
import Synchronization
import Values

import enum Values.CommonLimits
import enum Values.Platform

/// Looks up the senders of a check. That comes before any other look-up, because all answers depend on them.
struct CheckSenders {
    /// The accounts whose ties are read together: ten requests.
    private static let tiesAtOnce: Int = 10 * CommonLimits.tiesPerRequest
    /// How often in a row those are asked for again after a failure, a second apart.
    private static let tieRetries: Int = 3

    let source: SourceOptions
    let isQuiet: Bool

    private let addresses = PlatformAddresses()

    init(of source: SourceOptions, isQuiet: Bool) {
        self.source = source
        self.isQuiet = isQuiet
    }

    /// The senders with their ids and present names; `nil` without `--from`.
    ///
    /// - Throws: if a sender does not exist, is suspended or has opted out.
    func find() async throws -> Senders? {
        guard let given = source.senders, !given.all.isEmpty else { return nil }
        var onBluesky: ArraySlice<FoundSender> = try await findOnBluesky(given.on(.bluesky))[...]
        let onX: FoundSender? = try await findOnX(given.on(.x))
        let senders: [Sender] = given.all.map { sender in
            var sender: Sender = sender
            if let found = sender.platform == .x ? onX : onBluesky.popFirst() { sender.take(found) }
            return sender
        }
        if let unusable = senders.first(where: { $0.state != .active }) {
            throw CommandFailure("nothing was checked, because \(unusable.fault); give --from another account")
        }
        return Senders(senders, checkedAt: Timestamp(Date()))
    }

    /// The accounts that exist. Without a token, every account on X counts as existing.
    func existing(_ accounts: [ScreenName]) async throws -> [ScreenName] {
        let onBluesky: [ScreenName] = accounts.filter { $0.platform == .bluesky }
        let found: [FoundSender] = try await findOnBluesky(onBluesky.map { Sender($0) })
        let existing: [ScreenName] = zip(onBluesky, found).filter { $1.state != .missing }.map(\.0)
        let onX: [ScreenName] = accounts.filter { $0.platform == .x }
        guard existing.isEmpty, !onX.isEmpty, let path = source.checkerTokenFile else { return existing + onX }
        let checker = XChecker(api: try connection(to: .x), tokens: XTokenFile(path: path), readsOwner: false)
        let missing: Mutex<Set<String>> = Mutex([])
        try await ask(checker, on: .x) {
            try await checker.check(onX.map { CheckClient.UserReference(screenName: $0.folded) }) { line in
                guard case .result(let result) = line, result.verdict == .nonexistent else { return }
                missing.withLock { _ = $0.insert(result.screenName) }
            }
        }
        return onX.filter { name in missing.withLock { !$0.contains(name.folded) } }
    }

    /// Reads the ties on Bluesky with one account that is not a sender. Accounts for which that fails are left out.
    func readTies(of accounts: [AccountID], with owner: String, each: (AccountID, Ties) -> Void) async throws {
        let checker: any Checker = Platform.bluesky.checker(
            api: try connection(to: .bluesky), tokenFile: nil, requestsPerSecond: try addresses.rate(of: .bluesky))
        guard let reader = (checker as? BlueskyChecker).map({ BlueskyTies($0) }) else {
            preconditionFailure("Bluesky's checker is a BlueskyChecker")
        }
        var rest: ArraySlice<AccountID> = accounts[...]
        var failures: Int = 0
        try await ask(checker, on: .bluesky) {
            while !rest.isEmpty {
                var request = PrivateLease()
                request.senders = [owner]
                request.accounts = rest.prefix(Self.tiesAtOnce).map(\.text)
                let (results, failure): (PrivateResults, PlatformFailure?) = await reader.read(request)
                if let failure {
                    guard case .temporary = failure, failures < Self.tieRetries else { throw failure }
                    failures += 1
                    try await Task.sleep(for: .seconds(1))
                    continue
                }
                for found in results.ties ?? [] {
                    let ties = Ties(
                        followsSenders: found.follows.count, followedBySenders: found.followedBy.count,
                        blocks: found.blocked.count)
                    if let account = AccountID(found.accountID) { each(account, ties) }
                }
                failures = 0
                rest = rest.dropFirst(Self.tiesAtOnce)
            }
        }
    }

    private func findOnBluesky(_ senders: [Sender]) async throws -> [FoundSender] {
        guard !senders.isEmpty else { return [] }
        let api = WatchedPlatform(try connection(to: .bluesky))
        let base: any Checker = Platform.bluesky.checker(
            api: api, tokenFile: nil, requestsPerSecond: try addresses.rate(of: .bluesky))
        let checker = PersistentChecker(base, terms: BlueskyPlatform.terms) { api.hasAnswered }
        return try await ask(checker, on: .bluesky) {
            try await checker.senders(senders.map(\.actor)).map(FoundSender.init)
        }
    }

    /// X tells only whom the owner of the token can write to.
    private func findOnX(_ senders: [Sender]) async throws -> FoundSender? {
        guard let first = senders.first else { return nil }
        guard let path = source.checkerTokenFile else {
            throw WrongUsage(
                "--from \(first.label) is an account on X, which needs that account's token in --checker-token-file. "
                    + "A handle on Bluesky has a dot, as in you.bsky.social.")
        }
        _ = try XTokenFile(path: path).read()
        let checker = XChecker(api: try connection(to: .x), tokens: XTokenFile(path: path))
        let (id, name): (AccountID, ScreenName) = try await ask(checker, on: .x) { try await checker.owner() }
        if let other = senders.first(where: { $0.written != name && $0.id != id }) {
            throw WrongUsage(
                "On X the sender is the owner of the token, which is @\(name) and not @\(other.label). Give --from "
                    + "@\(name), or the token of the other account.")
        }
        return FoundSender(state: .active, id: id, name: name)
    }

    private func connection(to platform: Platform) throws -> PlatformConnection {
        try PlatformConnection(
            base: addresses[platform], proxies: addresses.proxies, seconds: LoneVolunteer.answerSeconds)
    }

    /// Waits out a rate limit, and closes the checker.
    private func ask<Answer>(_ checker: any Checker, on platform: Platform, _ request: () async throws -> Answer)
        async throws -> Answer
    {
        while true {
            do {
                let answer: Answer = try await request()
                await checker.close()
                return answer
            } catch PlatformFailure.wait(let seconds) {
                let time: String = Wording.duration(seconds: seconds)
                if !isQuiet {
                    Terminal.printError("\(platform.definition.title): the rate limit is used up; going on in \(time)")
                }
                try await Task.sleep(for: .seconds(seconds))
            } catch {
                await checker.close()
                throw CommandFailure(
                    "nothing was checked, and nothing is written: \(platform.definition.title): \(error)")
            }
        }
    }
}
