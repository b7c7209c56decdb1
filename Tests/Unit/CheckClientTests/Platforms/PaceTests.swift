import CheckClient
import Synchronization
import TestConditions
import Testing

/// Time that passes only while somebody sleeps.
final class VirtualTime: Sendable {
    private let time = Mutex(Duration.zero)

    var now: Duration { time.withLock { $0 } }
    var stopwatch: PersistentChecker.Stopwatch { .init(now: { self.now }, sleep: { self.pass($0) }) }

    func pass(_ span: Duration) { time.withLock { $0 += span } }
}

@Suite("The pace of requests", .needsRealNodes)
struct PaceTests {
    @Test("no five minutes have more than 3,000 requests, also after a long rest, and hardly fewer")
    func window() async throws {
        let time = VirtualTime()
        let paced = PacedPlatform(BlueskyStandIn(), requests: 3000, windowSeconds: 300, clock: time.stopwatch)
        var times: [Duration] = []
        for number in 0..<7000 {
            if number == 100 { time.pass(.seconds(3600)) }
            _ = try await paced.send(PlatformRequest(target: "/"))
            times.append(time.now)
        }
        let spans = zip(times, times.dropFirst(3000)).map { $1 - $0 }
        #expect(spans.allSatisfy { $0 > .seconds(300) })
        #expect(try #require(spans.last) < .seconds(303))
        #expect(times[109] == times[100] && times[110] > times[100])
    }

    @Test("each 429 in a row doubles the pause up to five minutes, and a good answer ends that")
    func backOff() async throws {
        let refusal = PlatformResponse(status: 429, body: "")
        let faults = Dictionary(uniqueKeysWithValues: [1, 2, 3, 4, 5, 6, 8].map { ($0, refusal) })
        let checker = BlueskyChecker(api: BlueskyStandIn(faults: faults))
        var failures: [PlatformFailure?] = []
        for _ in 1...8 { failures.append(try await PlatformRun(checker, "all.example").failure) }
        let pauses: [Double?] = [10, 20, 40, 80, 160, 300, nil, 10]
        #expect(failures == pauses.map { $0.map { .wait(seconds: $0) } })
    }

    @Test("after a 429 no request is sent until its pause has ended")
    func pause() async throws {
        let (time, bluesky) = (VirtualTime(), BlueskyStandIn(faults: [1: PlatformResponse(status: 429, body: "")]))
        let paced = PacedPlatform(bluesky, requests: 3000, windowSeconds: 300, clock: time.stopwatch)
        _ = try await paced.send(PlatformRequest(target: "/"))
        time.pass(.seconds(4))
        await #expect(throws: PlatformFailure.wait(seconds: 6)) { try await paced.send(PlatformRequest(target: "/")) }
        time.pass(.seconds(6))
        _ = try await paced.send(PlatformRequest(target: "/"))
        #expect(await bluesky.requests == 2)
    }

    @Test("a request names the version and accepts gzip")
    func headers() async throws {
        try await StubNode.with([.lost]) { stub in
            let connection = try PlatformConnection(base: stub.address.description, seconds: 3600)
            _ = try? await connection.send(PlatformRequest(target: "/"))
            await connection.close()
            let headers = try #require(stub.requests.first).headers
            #expect(headers["user-agent"]?.wholeMatch(of: #/dmcheck/\d+\.\d+\.\d+.*/#) != nil)
            #expect(headers["accept-encoding"]?.contains("gzip") == true)
        }
    }
}
