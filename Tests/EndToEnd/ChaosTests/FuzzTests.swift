import Foundation
import NIOHTTP1
import SeededRandom
import TestConditions
import TestSupport
import Testing

@Suite(
    "Bad input to a real node, at every call: no 5xx, no change of state, no growth of memory", .needsRealNodes,
    .serialized)
struct FuzzTests {
    /// The allowed growth of resident memory during the mutations, after the corpus. The allocator keeps the memory of
    /// a few concurrent large bodies. A leak of one small body per request would be twice as much.
    static let margin = 8 << 20
    /// The number of mutations and their time limit. A slow machine skips the rest.
    static let mutations = ProcessInfo.processInfo.environment["DMCHECK_MUTATIONS"].flatMap(Int.init) ?? 8000
    static let time: Duration = mutations == 8000 ? .seconds(8) : .seconds(3600)

    @Test("the corpus and seeded mutations of it")
    func corpus() async throws { try await Seeds.each(1, from: 1) { try await play(seed: $0) } }

    private func play(seed: UInt64) async throws {
        try await SingleNode.run(arguments: ["--insecure-http"]) { node, api in
            try await Self.prepare(api)
            let calls = try await Self.calls(of: api)
            #expect(calls.count >= 39)
            try await Self.settle(api)
            let before = try await Self.state(api)
            let fuzzer = Fuzzer(
                port: node.port, input: try BadInput(), calls: calls, operatorToken: api.operatorToken)

            let warm = await onThread { () -> Fuzzer in
                var fuzzer = fuzzer
                fuzzer.playCorpus()
                return fuzzer
            }
            let memory = node.residentBytes
            let done = await onThread { () -> Fuzzer in
                var fuzzer = warm
                var random = SplitMix64(seed: seed)
                fuzzer.playMutations(Self.mutations, until: .now + Self.time, using: &random)
                return fuzzer
            }
            let growth = node.residentBytes - memory

            print("seed \(seed): \(done.sent) requests, \(done.answered) answered, grown by \(growth >> 10) KiB")
            #expect(done.failures.isEmpty, "seed \(seed): \(done.failures.prefix(3).joined(separator: "\n"))")
            #expect(growth < Self.margin, "seed \(seed): grown from \(memory) by \(growth) bytes")
            let after = try await Self.state(api)
            #expect(after == before, "seed \(seed)")
            #expect(try await api.call(.GET, "/readyz").status == 200)
            #expect(node.terminate() == 0)
        }
    }

    /// Creates users in every state and a client with a lease. Raises the limits, so that they filter out no input.
    private static func prepare(_ api: API) async throws {
        _ = try await api.operate(.PATCH, "/v1/settings", ["registrationsPerMinutePerSource": 1_000_000])
        _ = try await api.operate(.PUT, "/v1/services/dmcheck", ["bucketSize": 10])
        let names: [JSON] = (0..<200).map { ["screenName": .string("user\($0)")] }
        _ = try await api.operate(.POST, "/v1/users", ["users": .array(names), "mark": ["service": "dmcheck"]])
        let volunteer = Volunteer(api, 1)
        try await volunteer.register()
        let lease = try await volunteer.take()
        #expect(try await volunteer.report(lease.id, of: Array(lease.names.prefix(3))).status == 200)
    }

    /// Waits until the node has made its delayed writes. The latest is a client's last access, after two seconds.
    private static func settle(_ api: API) async throws {
        var last: [JSON] = []
        var same = 0
        let delayed = ContinuousClock.now + .seconds(3)
        while same < 200 {
            let applied = try await applied(api)
            same = applied == last && ContinuousClock.now > delayed ? same + 1 : 0
            last = applied
        }
    }

    private static func applied(_ api: API) async throws -> [JSON] {
        let shards = try await api.operate(.GET, "/v1/cluster").json["shards"].array
        return shards.flatMap { $0["replicas"].array.map { $0["applied"] } }
    }

    /// All calls that the node lists. Parameters name nothing that exists. The client id is malformed, because
    /// registering needs no token. So is a dataset's name, because any word is a list of accounts.
    private static func calls(of api: API) async throws -> [Fuzzer.Call] {
        guard case .object(let paths) = try await api.call(.GET, "/openapi.json").json["paths"] else { return [] }
        return paths.sorted { $0.key < $1.key }.flatMap { path, item -> [Fuzzer.Call] in
            guard case .object(let methods) = item else { return [] }
            let target = path.replacing("{id}", with: "09").replacing("datasets/{name}", with: "datasets/NO_BODY")
                .replacing(/\{[a-zA-Z]+\}/, with: "nobody")
            return methods.keys.sorted().map { Fuzzer.Call(method: $0.uppercased(), target: target) }
        }
    }

    /// The state that must not change: each shard's index, counts, settings, services and clients. A digest would not
    /// work here, because it is taken by a log entry and includes that entry's time.
    private static func state(_ api: API) async throws -> [JSON] {
        let applied = try await applied(api)
        #expect(applied.count == 4 && !applied.contains(.null))
        var counts = try await api.operate(.GET, "/v1/counts").json
        if case .object(var members) = counts {
            members["oldestWaitingSeconds"] = nil
            counts = .object(members)
        }
        var state = [counts, .array(applied)]
        for path in ["/v1/settings", "/v1/services", "/v1/clients"] {
            state.append(try await api.operate(.GET, path).json)
        }
        return state
    }
}
