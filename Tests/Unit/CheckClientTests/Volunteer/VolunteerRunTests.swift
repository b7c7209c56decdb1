import CheckClient
import Foundation
import Synchronization
import TestConditions
import Testing

import struct Values.PlatformTerms

@Suite("A volunteer over the network", .needsRealNodes)
struct VolunteerRunTests {
    static let lease = """
        {"id":"L1","service":"dmcheck","grantedAt":"2026-01-01T00:00:00.000Z","deadline":"2126-01-01T00:00:00.000Z",\
        "state":"open","slow":false,"attempt":1,"remaining":2,"users":[{"screenName":"Ann"},{"screenName":"bob"}]}
        """
    static let client = """
        {"id":"42","screenName":"v","state":"active","firstRegisteredAt":"2026-01-01T00:00:00.000Z",\
        "lastRegisteredAt":"2026-01-01T00:00:00.000Z","lastAccessAt":"2026-01-01T00:00:00.000Z","capability":{},\
        "statistics":{"bucketsAssigned":0,"bucketsDone":0,"bucketsDead":0,"bucketsReleased":0,"bucketsHeld":0,\
        "usersByVerdict":{},"faults":{},"usersInWindow":0,"agreementRate":null}}
        """

    static func profile() -> Profile {
        var generator = SplitMix64(seed: 3)
        return Profile(screenName: "v", using: &generator)
    }

    /// Runs a volunteer against a stub until `stopping` returns true for a request.
    private func run(
        isByID: Bool = false, _ answer: @escaping @Sendable (StubRequest) -> StubAnswer,
        stopping: @escaping @Sendable (StubRequest) -> Bool
    ) async throws -> (outcome: VolunteerOutcome, requests: [StubRequest]) {
        let (stops, stop) = AsyncStream.makeStream(of: Void.self)
        let script = StubScript { _, request in
            if stopping(request) { stop.yield() }
            return answer(request)
        }
        return try await StubNode.with(script) { node in
            let profile = Self.profile()
            let client = try ClusterClient(nodes: [node.address], credential: profile.credential, patienceSeconds: 0)
            var configuration = VolunteerConfiguration(
                speed: 100, keyPrefix: "k", seed: 1, saved: SavedWork(leases: ["L1"]))
            configuration.isByID = isByID
            let run = VolunteerRun(
                client: client, profile: profile, invite: nil, checker: DemoChecker(), configuration: configuration,
                tell: { _, _ in })
            let outcome = try await ClusterClient.with(client) { _ in await run.run(stops: stops) }
            return (outcome, node.requests)
        }
    }

    @Test("it registers, takes a lease, checks its users, reports them, and stops when asked")
    func wholeLife() async throws {
        let life = try await run(isByID: true) { request in
            switch (request.method, request.target) {
            case ("PUT", _): .json(201, Self.client)
            case ("GET", "/v1/leases"): .json(200, #"{"items":[],"nextCursor":null}"#)
            case ("POST", "/v1/leases"):
                .json(200, #"{"requested":1,"granted":1,"cap":10,"outstanding":1,"leases":["# + Self.lease + "]}")
            case ("POST", "/v1/leases/L1/results"):
                .json(
                    200,
                    #"{"accepted":2,"replayed":0,"discarded":0,"rejected":[],"remaining":0,"state":"done"}"#)
            default: .problem("lease-gone", 410)
            }
        } stopping: { request in
            request.target.hasSuffix("/results")
        }
        #expect(life.outcome == .stopped)
        let registration = try #require(life.requests.first)
        #expect(registration.target == "/v1/clients/\(Self.profile().id)")
        #expect(registration.body.contains(#""capability":{"byID":true,"usersPerWindow":180,"windowSeconds":9}"#))
        let reports = life.requests.filter { $0.target.hasSuffix("/results") }
        #expect(reports.count == 1)
        #expect(
            reports.first?.body.contains(#""screenName":"Ann","verdict":"\#(DemoChecker.verdict(of: "ann").rawValue)""#)
                == true)
        #expect(
            life.requests.filter { $0.target == "/v1/leases" && $0.method == "POST" }.allSatisfy {
                $0.headers["idempotency-key"]?.hasPrefix("k-") == true
            })
    }

    @Test("after a restart it continues its lease")
    func F5_goesOn() async throws {
        let life = try await run { request in
            switch (request.method, request.target) {
            case ("PUT", _): .json(200, Self.client)
            case ("GET", "/v1/leases"): .json(200, #"{"items":["# + Self.lease + #"],"nextCursor":null}"#)
            case ("POST", "/v1/leases"):
                .json(
                    200,
                    #"{"requested":1,"granted":0,"cap":10,"outstanding":1,"leases":[],"retryAfterSeconds":60,"reason":"capability"}"#
                )
            default:
                .json(200, #"{"accepted":2,"replayed":0,"discarded":0,"rejected":[],"remaining":0,"state":"done"}"#)
            }
        } stopping: { request in
            request.target.hasSuffix("/results")
        }
        #expect(life.outcome == .stopped)
        #expect(life.requests.contains { $0.target == "/v1/leases/L1/results" })
    }

    @Test("it neither takes nor resumes a lease if Bluesky cannot be reached")
    func withoutPlatform() async throws {
        let script = StubScript { _, request in
            request.method == "PUT" ? .json(201, Self.client) : .problem("not-found", 404)
        }
        try await StubNode.with(script) { node in
            let nobody: NodeAddress = try StubNode.nobody()
            let bluesky = BlueskyChecker(api: try PlatformConnection(base: nobody.description))
            var run = VolunteerRun(
                client: try ClusterClient(nodes: [node.address], patienceSeconds: 0), profile: Self.profile(),
                invite: nil, checker: PersistentChecker(bluesky, terms: .bluesky, isAlone: false) { false },
                configuration: VolunteerConfiguration(keyPrefix: "k", seed: 1, platform: .bluesky), tell: { _, _ in })
            run.reachesPlatformFirst = true
            run.privateWorker = PrivateWorker(
                client: try ClusterClient(nodes: [node.address], patienceSeconds: 0), checker: bluesky,
                links: { try PlatformConnection(base: nobody.description) }, onFailure: { _, _ in })
            let outcome: VolunteerOutcome = await run.run(stops: AsyncStream<Void> { $0.finish() })
            let remedy = "check the network, and set https_proxy if it needs a proxy"
            #expect(outcome == .failed("cannot reach \(nobody): connection refused; \(remedy)"))
            #expect(!node.requests.contains { $0.target.contains("leases") })
        }
    }

    @Test("it asks for no private lease while its polls say that it is not vouched for, and does as soon as it is")
    func vouchedWhileWaiting() async throws {
        let (stops, stop) = AsyncStream.makeStream(of: Void.self)
        let polls: Mutex<Int> = Mutex(0)
        let script = StubScript { _, request in
            if request.method == "PUT" { return .json(201, Self.client) }
            if request.method == "GET" { return .json(200, #"{"items":[],"nextCursor":null}"#) }
            guard request.target == "/v1/leases" else {
                stop.yield()
                return .json(200, #"{"retryAfterSeconds":1}"#)
            }
            let isVouched: Bool = polls.withLock { count in
                count += 1
                return count > 1
            }
            let counts: String = #""requested":1,"granted":0,"cap":10,"outstanding":0,"retryAfterSeconds":1"#
            return .json(200, #"{\#(counts),"leases":[],"reason":"noWork","vouched":\#(isVouched)}"#)
        }
        try await StubNode.with(script) { node in
            let client = try ClusterClient(nodes: [node.address], patienceSeconds: 0)
            // A denial that only the volunteer's answers can end.
            client.vouching.note(.with { $0.vouched = false }, at: .now + .seconds(3600))
            let nobody: NodeAddress = try StubNode.nobody()
            var run = VolunteerRun(
                client: client, profile: Self.profile(), invite: nil, checker: DemoChecker(),
                configuration: VolunteerConfiguration(speed: 100, keyPrefix: "k", seed: 1), tell: { _, _ in })
            run.privateWorker = PrivateWorker(
                client: client, checker: BlueskyChecker(api: try PlatformConnection(base: nobody.description)),
                links: { try PlatformConnection(base: nobody.description) }, onFailure: { _, _ in })
            let outcome: VolunteerOutcome = await run.run(stops: stops)
            let posts: [String] = node.requests.filter { $0.method == "POST" }.map(\.target)
            #expect(outcome == .stopped)
            #expect(Array(posts.prefix(2)) == ["/v1/leases", "/v1/leases"])
            #expect(posts.contains("/v1/private-leases?allGroups=true"))
        }
    }

    @Test("a volunteer that has stopped waiting asks for private leases again")
    func oldNews() {
        let (news, start) = (VouchingNews(), ContinuousClock.now)
        news.note(Grant(), at: start)
        #expect(!news.isDenied(at: start), "an answer without the field says nothing")
        news.note(.with { $0.vouched = false }, at: start)
        #expect(news.isDenied(at: start + .seconds(11)))
        #expect(!news.isDenied(at: start + .seconds(15)))
    }

    @Test("after a permanent refusal it exits with the reason")
    func refused() async throws {
        let life = try await run { _ in
            .problem("identity-taken", 403)
        } stopping: { _ in
            false
        }
        guard case .failed(let reason) = life.outcome else {
            Issue.record("it fails")
            return
        }
        #expect(reason.contains("identity-taken"))
        #expect(life.requests.count == 1)
    }
}
