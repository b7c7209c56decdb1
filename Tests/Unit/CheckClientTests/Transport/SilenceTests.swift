import CheckClient
import Foundation
import Synchronization
import TestConditions
import Testing

/// The sentences for the person who waits.
final class Told: Sendable {
    private let sentences = Mutex<[String]>([])

    var all: [String] { sentences.withLock { $0 } }

    func add(_ sentence: String) { sentences.withLock { $0.append(sentence) } }
}

@Suite("Connections and nodes that go silent", .needsRealNodes, .timeLimit(.minutes(1)))
struct SilenceTests {
    /// Long enough for an answer on loopback, also on a busy machine.
    private static let seconds: Double = 3

    private func makeClient(_ nodes: [StubNode], _ silent: SilentNodes, patience: Double) throws -> ClusterClient {
        try ClusterClient(nodes: nodes.map(\.address), patienceSeconds: patience, proxies: .none, silent: silent)
    }

    @Test("a platform that speaks HTTP/2 is asked over a new connection after the old one went silent")
    func platform() async throws {
        let script = StubScript { _, _ in .json(200, "{}") }
        try await withPEMFile(Certificates.authority) { file in
            try await StubNode.with(script, certificate: Certificates.node, isHTTP2: true) { stub in
                let connection = try PlatformConnection(
                    base: stub.address.description, seconds: Self.seconds, environment: ["SSL_CERT_FILE": file])
                // Reading the system's authorities may take longer than a request.
                func answers(within attempts: Int) async -> Bool {
                    for _ in 0..<attempts {
                        if (try? await connection.send(PlatformRequest(target: "/"))) != nil { return true }
                    }
                    return false
                }
                #expect(await answers(within: 4))
                stub.loseConnections()
                #expect(await !answers(within: 1))
                #expect(await answers(within: 4))
                await connection.close()
            }
        }
    }

    @Test("a call whose old connection is silent tries a new one, although its time is up")
    func oldConnection() async throws {
        try await StubNode.with([.json(200, "{}")]) { node in
            let client = try makeClient([node], SilentNodes(seconds: Self.seconds), patience: 0.1)
            _ = try await client.send(.health)
            node.loseConnections()
            _ = try await client.send(.health)
            #expect(node.requests.count == 2)
        }
    }

    @Test("a new connection is also tried if the old one went silent after a refusal")
    func afterRefusal() async throws {
        let electing = StubAnswer.problem("unavailable", 503, headers: ["Retry-After": "0"])
        try await StubNode.with([.json(200, "{}"), electing, .silence, .json(200, "{}")]) { node in
            let client = try makeClient([node], SilentNodes(seconds: Self.seconds), patience: Self.seconds)
            _ = try await client.send(.health)
            _ = try await client.send(.health)
            #expect(node.requests.count == 4)
        }
    }

    @Test("a download is not asked for again after its node was found frozen")
    func frozenBeforeDownload() async throws {
        try await StubNode.with([.json(200, "{}"), .silence]) { node in
            let client = try makeClient([node], SilentNodes(seconds: Self.seconds), patience: 0.1)
            _ = try await client.send(.health)
            await #expect(throws: ClientError.unreachable("\(node.address): no answer in time")) {
                _ = try await client.export(format: .csv)
            }
            #expect(node.requests.filter { $0.target.contains("export") }.count == 1)
        }
    }

    @Test("clients wait once for a silent node and say so, also while the others elect a leader")
    func once() async throws {
        let electing = StubAnswer.problem("unavailable", 503, headers: ["Retry-After": "0"])
        try await StubNode.with([.silence]) { first in
            try await StubNode.with([electing, .json(200, "{}"), electing, .json(200, "{}")]) { second in
                let told = Told()
                let silent = SilentNodes(seconds: Self.seconds) { told.add($0) }
                for _ in 1...3 { _ = try await makeClient([first, second], silent, patience: 30).send(.health) }
                #expect(first.requests.count == 1)
                #expect(told.all == ["\(first.address) does not answer; trying the other nodes"])
            }
        }
    }

    @Test("a download ends if its node freezes")
    func download() async throws {
        let script = StubScript { _, request in request.target.contains("export") ? .headOnly : .silence }
        try await StubNode.with(script) { node in
            let pieces = try await makeClient([node], SilentNodes(seconds: 0.3), patience: 0).export(format: .csv)
            await #expect(throws: ClientError.silentStream) { for try await _ in pieces {} }
        }
    }

    @Test("a download from a node that runs is waited for, with a word")
    func slowDownload() async throws {
        try await StubNode.with([.headOnly, .json(200, "{}")]) { node in
            let (sentences, feed) = AsyncStream.makeStream(of: String.self)
            let client = try makeClient([node], SilentNodes(seconds: Self.seconds) { feed.yield($0) }, patience: 0)
            let pieces = try await client.export(format: .csv)
            let reader = Task {
                do { for try await _ in pieces {} } catch {}
                feed.finish()
            }
            let sentence: String? = await sentences.first { _ in true }
            reader.cancel()
            #expect(sentence?.hasPrefix("still waiting for \(node.address), which runs") == true)
        }
    }

    @Test("an upload ends if its node freezes")
    func upload() async throws {
        let told = Told()
        let script = StubScript { _, request in
            if request.method == "POST" { told.add("frozen") }
            return told.all.isEmpty ? .json(200, "{}") : .silence
        }
        try await StubNode.with(script) { node in
            let client = try makeClient([node], SilentNodes(seconds: 0.3), patience: 30)
            let pieces = AsyncStream<[UInt8]> {
                $0.yield(Array("screenName\nann\n".utf8))
                $0.finish()
            }
            await #expect(throws: ClientError.unreachable("\(node.address): no answer in time")) {
                _ = try await client.importUsers(pieces, format: .csv, mark: nil)
            }
        }
    }

    @Test("a piece of a backup that stalls is asked for again")
    func backup() async throws {
        try await StubNode.with([.headOnly, .json(200, "piece")]) { node in
            let client = try makeClient([node], SilentNodes(seconds: 0.3), patience: 30)
            let snapshot = ShardSnapshot.with { $0.snapshot = "s" }
            #expect(try await client.piece(of: snapshot, ofShard: 1, at: 0) == Array("piece".utf8))
        }
    }
}
