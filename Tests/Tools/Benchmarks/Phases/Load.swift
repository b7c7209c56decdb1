import Foundation
import LocalCluster
import NIOCore

extension Run {
    /// A registered volunteer: its id and its whole token.
    struct Enrolled: Sendable {
        let client: String
        let token: String
    }

    /// Raises the limits that would cap the measurement, and registers the volunteers.
    func enrol(_ node: NodeProcess, _ connection: OperatorConnection, count: Int = Limits.volunteers) async throws
        -> [Enrolled]
    {
        let settings =
            #"{"requestsPerSecondPerClient":100000,"registrationsPerMinutePerSource":1000,"#
            + #""unreportedUsersPerSource":1000000}"#
        try await connection.call("PATCH", "/v1/settings", body: Array(settings.utf8))
        var inviteField: String = ""
        if hasDefaults {
            let code: String = try await invite(for: count, connection)
            inviteField = "\"invite\":\"\(code)\","
        }
        var enrolled: [Enrolled] = []
        for number in 1...count {
            let client = String(7000 + number)
            let secret = String(repeating: "s", count: 40) + client
            let body = """
                {"screenName":"bench_\(number)","secret":"\(secret)",\(inviteField)"capability":\
                {"usersPerWindow":1000000,"windowSeconds":900,"maxBuckets":10}}
                """
            try await connection.call("PUT", "/v1/clients/\(client)", body: Array(body.utf8), expecting: [200, 201])
            enrolled.append(Enrolled(client: client, token: "\(client).\(secret)"))
        }
        return enrolled
    }

    private func invite(for count: Int, _ connection: OperatorConnection) async throws -> String {
        struct Invite: Decodable { let invite: String }
        let body: String = #"{"uses":\#(count),"expiresInSeconds":600}"#
        let answer = try await connection.call("POST", "/v1/invites", body: Array(body.utf8), expecting: [201])
        return try decode(Invite.self, answer).invite
    }

    /// Runs all volunteers at full speed, then on a schedule at half of that rate.
    mutating func load(
        _ node: NodeProcess, _ connection: OperatorConnection, _ volunteers: [Enrolled], sqlite: Double?, redis: Double?
    ) async throws {
        note("\(volunteers.count) volunteers, as fast as they can")
        let before = node.figures()
        let syncsBefore = try await syncs(connection)
        let ownBefore = ProcessFigures(of: ProcessInfo.processInfo.processIdentifier)
        let full = try await volunteer(volunteers, users: Int(Double(users) * Limits.loadShare), usersPerSecond: nil)
        let after = node.figures()
        let syncsAfter = try await syncs(connection)
        let ownAfter = ProcessFigures(of: ProcessInfo.processInfo.processIdentifier)
        guard full.users > 0 else { throw LocalFailure("the volunteers were given no users") }

        let checked = Double(full.users)
        let rate = checked / full.seconds
        figures.append(
            Figure("leaseAndSubmit", rate, "users/s", "lease and submit, \(volunteers.count) volunteers over TLS"))
        if let sqlite {
            figures += [
                Figure("rawSQLite", sqlite, "users/s", "raw SQLite on this disk, a row for each result"),
                Figure(
                    "leaseAndSubmitShare", 100 * rate / sqlite, "%", goal: .atLeast(60),
                    "the node, as a share of raw SQLite"),
            ]
        }
        if let redis {
            figures += [
                Figure("redis", redis, "users/s", "the same job in Redis, appendfsync always, no TLS"),
                Figure("redisShare", 100 * rate / redis, "%", goal: .atLeast(80), "the node, as a share of Redis"),
            ]
        }
        figures += [
            Figure(
                "nodeProcessorPerUser", 1e6 * (after.processorSeconds - before.processorSeconds) / checked, "us",
                "processor time of the node for each checked user"),
            Figure(
                "clientProcessorPerUser", 1e6 * (ownAfter.processorSeconds - ownBefore.processorSeconds) / checked,
                "us",
                "processor time of the measuring client for each"),
            Figure(
                "bytesWrittenPerUser", Double(after.writtenBytes - before.writtenBytes) / checked, "bytes",
                "bytes written to the disk for each checked user"),
        ]
        if let syncsBefore, let syncsAfter {
            figures.append(
                Figure("fsyncsPerUser", (syncsAfter - syncsBefore) / checked, "", "fsyncs for each checked user"))
        }
        if full.refused > 0 { note("\(full.refused) leases were refused or empty") }

        note("at half of that")
        let left = users - full.users
        let steady = try await volunteer(volunteers, users: left * 4 / 5, usersPerSecond: rate / 2)
        figures += [
            Figure("leaseP50", steady.lease.milliseconds(at: 0.5), "ms", "lease at half of that load, p50"),
            Figure(
                "leaseP99", steady.lease.milliseconds(at: 0.99), "ms", goal: .atMost(20),
                "lease at half of that load, p99"),
            Figure("submitP50", steady.report.milliseconds(at: 0.5), "ms", "submit at half of that load, p50"),
            Figure("submitP99", steady.report.milliseconds(at: 0.99), "ms", "submit at half of that load, p99"),
        ]
    }

    /// Checks the remaining users, and verifies that none was lost.
    mutating func checkTheRest(_ node: NodeProcess, _ connection: OperatorConnection, _ volunteers: [Enrolled])
        async throws
    {
        note("the rest")
        var left = try await openTasks(connection)
        for _ in 0..<5 where left > 0 {
            _ = try await volunteer(volunteers, users: left, usersPerSecond: nil)
            left = try await openTasks(connection)
        }
        let counts = try await counts(connection)
        guard counts.done == users else {
            throw LocalFailure(
                "\(counts.done) of \(users) users are done, \(counts.failed) failed, \(left) are left")
        }
        let figuresNow = node.figures()
        figures += [
            Figure(
                "residentMemory", Double(figuresNow.residentBytes) / 1e6, "MB", goal: .atMost(200),
                "memory of the node when all are checked"),
            Figure("peakResidentMemory", Double(figuresNow.peakResidentBytes) / 1e6, "MB", "the most it has had"),
        ]
    }

    private func openTasks(_ connection: OperatorConnection) async throws -> Int {
        let counts = try await counts(connection)
        return counts.pending + counts.bucketed + counts.leased
    }

    /// The measurements of all volunteers.
    struct Outcome {
        var users = 0
        var seconds = 0.0
        var lease = Latencies()
        var report = Latencies()
        var refused = 0
    }

    private func volunteer(_ volunteers: [Enrolled], users: Int, usersPerSecond: Double?) async throws -> Outcome {
        try await volunteer(volunteers, at: [endpoint(of: node(1))], users: users, usersPerSecond: usersPerSecond)
    }

    /// Lets the volunteers check about `users` users, spread over `endpoints`. Without `usersPerSecond` they run at
    /// full speed.
    func volunteer(
        _ volunteers: [Enrolled], at endpoints: [Endpoint], users: Int, usersPerSecond: Double?,
        checker: Checker = .verdicts, seconds: Int = Limits.phaseSeconds
    ) async throws -> Outcome {
        let begin = NIODeadline.now() + Limits.handshakes
        let period = usersPerSecond.map { rate in
            TimeAmount.nanoseconds(Int64(1e9 * Double(volunteers.count) / rate))
        }
        let share = (users + volunteers.count - 1) / volunteers.count
        let tallies = try await withThrowingTaskGroup(of: Volunteer.Tally.self) { tasks in
            for (number, enrolled) in volunteers.enumerated() {
                // Spread the starts over the time of one bucket, so that requests do not arrive together.
                let offset = TimeAmount.nanoseconds(
                    (period?.nanoseconds ?? 0) * Int64(Limits.bucketSize * number) / Int64(volunteers.count))
                let endpoint = endpoints[number % endpoints.count]
                let order = Volunteer.Order(
                    client: enrolled.client, token: enrolled.token, host: "\(endpoint.host):\(endpoint.port)",
                    begin: begin + offset, users: share, end: begin + .seconds(Int64(seconds)),
                    period: period, checker: checker)
                tasks.addTask { try await endpoint.volunteer(order) }
            }
            return try await tasks.reduce(into: []) { $0.append($1) }
        }
        var outcome = Outcome()
        for tally in tallies {
            outcome.users += tally.users
            outcome.seconds = max(outcome.seconds, Double((tally.ended - begin).nanoseconds) / 1e9)
            outcome.lease.merge(tally.leaseLatencies)
            outcome.report.merge(tally.reportLatencies)
            outcome.refused += tally.refusals.values.reduce(0, +)
        }
        return outcome
    }

    /// The number of fsyncs so far, according to the node's metrics.
    func syncs(_ connection: OperatorConnection) async throws -> Double? {
        let text = try await connection.call("GET", "/metrics").text
        let values = text.split(separator: "\n").compactMap { line -> Double? in
            let name = line.prefix { $0 != " " && $0 != "{" }
            guard name == "dmcheck_store_fsyncs_total" else { return nil }
            return line.split(separator: " ").last.flatMap { Double($0) }
        }
        return values.isEmpty ? nil : values.reduce(0, +)
    }
}

extension Endpoint {
    /// Runs one volunteer on its own connection until it stops.
    fileprivate func volunteer(_ order: Volunteer.Order) async throws -> Volunteer.Tally {
        let done = group.next().makePromise(of: Volunteer.Tally.self)
        do {
            _ = try await connect { Volunteer(order, done: done) }
        } catch {
            done.fail(error)
        }
        return try await done.futureResult.get()
    }
}
