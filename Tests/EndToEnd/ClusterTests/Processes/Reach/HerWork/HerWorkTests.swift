import TestConditions
import Testing

extension RealNodes {
    @Suite("An organiser's ordinary steps over some months, without --force")
    struct HerWorkTests {
        @Test("nothing that she has typed is lost, and no work list has a person who has refused")
        func I29_ordinarySteps() async throws {
            try await Seeds.each(2, from: 1) { seed in
                try await RandomWorld.with(seed: Int(seed), accounts: 20) { world in
                    let organiser = try Organiser(in: world, seed: seed)
                    defer { organiser.computer.switchOff() }
                    try await organiser.live(months: 3, stepsPerMonth: 5)
                    let tally: Organiser.Tally = organiser.tally
                    try Seeds.requireActivity(
                        tally.done > tally.refused && tally.fromFiles >= 1 && tally.fromDatasets >= 3
                            && tally.answered >= 1, "\(tally)")
                }
            }
        }
    }
}
