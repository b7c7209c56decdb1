import AsyncHTTPClient
import Foundation
import Logging
import NIOCore
import NIOHTTP1
import NIOSSL
import Node
import Routes
import SeededRandom
import Testing
import Values

/// A whole node in this process: its own folder, real TLS on a free port, real SQLite on disk, and a clock that stands still
/// until the test moves it.
package struct TestNode: Sendable {
    package let clock: ManualClock
    package let api: API
    package let folder: String
    package let running: RunningNode

    /// Runs `body` against a fresh node and then cleans up.
    ///
    /// - Parameter hasOwnVolunteer: whether the node believes that it was started with `--work`. No volunteer runs.
    package static func run(
        shards: Int = 4, hasOwnVolunteer: Bool = false, isPlayground: Bool = true,
        _ body: (TestNode) async throws -> Void
    ) async throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("dmcheck-\(UUID().uuidString)").path
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try await run(
            in: folder, clock: ManualClock(), shards: shards, hasOwnVolunteer: hasOwnVolunteer,
            isPlayground: isPlayground, body)
    }

    /// Runs `body` against the node of `folder`, which may have served before.
    package static func run(
        in folder: String, clock: ManualClock, shards: Int = 4, hasOwnVolunteer: Bool = false,
        isPlayground: Bool = true, seed: UInt64? = nil,
        _ body: (TestNode) async throws -> Void
    ) async throws {
        try await serve(
            in: folder, clock: clock, shards: shards, hasOwnVolunteer: hasOwnVolunteer, isPlayground: isPlayground,
            seed: seed
        ) {
            // While the clock stands still, waiting would not end a refusal.
            try await body(TestNode(clock: clock, api: $1.withoutRetries, folder: folder, running: $0))
        }
    }

    /// Runs a node in this process, under any clock.
    ///
    /// - Parameter seed: decides the placement key and the choice of buckets.
    package static func serve(
        in folder: String, clock: any NodeClock, shards: Int, hasOwnVolunteer: Bool = false, isPlayground: Bool = true,
        seed: UInt64?,
        _ body: (RunningNode, API) async throws -> Void
    ) async throws {
        var configuration = NodeConfiguration(name: "n1", peer: HostPort(host: "127.0.0.1", port: 0))
        configuration.dataFolder = folder
        configuration.http = HostPort(host: "127.0.0.1", port: 0)
        configuration.peer = HostPort(host: "127.0.0.1", port: 0)
        configuration.shards = shards
        configuration.hasOwnVolunteer = hasOwnVolunteer
        configuration.foundsPlayground = isPlayground
        configuration.seededRandom = seed.map(SplitMix64.init)
        var logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        logger.logLevel = .error
        let node = try await RunningNode.start(configuration, clock: clock, logger: logger)
        let token = try String(contentsOfFile: folder + "/operator.token", encoding: .utf8)
        var tls = TLSConfiguration.makeClientConfiguration()
        tls.trustRoots = .certificates(try NIOSSLCertificate.fromPEMFile(folder + "/certs/ca.pem"))
        var settings = HTTPClient.Configuration(tlsConfiguration: tls)
        settings.httpVersion = .http1Only
        settings.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = 128
        let http = HTTPClient(eventLoopGroupProvider: .singleton, configuration: settings)
        let api = API(
            http: http, base: "https://127.0.0.1:\(node.http.port)",
            operatorToken: token.trimmingCharacters(in: .whitespacesAndNewlines))
        let outcome: Result<Void, any Error>
        do {
            try await body(node, api)
            outcome = .success(())
        } catch {
            outcome = .failure(error)
        }
        try await http.shutdown()
        try await node.stop()
        try outcome.get()
    }

    package func volunteer(_ number: Int) -> Volunteer { Volunteer(api, number) }

    /// A registered volunteer with high limits.
    package func registered(_ number: Int, usersPerWindow: Int = 100_000) async throws -> Volunteer {
        let volunteer = volunteer(number)
        let answer = try await volunteer.register([
            "usersPerWindow": .number(Double(usersPerWindow)), "windowSeconds": 900,
        ])
        #expect(answer.status == 201)
        return volunteer
    }

    /// Adds and marks users; `names` are taken as they are.
    @discardableResult
    package func add(_ names: [String], service: String = "dmcheck", priority: String = "normal") async throws -> JSON {
        let answer = try await api.operate(
            .POST, "/v1/users",
            [
                "users": .array(names.map { ["screenName": .string($0)] }),
                "mark": ["service": .string(service), "priority": .string(priority)],
            ])
        #expect(answer.status == 200, "\(answer.text)")
        return answer.json
    }

    /// Changes settings of a service.
    package func set(_ settings: [String: Int], of service: String = "dmcheck") async throws {
        let answer = try await api.operate(
            .PUT, "/v1/services/\(service)", .object(settings.mapValues { .number(Double($0)) }))
        #expect([200, 201].contains(answer.status), "\(answer.text)")
    }

    package func counts(service: String = "dmcheck") async throws -> JSON {
        try await api.operate(.GET, "/v1/counts?service=\(service)").json
    }

    package func user(_ name: String) async throws -> JSON { try await api.operate(.GET, "/v1/users/\(name)").json }
}

/// `count` distinct names with this prefix.
package func names(_ count: Int, prefix: String = "user") -> [String] { (0..<count).map { "\(prefix)\($0)" } }

extension TestNode {
    /// Waits for something that a timer of the node triggers. Polls every few virtual milliseconds, and fails after
    /// `tries`.
    package func settled(
        tries: Int = 500, sourceLocation: SourceLocation = #_sourceLocation, _ condition: () async throws -> Bool
    ) async throws {
        for _ in 0..<tries {
            if try await condition() { return }
            clock.advance(by: .milliseconds(10))
            _ = try await running.rest()
        }
        #expect(try await condition(), sourceLocation: sourceLocation)
    }
}

extension TestNode {
    /// Several registered volunteers with high limits.
    package func registered(many count: Int) async throws -> [Volunteer] {
        // They all call from one address.
        _ = try await api.operate(
            .PATCH, "/v1/settings",
            ["registrationsPerMinutePerSource": 100_000, "unreportedUsersPerSource": 1_000_000])
        var volunteers: [Volunteer] = []
        for number in 0..<count { volunteers.append(try await registered(number)) }
        return volunteers
    }
}
