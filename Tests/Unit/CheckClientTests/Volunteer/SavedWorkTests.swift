import CheckClient
import Foundation
import Testing

@Suite("What a volunteer knows after a restart")
struct SavedWorkTests {
    /// A volunteer that was killed when it had used up the platform's limit.
    private func killed() -> VolunteerWorld {
        var world = VolunteerWorld.working()
        world.answer(world.grant(world.lease("a", users: 180)))
        world.check("a", 170)
        #expect(world.volunteer.totals.checked == 180)
        return world
    }

    @Test("it knows how much of the platform's limit is used up")
    func limit() {
        let before = killed()
        var after = VolunteerWorld(saved: before.saved)
        after.now = before.now + 60
        after.give(.start)
        after.answer(.registered)
        after.answer(.leases([before.lease("a", users: 10)]))
        after.pass(830)
        #expect(after.begun.isEmpty)
        #expect(after.waits == [.window])
        after.pass(20)
        #expect(after.begun == ["a"])
    }

    @Test("a clock that was set back blocks it for no longer than a window")
    func clockSetBack() {
        let before = killed()
        var after = VolunteerWorld(saved: before.saved)
        after.now = before.now - 86400
        after.give(.start)
        after.answer(.registered)
        after.answer(.leases([]))
        after.pass(901)
        #expect(after.leaseRequests.count == 1)
    }

    @Test(
        "the lease of another process with the same profile is taken over only when it is dead"
    )
    func othersLeases() {
        var world = VolunteerWorld()
        let grantedAt = Date(timeIntervalSince1970: world.now)
        func listed(secondsLeft: Double, isSlow: Bool) -> VolunteerAnswer {
            .leases([
                Lease(
                    id: "other", service: "dmcheck", grantedAt: grantedAt,
                    deadline: Date(timeIntervalSince1970: world.now + secondsLeft),
                    state: secondsLeft > 0 ? "open" : "dead", slow: isSlow, users: [UserReference(screenName: "x")])
            ])
        }
        world.give(.start)
        world.answer(.registered)
        world.answer(listed(secondsLeft: 1200, isSlow: false))
        #expect(world.waits == [.others])
        #expect(world.leaseRequests.count == 1, "it requests its own lease")
        world.pass(1199)
        #expect(!world.waitingCalls.contains(.listLeases))
        world.pass(14)
        world.answer(listed(secondsLeft: 800, isSlow: true))
        #expect(world.saved.leases.isEmpty, "its checker answers at the end")
        world.pass(809)
        world.answer(listed(secondsLeft: -5, isSlow: true))
        #expect(world.saved.leases == ["other"])
        #expect(world.begun.isEmpty)
        world.answer(.renewed(Renewal(deadline: Date(timeIntervalSince1970: world.now + 1200))))
        #expect(world.begun == ["other"])
    }

    private func withProfile(_ body: (String) throws -> Void) throws {
        let folder = NSTemporaryDirectory() + "dmcheck-\(UUID().uuidString)"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try body(folder + "/me.json")
    }

    private let work = SavedWork(leases: ["a", "b"], lookups: [.init(at: 1_800_000_000.25, count: 180)])

    @Test("the next process finds what the last one saved")
    func file() throws {
        try withProfile { profile in
            var file: SavedWorkFile? = try SavedWorkFile(beside: profile)
            #expect(file?.found == SavedWork())
            #expect(file?.save(SavedWork(leases: Array(repeating: "long", count: 50))) == true)
            #expect(file?.save(work) == true)
            file = nil
            #expect(try SavedWorkFile(beside: profile).found == work)
        }
    }

    @Test("concurrent processes have separate files, and the next process reads both")
    func together() throws {
        try withProfile { profile in
            var files = [try SavedWorkFile(beside: profile), try SavedWorkFile(beside: profile)]
            #expect(files[1].found == SavedWork())
            files[0].save(work)
            files[1].save(SavedWork(leases: ["c"]))
            files = []
            #expect(try SavedWorkFile(beside: profile).found.leases == ["a", "b", "c"])
            #expect(
                try SavedWorkFile(beside: profile).found.leases == ["a", "b", "c"], "the files are merged into one")
        }
    }

    @Test("a copy of the file counts for the platform's limit, not for the leases")
    func copy() throws {
        try withProfile { profile in
            let file = try SavedWorkFile(beside: profile)
            file.save(work)
            try FileManager.default.copyItem(atPath: profile + ".state", toPath: profile + "-copy.state")
            #expect(try SavedWorkFile(beside: profile + "-copy").found == SavedWork(lookups: work.lookups))
        }
    }

    @Test("a file of an earlier release opens, and from then on a change to any byte is detected")
    func checksum() throws {
        try withProfile { profile in
            let path = URL(fileURLWithPath: profile + ".state")
            let result = #"{"at":5,"result":{"screenName":"ann","verdict":"dm"}}"#
            try Data(#"{"file":"1:2","work":{"leases":[],"lookups":[],"paidResults":[\#(result)]}}"#.utf8).write(
                to: path)
            for _ in 1...2 {
                #expect(try SavedWorkFile(beside: profile).found.paidResults?.map(\.result.screenName) == ["ann"])
            }
            let intact = try Data(contentsOf: path)
            for place in intact.indices {
                var bytes: Data = intact
                bytes[place] ^= 1
                try bytes.write(to: URL(fileURLWithPath: "\(profile)\(place).state"))
                let file = try SavedWorkFile(beside: "\(profile)\(place)")
                #expect(file.found == SavedWork())
                #expect(file.warning?.contains("is damaged") == true)
            }
        }
    }

    @Test("a daily limit on paid look-ups refuses a file that is in use or damaged, also when it is tried again")
    func wholeCount() throws {
        try withProfile { profile in
            var other: SavedWorkFile? = try SavedWorkFile(beside: profile, needsWholeCount: true)
            #expect(throws: ClientError.self) { try SavedWorkFile(beside: profile, needsWholeCount: true) }
            #expect(other?.save(work) == true)
            other = nil
            #expect(try SavedWorkFile(beside: profile, needsWholeCount: true).found == work)

            try "{".write(toFile: profile + ".state", atomically: false, encoding: .utf8)
            for _ in 1...2 {
                let error = #expect(throws: ClientError.self) {
                    try SavedWorkFile(beside: profile, needsWholeCount: true)
                }
                #expect(error?.description.contains("is damaged") == true)
            }
        }
    }

    @Test("a damaged file is ignored")
    func damaged() throws {
        try withProfile { profile in
            try "{\"file\":".write(toFile: profile + ".state", atomically: false, encoding: .utf8)
            #expect(try SavedWorkFile(beside: profile).found == SavedWork())
        }
    }
}
