import CheckClient
import Testing

import struct Values.PlatformTerms

@Suite("A platform's checker leaves a service with its own checker alone")
struct OwnCheckerTests {
    private func world(service: String? = nil, offered: String...) -> VolunteerWorld {
        var world = VolunteerWorld()
        world.volunteer = Volunteer(VolunteerConfiguration(service: service, keyPrefix: "run", seed: 1, platform: .x))
        world.give(.start)
        world.answer(.registered)
        world.answer(.services(offered.map { OfferedService(name: $0, platform: "x") }))
        return world
    }

    @Test("it takes no lease of one that is named, but not offered")
    func named() {
        let world = world(service: "chats", offered: "dmcheck")
        #expect(world.calls.isEmpty)
        #expect(String(describing: world.outcome).contains("ownChecker"))
    }

    @Test("it gives a lease back if the setting has changed since the listing")
    func changedMeanwhile() {
        var world = world(offered: "chats", "dmcheck")
        world.answer(.leases([]))
        var lease = world.lease("a", users: 3)
        lease.service = "chats"
        lease.ownChecker = true
        world.answer(world.grant(lease))
        #expect(world.begun == [])
        #expect(world.reports.first?.report == Report(results: [], release: true))
        for _ in 0..<3 {
            world.pass(2)
            #expect(world.leaseRequests.map(\.request.service) == ["dmcheck"])
            world.grantNothing()
        }
    }
}
