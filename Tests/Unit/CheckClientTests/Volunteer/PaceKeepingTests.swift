import CheckClient
import Foundation
import Testing

import struct Values.PlatformTerms

@Suite("A volunteer keeps Bluesky's pace")
struct PaceKeepingTests {
    /// A volunteer, a cluster with one service, and a platform that answers after 300 ms, in virtual time.
    private struct Job {
        var world = VolunteerWorld()
        /// Every request with its time and users. A page has one user.
        var requests: [(at: Double, users: [String], isPage: Bool)] = []
        var reported = 0
        var mostUnreported = 0
        var leaseRequests: [LeaseRequest] = []
        var failure: (Int) -> PlatformFailure? = { _ in nil }
        private var due: [(at: Double, run: String, inputs: [VolunteerInput])] = []
        private var waiting: ArraySlice<String>
        private var open: [String: Int] = [:]
        private let sizes: [String: Int]
        private let count: Int, bucket: Int
        private let service: String
        private let start: Double

        /// - Parameter sizes: those of the lists, if the job is about lists.
        init(_ count: Int, sizes: [Int] = [], bucket: Int, isAlone: Bool = false) {
            waiting = (0..<count).map { "u\($0).example" }[...]
            (self.sizes, self.count, self.bucket) = (
                Dictionary(uniqueKeysWithValues: zip(waiting, sizes)), count, bucket
            )
            (service, start) = (sizes.isEmpty ? "dmcheck-bluesky" : "followers-bluesky", world.now)
            var configuration = VolunteerConfiguration(keyPrefix: "run", seed: 1, platform: .bluesky)
            (configuration.requestsPerSecond, configuration.isAlone, configuration.leaseSeconds) = (10, isAlone, 60)
            world.volunteer = Volunteer(configuration)
            world.give(.start)
        }

        var seconds: Double { world.now - start }
        var unleased: Int { waiting.count }

        mutating func run(for limit: Double = 3000) {
            while reported < count, seconds < limit, world.outcome == nil {
                while !world.calls.isEmpty { answer(world.calls.removeFirst()) }
                for (run, users) in exchange(&world.inChecker, with: [:]).sorted(by: { $0.key < $1.key }) {
                    send(run, users, isPage: false) { .found(run: run, CheckResult(screenName: $0, verdict: .dm)) }
                }
                for (run, job) in exchange(&world.listJobs, with: [:]).sorted(by: { $0.key < $1.key }) {
                    send(run, job.users, isPage: job.page != nil) { [sizes] in
                        .step(run: run, Self.step($0, sizes[$0] ?? 0, job.page), of: $0)
                    }
                }
                mostUnreported = max(mostUnreported, asked - reported)
                guard reported < count, let next = [due.first?.at, world.wakeAt].compactMap(\.self).min() else {
                    return
                }
                world.pass(max(0, next - world.now))
                while let first = due.first, first.at <= world.now {
                    due.removeFirst()
                    for input in first.inputs { world.give(input) }
                }
            }
        }

        private var asked: Int { requests.reduce(0) { $1.isPage ? $0 : $0 + $1.users.count } }

        private static func step(_ name: String, _ size: Int, _ page: ListJob.Page?) -> ListStep {
            guard let page else { return .account(id: "did:plc:\(name)", size: size) }
            let first = page.cursor.flatMap { Int($0) } ?? 0
            let end = min(size, first + 100)
            // One entry stands for the page.
            return .page(
                [UserReference(screenName: "e\(first).example")], read: end - first, next: end < size ? "\(end)" : nil)
        }

        private mutating func send(
            _ run: String, _ users: [UserReference], isPage: Bool, _ line: (String) -> VolunteerInput
        ) {
            let names = users.map(\.screenName)
            let inputs =
                failure(requests.count).map { [.platformFailed(run: run, $0)] } ?? names.map(line) + [
                    .runEnded(run: run, failure: nil)
                ]
            due.append((world.now + 0.3, run, inputs))
            requests.append((seconds, names, isPage))
        }

        private mutating func answer(_ call: (id: CallID, call: VolunteerCall)) {
            let answer: VolunteerAnswer
            let now = Date(timeIntervalSince1970: world.now)
            switch call.call {
            case .register: answer = .registered
            case .listServices:
                answer = .services([
                    OfferedService(name: service, schema: sizes.isEmpty ? "verdict" : "users", platform: "bluesky")
                ])
            case .listLeases: answer = .leases([])
            case .showLease: answer = VolunteerWorld.refusal("lease-gone", 410)
            case .renew: answer = .renewed(Renewal(deadline: now + 60))
            case .giveBack: answer = .givenBack
            case .lease(let request, _):
                leaseRequests.append(request)
                var leases: [Lease] = []
                while leases.count < request.count ?? 1, open.count < 10, let id = waiting.first {
                    let users = waiting.prefix(min(bucket, request.maxUsers ?? .max)).map {
                        UserReference(screenName: $0)
                    }
                    waiting.removeFirst(users.count)
                    open[id] = users.count
                    leases.append(
                        Lease(
                            id: id, service: service, grantedAt: now, deadline: now + 60, users: users,
                            maxConnections: sizes.isEmpty ? nil : 50_000, nextParts: [:]))
                }
                answer = .granted(
                    Grant(leases: leases, requested: 1, cap: 10, outstanding: open.count, retryAfterSeconds: 1))
            case .report(let lease, let report):
                let finished = report.results.count { $0.list?.isLast ?? true }
                let left = (open[lease] ?? 0) - finished
                reported += finished
                open[lease] = left == 0 || report.release == true ? nil : left
                answer = .received(
                    Receipt(
                        accepted: report.results.count, remaining: left, state: open[lease] == nil ? "done" : "open"))
            }
            world.give(.answer(call.id, answer))
        }

        /// The most requests in any ten seconds.
        var busiest: Int {
            requests.map { first in requests.count { (first.at..<first.at + 10).contains($0.at) } }.max() ?? 0
        }
    }

    @Test(
        "verdicts take the fewest requests, at the pace, whatever the size of a lease", arguments: [7, 180],
        [false, true])
    func verdicts(bucket: Int, isAlone: Bool) {
        var job = Job(2500, bucket: bucket, isAlone: isAlone)
        job.run()
        #expect(job.reported == 2500 && job.busiest <= 104)
        // Ten leases of seven fill no more than two requests at a time.
        #expect(job.requests.count <= (bucket == 7 ? 130 : 100) && job.seconds < (bucket == 7 ? 25 : 11))
        #expect(!isAlone || job.mostUnreported <= 180)
    }

    @Test("alone, it begins with the longest list, which then decides the time")
    func longestFirst() {
        var job = Job(60, sizes: Array(repeating: 250, count: 59) + [12_000], bucket: 175, isAlone: true)
        job.run()
        #expect(job.reported == 60 && job.requests.count == 3 + 59 * 3 + 120)
        #expect(job.requests.first(where: \.isPage)?.users == ["u59.example"] && job.seconds < 120 * 0.3 * 1.15)
    }

    @Test("in a crew it keeps the pace with short leases, and leaves long lists to the others")
    func crew() {
        var short = Job(200, sizes: Array(repeating: 250, count: 200), bucket: 4)
        short.run()
        #expect(short.reported == 200 && short.seconds < 1.1 * 608 / 10 && short.busiest <= 104)
        var long = Job(40, sizes: Array(repeating: 30_000, count: 40), bucket: 4)
        long.run(for: 80)
        #expect(long.requests.count > 750 && long.unleased >= 40 - 6)
        #expect(long.leaseRequests.allSatisfy { $0.leaseSeconds == 60 })
    }

    @Test("a rate limit pauses all requests, and those that fail together are one failure")
    func failures() {
        var limited = Job(1000, bucket: 180)
        limited.failure = { $0 == 10 ? .wait(seconds: 20) : nil }
        limited.run()
        let refused = limited.requests[10].at + 0.3
        #expect(
            limited.reported == 1000
                && !limited.requests.contains { $0.at > refused + 0.001 && $0.at < refused + 19.999 })
        var broken = Job(1000, bucket: 180)
        broken.failure = { $0 < 7 ? .temporary("502") : nil }
        broken.run()
        #expect(broken.reported == 1000 && broken.world.outcome == nil)
    }

    @Test("after a fifth of a job, its outlook is within 30 % of the time left")
    func outlook() throws {
        var job = Job(100, sizes: (0..<100).map { 40 * ($0 * 37 % 100) }, bucket: 175, isAlone: true)
        job.run(for: 41)
        let (outlook, then) = (job.world.volunteer.totals.outlook, job.seconds)
        let left = outlook.requestsLeft(verdicts: 0, lists: 100 - job.reported, on: .bluesky)
        let stated = try #require(outlook.seconds(for: left, after: then))
        job.run()
        #expect(abs(stated / (job.seconds - then) - 1) < 0.3 && job.reported == 100)
    }

    @Test("a user that it had to give back is not looked up again, and asking for such leases slows down")
    func offeredAgain() {
        var world = VolunteerWorld.working()
        world.answer(world.grant(world.lease("a", users: 2)))
        world.check("a", 1)
        world.endRun("a")
        var pauses: [Int] = []
        for _ in 0..<9 {
            world.answer(.received(Receipt(accepted: 0, remaining: 1, state: "released")))
            pauses.append(0)
            while world.leaseRequests.isEmpty, pauses[pauses.count - 1] < 100 {
                world.pass(1)
                pauses[pauses.count - 1] += 1
            }
            var again = world.lease("a", users: 2)
            again.users.removeFirst()
            world.answer(world.grant(again))
        }
        #expect(pauses == [0, 1, 1, 1, 2, 4, 8, 10, 10])
        #expect(world.begun == ["a"] && world.reports.first?.report.release == true)
    }
}
