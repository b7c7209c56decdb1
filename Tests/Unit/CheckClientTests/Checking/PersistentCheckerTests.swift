import CheckClient
import Synchronization
import Testing

import struct Values.PlatformTerms

@Suite("The checker of a job that must end")
struct PersistentCheckerTests {
    /// A platform in virtual time. `failure` decides about each request.
    private final class World: Checker {
        let time = Mutex(Duration.zero)
        let lines = Mutex<[CheckerLine]>([])
        let requests = Mutex(0)
        let failure: @Sendable ([String], Duration) -> PlatformFailure?

        let failureTakes: Duration

        init(failureTakes: Duration = .zero, _ failure: @escaping @Sendable ([String], Duration) -> PlatformFailure?) {
            self.failureTakes = failureTakes
            self.failure = failure
        }

        var now: Duration { time.withLock { $0 } }
        var results: [CheckResult] {
            lines.withLock { $0.compactMap { if case .result(let result) = $0 { result } else { nil } } }
        }

        func checker(_ terms: PlatformTerms = .bluesky, isReached: Bool = true, isAlone: Bool = true)
            -> PersistentChecker
        {
            let clock = PersistentChecker.Stopwatch(
                now: { self.now }, sleep: { span in self.time.withLock { $0 += span } })
            return PersistentChecker(self, terms: terms, isAlone: isAlone, clock: clock) { isReached }
        }

        func run(_ checker: PersistentChecker, _ names: [String]) async throws {
            try await checker.check(names.map { UserReference(screenName: $0) }) { line in
                self.lines.withLock { $0.append(line) }
            }
        }

        func check(_ users: [UserReference], say: @escaping @Sendable (CheckerLine) -> Void) async throws {
            requests.withLock { $0 += 1 }
            if let failure = failure(users.map(\.screenName), now) {
                time.withLock { $0 += failureTakes }
                throw failure
            }
            for user in users {
                let isFriend = user.screenName == "friend" ? true : nil
                say(.result(CheckResult(screenName: user.screenName, verdict: .dm, followsChecker: isFriend)))
            }
        }

        func list(_ job: ListJob, say: @escaping @Sendable (CheckerLine) async -> Void) async throws {}
    }

    private let names = (0..<25).map { "user\($0)" }

    @Test("only the accounts that make requests fail are set aside, within a minute", arguments: [1, 3, 24])
    func poison(count: Int) async throws {
        let bad = Set(names.suffix(count))
        let world = World { names, _ in names.contains(where: bad.contains) ? .temporary("500") : nil }
        let checker = world.checker()
        try await world.run(checker, names)
        #expect(await checker.failed == bad)
        #expect(world.results.map(\.screenName).sorted() == names.dropLast(count).sorted())
        #expect(world.now < .seconds(60))
    }

    @Test("among other volunteers it splits too, but leaves outages and conditional results to the cluster")
    func inCrew() async throws {
        let world = World { names, now in names.contains("user7") || now > .seconds(3600) ? .temporary("500") : nil }
        let checker = world.checker(isAlone: false)
        try await world.run(checker, names + ["friend"])
        #expect(await checker.failed == ["user7"] && world.results.count == names.count)
        #expect(world.results.filter { $0.followsChecker == true }.map(\.screenName) == ["friend"])
        world.time.withLock { $0 += .seconds(3600) }
        let before = world.requests.withLock { $0 }
        await #expect(throws: PlatformFailure.temporary("500")) { try await world.run(checker, ["a", "b", "c"]) }
        #expect(await checker.failed == ["user7"] && world.requests.withLock { $0 } == before + 2)
    }

    @Test("failing accounts are no outage, even if no other has been answered yet")
    func onlyFailing() async throws {
        let world = World { names, _ in names == ["bsky.app"] ? nil : .temporary("500") }
        let checker = world.checker(isAlone: false)
        try await world.run(checker, names)
        #expect(await checker.failed == Set(names))
        #expect(world.results.isEmpty)
    }

    @Test("accounts whose requests hang are set aside, and the others are checked", arguments: [1, 3])
    func hanging(count: Int) async throws {
        let bad = Set(names.suffix(count))
        let world = World(failureTakes: .seconds(15)) { names, _ in
            names.contains(where: bad.contains) ? .temporary("no answer") : nil
        }
        let checker = world.checker()
        try await world.run(checker, names)
        #expect(await checker.failed == bad)
        #expect(world.results.count == names.count - count)
        #expect(world.now < .seconds(180))
    }

    @Test("a platform that fails for every new account is given up, however many there are")
    func partialOutage() async throws {
        let world = World(failureTakes: .seconds(1)) { names, _ in names == ["first"] ? nil : .temporary("500") }
        let checker = world.checker()
        try await world.run(checker, ["first"])
        await #expect(throws: PlatformFailure.permanent("500")) {
            for name in names { try await world.run(checker, [name, name + "b"]) }
        }
        #expect(world.now < .seconds(200))
    }

    @Test("an outage of a minute costs no account", arguments: [1, 25])
    func outage(count: Int) async throws {
        let world = World { _, now in (.seconds(1) ..< .seconds(61)).contains(now) ? .temporary("503") : nil }
        let checker = world.checker()
        try await world.run(checker, ["first"])
        world.time.withLock { $0 = .seconds(1) }
        try await world.run(checker, Array(names.prefix(count)))
        #expect(await checker.failed.isEmpty && world.results.count == count + 1)
    }

    @Test("a platform that cannot be reached is given up within two minutes, and no account is blamed")
    func unreachable() async throws {
        let world = World { _, _ in .temporary("refused") }
        let checker = world.checker(isReached: false)
        await #expect(throws: PlatformFailure.permanent("refused")) { try await world.run(checker, ["only"]) }
        #expect(await checker.failed.isEmpty && world.now < .seconds(100))
    }

    @Test(
        "a rate limit is waited for until a whole window has passed",
        arguments: [(PlatformTerms.bluesky, 300), (.x, 900)])
    func rateLimit(terms: PlatformTerms, window: Int) async throws {
        let world = World { _, _ in .wait(seconds: 60) }
        let checker = world.checker(terms)
        while world.now <= .seconds(window) {
            await #expect(throws: PlatformFailure.wait(seconds: 60)) { try await world.run(checker, names) }
            world.time.withLock { $0 += .seconds(60) }
        }
        await #expect(throws: PlatformFailure.permanent("the platform's rate limit does not end")) {
            try await world.run(checker, names)
        }
    }

    @Test("a request that may have cost money is not repeated behind the volunteer's limit")
    func charged() async throws {
        let failure = PlatformFailure.temporary("no answer", mayBeCharged: true)
        let world = World { _, _ in failure }
        await #expect(throws: failure) { try await world.run(world.checker(.x), names) }
        #expect(world.requests.withLock { $0 } == 1)
    }

    @Test("a conditional result becomes final, and is flagged")
    func conditional() async throws {
        let world = World { _, _ in nil }
        try await world.run(world.checker(.x), ["friend", "stranger"])
        #expect(world.results.map(\.flags) == [["conditional"], []])
        #expect(world.results.allSatisfy { $0.followsChecker == nil })
    }
}
