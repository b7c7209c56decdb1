import CheckClient
import Foundation
import Testing

/// The pages' JavaScript is tested with the same samples.
@Suite("The ties that Bluesky tells")
struct BlueskyTiesTests {
    /// On a real clock, a busy machine would use up the time for splitting a failed request.
    private let stopped = PersistentChecker.Stopwatch(now: { .zero }, sleep: { _ in })

    private struct Samples: Decodable {
        struct List: Decodable {
            let status: Int
            let body: JSONValue
        }

        struct Account: Decodable {
            let account: String
            let entry: JSONValue?
            let failsBatch: Bool?
            let expected: String
        }

        let sender: String
        let lists: [String: List]
        let accounts: [Account]

        static func read() throws -> Samples {
            let file = URL(filePath: #filePath).appending(path: "../../../../Tools/StandIns/bluesky-ties.json")
                .standardized
            return try JSONDecoder().decode(Samples.self, from: Data(contentsOf: file))
        }
    }

    private actor StandIn: PlatformAPI {
        private(set) var listRequests: [String] = []
        private let samples: Samples
        private let outage: Int?

        init(_ samples: Samples, outage: Int? = nil) {
            self.samples = samples
            self.outage = outage
        }

        func close() {}

        func send(_ request: PlatformRequest) -> PlatformResponse {
            func answer(_ status: Int, _ body: JSONValue) -> PlatformResponse {
                PlatformResponse(
                    status: status, body: String(decoding: (try? JSONEncoder().encode(body)) ?? Data(), as: UTF8.self))
            }
            let query = queryFields(request.target)
            // Bluesky answers about the sender itself without its database, and so also during an outage.
            if let outage, query["others"] != [samples.sender] { return answer(outage, .object([:])) }
            if let uri = query["list"]?.first, let list = samples.lists[uri] {
                listRequests.append(uri)
                return answer(list.status, list.body)
            }
            let others = query["others"] ?? []
            let asked = samples.accounts.filter { others.contains($0.account) }
            if asked.contains(where: { $0.failsBatch == true }) { return answer(500, .object([:])) }
            let unknown = Set(others).subtracting(asked.map(\.account)).map { JSONValue.object(["did": .string($0)]) }
            return answer(200, .object(["relationships": .array(unknown + asked.compactMap(\.entry))]))
        }
    }

    private func lease(of samples: Samples, freshSince: Double = 0) -> PrivateLease {
        var lease = PrivateLease()
        lease.senders = [samples.sender]
        lease.accounts = samples.accounts.map(\.account)
        lease.freshSince = Date(timeIntervalSince1970: freshSince)
        return lease
    }

    @Test("each sample gives its ties, or fails alone")
    func samples() async throws {
        let samples = try Samples.read()
        let (results, failure) = await BlueskyTies(BlueskyChecker(api: StandIn(samples)), clock: stopped).read(
            lease(of: samples))
        #expect(failure == nil)
        for sample in samples.accounts {
            let words = results.ties?.first { $0.accountID == sample.account }.map { ties in
                [("follows", ties.follows), ("followedBy", ties.followedBy), ("blocked", ties.blocked)]
                    .filter { $0.1 == [0] }.map(\.0).joined(separator: " ")
            }
            let found = results.failed?.contains(sample.account) == true ? "failed" : words
            #expect(found == sample.expected, "\(sample.account)")
        }
    }

    @Test("a block list is looked up once, and again after a recheck")
    func listsOnce() async throws {
        let samples = try Samples.read()
        let api = StandIn(samples)
        let ties = BlueskyTies(BlueskyChecker(api: api), clock: stopped)
        for (freshSince, expected) in [(0.0, 1), (0, 1), (60, 2), (0, 2), (30, 3)] {
            _ = await ties.read(lease(of: samples, freshSince: freshSince))
            #expect(await api.listRequests.count { $0.hasSuffix("/blocking") } == expected)
        }
    }

    @Test("an outage or a rate limit is not the fault of any account", arguments: [200, 429, 500, 503])
    func outage(status: Int) async throws {
        let samples = try Samples.read()
        let (results, failure) = await BlueskyTies(
            BlueskyChecker(api: StandIn(samples, outage: status)), clock: stopped
        ).read(
            lease(of: samples))
        #expect(failure != nil)
        #expect(results.ties == [])
        #expect(results.failed == [])
    }
}
