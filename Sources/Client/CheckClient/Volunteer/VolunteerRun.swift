import Foundation
import Values

/// Performs the I/O of a ``Volunteer``: calls, checker runs and timers.
package struct VolunteerRun: Sendable {
    /// A client with the volunteer's credential. It must not wait and retry, because the volunteer schedules retries.
    let client: ClusterClient
    let profile: Profile
    private let registration: Registration
    let checker: any Checker
    private(set) var configuration: VolunteerConfiguration
    /// Saves the state for the next start. Returns whether that succeeded.
    let save: @Sendable (SavedWork) -> Bool
    let tell: @Sendable (VolunteerNotice, VolunteerTotals) -> Void
    /// Runs after the registration, before the first lease.
    package var afterRegistering: @Sendable () async -> Void = {}
    /// Runs beside the volunteer, with its checker, and is cancelled when the volunteer ends.
    package var privateWorker: PrivateWorker?
    /// Whether Bluesky must have answered before a lease is taken or resumed. Without it, the volunteer would give its
    /// leases back, and the cool-down would keep it from their users.
    package var reachesPlatformFirst: Bool = false

    package init(
        client: ClusterClient, profile: Profile, invite: String?, displayName: String? = nil, checker: any Checker,
        configuration: VolunteerConfiguration, save: @escaping @Sendable (SavedWork) -> Bool = { _ in true },
        tell: @escaping @Sendable (VolunteerNotice, VolunteerTotals) -> Void
    ) {
        self.client = client
        self.profile = profile
        var registration: Registration = Registration(
            screenName: profile.screenName, secret: profile.secret,
            capability: configuration.declaredCapability,
            invite: invite ?? profile.invite)
        registration.displayName = displayName
        if configuration.isByID { registration.capability?.byID = true }
        self.registration = registration
        self.checker = checker
        self.configuration = configuration
        self.configuration.clientID = profile.id
        self.save = save
        self.tell = tell
    }

    /// Works until an element of `stops` asks it to stop, or until it cannot go on.
    package func run(stops: some AsyncSequence<Void, Never> & Sendable) async -> VolunteerOutcome {
        // The buffer is bounded in practice by the users being checked, the pending calls and a few signals.
        let (inputs, feed) = AsyncStream.makeStream(of: VolunteerInput.self)
        feed.yield(.start)
        let (platformReached, reached) = AsyncStream.makeStream(of: Void.self)
        if !reachesPlatformFirst { reached.finish() }
        var volunteer = Volunteer(configuration)
        var runs = CheckerRuns(checker: checker, feed: feed)
        var isSaved = true
        var timer: Task<Void, Never>?
        let clock = AnchoredClock()
        var outcome = VolunteerOutcome.stopped
        await withDiscardingTaskGroup { group in
            group.addTask { for await _ in stops { feed.yield(.stop) } }
            if let privateWorker {
                group.addTask {
                    for await _ in platformReached {}
                    if !Task.isCancelled { await privateWorker.run() }
                }
            }
            loop: for await input in inputs {
                if case .runEnded(let lease, _) = input { runs.ended(lease) }
                if case .platformFailed(let lease, _) = input { runs.ended(lease) }
                for effect in volunteer.handle(input, now: clock.now) {
                    switch effect {
                    case .call(let id, let call):
                        group.addTask { feed.yield(await answer(to: call, id) { reached.finish() }) }
                    case .check(let lease, let users): runs.begin(lease, users)
                    case .list(let lease, let job): runs.begin(lease, job)
                    case .abandon(let lease): runs.abandon(lease)
                    case .save(let work):
                        let saves = save(work)
                        if isSaved, !saves { tell(.notSaved, volunteer.totals) }
                        isSaved = saves
                    case .wake(let moment):
                        timer?.cancel()
                        timer = clock.task(at: moment) { feed.yield(.wake) }
                    case .say(let notice): tell(notice, volunteer.totals)
                    case .finished(let end):
                        outcome = end
                        break loop
                    }
                }
                runs.setPaused(volunteer.pausesLists)
            }
            timer?.cancel()
            group.cancelAll()
        }
        await runs.end()
        await checker.close()
        return outcome
    }

    private func obstacleToPlatform() async -> String? {
        guard reachesPlatformFirst, let bluesky = (checker as? PersistentChecker)?.bluesky else { return nil }
        do {
            try await bluesky.reach { reason, seconds in
                tell(
                    .checkerFailed("\(reason); trying again in \(Wording.duration(seconds: seconds))"),
                    VolunteerTotals()
                )
            }
            return nil
        } catch {
            return error.description
        }
    }

    private func answer(to call: VolunteerCall, _ id: CallID, onReachingPlatform: () -> Void) async -> VolunteerInput {
        do throws(ClientError) {
            switch call {
            case .register:
                // The registration time is the node's current time.
                let registered: Client = try await client.send(.register(profile.id, registration))
                let answer: VolunteerInput = .answer(id, .registered, nodeTime: registered.lastRegisteredAt)
                await afterRegistering()
                return answer
            case .listServices:
                let page = try await client.sendBetweenPolls(
                    .services(offeredTo: profile.id).asking("limit", "\(CommonLimits.pageItems)"))
                return .answer(id, .services(page.items))
            case .listLeases:
                if let reason = await obstacleToPlatform() { return .platformUnreachable(reason) }
                onReachingPlatform()
                var leases: [Lease] = []
                var page = try await client.exchange(.leases)
                leases += page.answer.items
                while let cursor = page.answer.nextCursor {
                    page = try await client.exchange(.leases.asking("cursor", cursor))
                    leases += page.answer.items
                }
                return .answer(id, .leases(leases), nodeTime: page.nodeTime)
            case .showLease(let lease):
                let reply = try await client.exchange(.lease(lease))
                return .answer(id, .shown(reply.answer), nodeTime: reply.nodeTime)
            case .lease(let request, let key):
                // Only a volunteer that has been idle for a while waits longer than usual.
                let isIdle = request.waitSeconds ?? 0 > Limits.leaseWaitSeconds
                let turn: ConnectionTurns.Turn? = isIdle ? await client.turns.forPoll() : nil
                defer { turn?.finish() }
                let reply = try await client.exchange(.lease(request, key: key))
                client.vouching.note(reply.answer)
                return .answer(id, .granted(reply.answer), nodeTime: reply.nodeTime)
            case .renew(let lease):
                let reply = try await client.exchange(.renew(lease))
                return .answer(id, .renewed(reply.answer), nodeTime: reply.nodeTime)
            case .report(let lease, let report):
                let reply = try await client.exchange(.report(lease, report))
                return .answer(id, .received(reply.answer), nodeTime: reply.nodeTime)
            case .giveBack(let lease):
                let reply = try await client.exchange(.giveBack(lease))
                return .answer(id, .givenBack, nodeTime: reply.nodeTime)
            }
        } catch {
            return .answer(id, .failed(error))
        }
    }
}

extension Capability {
    /// The capability that a volunteer declares: the platform's limit times `speed`, with a window of whole seconds.
    package static func volunteer(speed: Double) -> Capability {
        let seconds = max(1, (Limits.windowSeconds / speed).rounded())
        let users = (Double(CommonLimits.lookupsPerWindow) * speed * seconds / Limits.windowSeconds).rounded(.up)
        return Capability(usersPerWindow: max(1, Int(users)), windowSeconds: Int(seconds))
    }
}

/// Monotonic seconds since 1970: the system time at creation plus the monotonic time since then.
struct AnchoredClock: Sendable {
    private let wall = Date().timeIntervalSince1970
    private let start = ContinuousClock.now

    var now: Double { wall + (ContinuousClock.now - start) / .seconds(1) }

    /// Runs `body` at a moment, unless cancelled before.
    func task(at moment: Double, _ body: @escaping @Sendable () -> Void) -> Task<Void, Never> {
        let instant = start.advanced(by: .seconds(moment - wall))
        return Task {
            do {
                try await Task.sleep(until: instant, clock: .continuous)
                body()
            } catch {
                // The timer was cancelled.
            }
        }
    }
}
