import CheckClient
import Foundation
import Testing

import struct Values.PlatformTerms

/// A volunteer in virtual time that holds the lease `a` of a service with the schema `users`.
struct ListWorld {
    var world = VolunteerWorld()
    /// The reports that the cluster has answered.
    private(set) var reports: [Report] = []
    private let users: Int
    private let isConcurrent: Bool

    init(
        _ names: String..., on platform: PlatformTerms? = nil, service: String = "followers",
        direction: ListDirection? = nil, accountID: String? = nil, maxConnections: Int = 100_000,
        nextParts: [String: Int] = [:], limit: Int? = nil, perDay: Int? = nil,
        saved: SavedWork = SavedWork(leases: ["a"])
    ) {
        (users, isConcurrent) = (names.count, platform?.requestsInFlight ?? 1 > 1)
        world.volunteer = Volunteer(
            VolunteerConfiguration(
                service: service, keyPrefix: "run", seed: 1, saved: saved, platform: platform, limit: limit,
                limitPerDay: perDay, direction: direction))
        world.give(.start)
        world.answer(.registered)
        if let platform {
            world.answer(.services([OfferedService(name: service, schema: "users", platform: platform.name)]))
        }
        let now = Date(timeIntervalSince1970: world.now)
        let lease = Lease(
            id: "a", service: service, grantedAt: now, deadline: now + 300,
            users: names.map { UserReference(screenName: $0, accountID: accountID) }, maxConnections: maxConnections,
            nextParts: nextParts)
        world.answer(.leases([lease]))
    }

    var rows: [CheckResult] { reports.flatMap(\.results) }
    var related: [String] { rows.flatMap { $0.list?.related ?? [] }.map(\.screenName) }
    var parts: [Int] { rows.compactMap(\.list?.number) }
    var outcomes: [Verdict] { rows.filter { $0.list?.isLast == true }.map(\.verdict) }
    /// `listSize/hidden` of each row, with `-` for a count that is missing.
    var counts: [String] {
        rows.map { row in ["listSize", "hidden"].map { row.details[$0]?.text ?? "-" }.joined(separator: "/") }
    }
    private var isWaitingForCache: Bool {
        ((try? JSONCoding.encode(world.saved)).map { String(decoding: $0, as: UTF8.self) } ?? "").contains("notBefore")
    }
    var isReleased: Bool { reports.last?.release == true }

    static func names(_ range: Range<Int>) -> [String] { range.map { "u\($0)" } }

    /// The checker writes a list, or a part of one.
    mutating func write(_ name: String, _ range: Range<Int>, number: Int? = nil, isLast: Bool = true) {
        let part = ListPart(Self.names(range).map { UserReference(screenName: $0) }, number: number, isLast: isLast)
        world.give(.found(run: "a", CheckResult(screenName: name, outcome: .listed, list: part)))
    }

    /// The cluster accepts all reports.
    mutating func deliver() {
        while let report = world.reports.first?.report {
            reports.append(report)
            let left = users - outcomes.count
            let state = left == 0 ? "done" : report.release ? "released" : "open"
            world.answer(.received(Receipt(accepted: report.results.count, remaining: left, state: state)))
        }
    }

    /// Lets time pass while the cluster renews the lease. Fails if a renewal is missing.
    mutating func pass(minutes: Int) {
        var renewals = 0
        for _ in 0..<minutes {
            world.pass(60)
            guard world.waitingCalls.contains(.renew(lease: "a")) else { continue }
            renewals += 1
            world.answer(.renewed(Renewal(deadline: Date(timeIntervalSince1970: world.now + 300))))
        }
        #expect(renewals >= minutes / 5)
    }

    /// Runs the checker for as long as the volunteer asks for it without a wait.
    mutating func work(_ checker: some Checker, runs: Int = 200, delivering: Bool = true) async throws {
        for _ in 0..<runs {
            if delivering { deliver() }
            if isConcurrent { world.grantNothing() }
            // A short list is read again when the platform's cache has passed.
            if world.listJobs.isEmpty, isWaitingForCache { world.pass(31) }
            guard let run = world.listJobs.keys.min(), let job = world.listJobs.removeValue(forKey: run) else { return }
            let (inputs, feed) = AsyncStream.makeStream(of: VolunteerInput.self)
            do {
                try await checker.list(job) { feed.yield($0.input(for: run)) }
                feed.yield(.runEnded(run: run, failure: nil))
            } catch let failure as PlatformFailure {
                feed.yield(.platformFailed(run: run, failure))
            }
            feed.finish()
            for await input in inputs { world.give(input) }
        }
    }
}
