import Foundation
import Synchronization

/// Does the work on Bluesky that only a vouched volunteer gets: it looks senders up, and reads ties and groups.
///
/// It runs beside a ``Volunteer`` and uses the same checker, so both keep to one pace. If the operator does not vouch for
/// the client, the cluster never has such work for it.
package final class PrivateWorker: Sendable {
    /// While one lease is being reported, the requests of the other keep the platform busy.
    private static let leasesAtOnce: Int = 2
    private static let firstPause: Duration = .milliseconds(100)
    private static let longestPause: Duration = .seconds(15)
    /// After so long a pause, a request may also wait for the end of the volunteer's long poll. A node asks a vouched
    /// client for a shorter one.
    private static let unhurriedPause: Duration = .seconds(5)
    /// How often it looks at the ``VouchingNews`` while those hold it back. That costs no request.
    private static let newsPause: Duration = .seconds(1)
    /// After a lasting refusal, such as a quarantine, it asks again after this time.
    private static let refusalPause: Duration = .seconds(60)
    /// The interval at which a lease on a group is renewed: a third of its duration.
    private static let renewal: Duration = .seconds(20)
    private static let reportAttempts: Int = 5
    /// After this many failed readings in a row, a group is not read again until the next recheck.
    private static let groupAttempts: Int = 3

    private let client: ClusterClient
    private let checker: BlueskyChecker
    private let ties: BlueskyTies
    private let isEager: Bool
    private let links: @Sendable () throws -> any PlatformAPI
    private let onFailure: @Sendable (PlatformFailure, _ lasting: Duration) -> Void
    private let leasesUnderWay: Atomic<Int> = Atomic(0)
    /// When the platform first failed after the last progress.
    private let failingSince = Mutex<ContinuousClock.Instant?>(nil)
    /// How often the reading of each list of groups has failed in a row.
    private let groupFailures = Mutex<[[String]: Int]>([:])

    /// - Parameters:
    ///   - isEager: asks for work ten times a second, because the node is its own.
    ///   - links: connects to the host of short links.
    ///   - onFailure: is told of each failure of the platform, and for how long nothing has been read.
    package init(
        client: ClusterClient, checker: BlueskyChecker, isEager: Bool = false,
        links: @escaping @Sendable () throws -> any PlatformAPI,
        onFailure: @escaping @Sendable (PlatformFailure, _ lasting: Duration) -> Void
    ) {
        self.client = client
        self.checker = checker
        self.isEager = isEager
        self.links = links
        self.onFailure = onFailure
        ties = BlueskyTies(checker)
    }

    /// Returns when it is cancelled.
    package func run() async {
        await withDiscardingTaskGroup { group in
            for number in 0..<Self.leasesAtOnce { group.addTask { await self.loop(isFirst: number == 0) } }
        }
    }

    /// - Parameter isFirst: while there is no work, only the first loop asks for some.
    private func loop(isFirst: Bool) async {
        var pause: Duration = .zero
        repeat {
            let doubled: Duration = max(Self.firstPause, pause * 2)
            let longer: Duration = min(doubled, Self.longestPause)
            guard isFirst || pause == .zero || leasesUnderWay.load(ordering: .relaxed) > 0 else {
                pause = isEager ? Self.firstPause : min(doubled, .seconds(1))
                continue
            }

            let isHeldBack: Bool = client.vouching.isDenied()
            while client.vouching.isDenied() {
                guard (try? await Task.sleep(for: Self.newsPause)) != nil else { return }
            }

            do throws(ClientError) {
                let grant: PrivateGrant = try await askForWork(canWait: !isHeldBack && pause >= Self.unhurriedPause)
                guard let lease = grant.lease else {
                    pause = isEager ? Self.firstPause : min(doubled, .seconds(grant.retryAfterSeconds ?? 1))
                    continue
                }
                leasesUnderWay.add(1, ordering: .relaxed)
                let failure: PlatformFailure? = await work(on: lease)
                leasesUnderWay.subtract(1, ordering: .relaxed)
                if case .wait(let seconds) = failure {
                    pause = .seconds(seconds)
                } else {
                    pause = failure == nil ? .zero : longer
                }
            } catch {
                // The client may not be registered yet. The ordinary volunteer reports any lasting error.
                pause =
                    error.isTransient || error.kind == .unauthenticated ? min(longer, .seconds(5)) : Self.refusalPause
            }
        } while (try? await Task.sleep(for: pause)) != nil
    }

    private func askForWork(canWait: Bool) async throws(ClientError) -> PrivateGrant {
        let turn: ConnectionTurns.Turn? = canWait ? await client.turns.betweenPolls() : nil
        defer { turn?.finish() }
        return try await client.send(.privateLease)
    }

    /// Ends the lease with whatever could be read.
    private func work(on lease: PrivateLease) async -> PlatformFailure? {
        let began: ContinuousClock.Instant = .now
        var results = PrivateResults()
        var failure: PlatformFailure?
        do {
            switch PrivateLease.Kind(rawValue: lease.kind) {
            case .senders: results.senders = try await checker.senders(lease.senders)
            case .ties: (results, failure) = await ties.read(lease)
            case .source: results = try await readGroups(of: lease, withMembers: false)
            case .members: results = try await readGroups(of: lease, withMembers: true)
            case nil: failure = .permanent("the cluster has a kind of work that this program does not know; upgrade it")
            }
        } catch {
            failure = PlatformFailure(error)
        }
        if Task.isCancelled {
            // Requests that were cancelled say nothing about their accounts. The report frees the work for others.
            results.failed = nil
            await Task { [client, results] in _ = try? await client.send(.report(private: lease.id, results)) }.value
            return nil
        }
        do { try await report(results, on: lease) } catch {
            failure = failure ?? .temporary("the cluster did not accept a report: \(error)")
            results = PrivateResults()
        }
        let hasProgressed: Bool = failure == nil || results.ties?.isEmpty == false
        let since: ContinuousClock.Instant = failingSince.withLock { since in
            since = hasProgressed ? nil : since ?? began
            return since ?? .now
        }
        if let failure { onFailure(failure, .now - since) }
        return hasProgressed && failure?.isWait != true ? nil : failure
    }

    private func report(_ results: PrivateResults, on lease: PrivateLease) async throws {
        for attempt in 1... {
            do {
                _ = try await client.send(.report(private: lease.id, results))
                return
            } catch {
                guard error.isTransient, attempt < Self.reportAttempts else { throw error }
                try await Task.sleep(for: .seconds(attempt))
            }
        }
    }

    // MARK: Groups

    /// Reports the pages, and returns the report that ends the lease.
    private func readGroups(of lease: PrivateLease, withMembers: Bool) async throws -> PrivateResults {
        let shortLinks: any PlatformAPI = try links()
        // A wait for the platform can be longer than the lease.
        let renewing = Task {
            while withMembers {
                try await Task.sleep(for: Self.renewal)
                try await report(.with { $0.members = [] }, on: lease)
            }
        }
        let addresses: [String] = lease.sources ?? [lease.source ?? ""]
        let failures: Int = groupFailures.withLock { $0[addresses] ?? 0 }
        let groups = LeasedGroups(
            addresses: addresses, source: BlueskyGroups(checker, links: shortLinks), withMembers: withMembers,
            isLastAttempt: failures + 1 >= Self.groupAttempts
        ) { try await self.report($0, on: lease) }
        let outcome: Result<PrivateResults, any Error>
        do {
            outcome = .success(try await groups.read())
            groupFailures.withLock { $0[addresses] = nil }
        } catch {
            outcome = .failure(error)
            if case PlatformFailure.temporary = error { groupFailures.withLock { $0[addresses, default: 0] += 1 } }
        }
        renewing.cancel()
        await shortLinks.close()
        return try outcome.get()
    }
}
