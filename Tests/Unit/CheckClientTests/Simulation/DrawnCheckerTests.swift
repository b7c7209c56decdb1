import CheckClient
import TestConditions
import Testing

/// An own checker and its list, drawn by a seed.
private struct DrawnChecker {
    enum Failing: CaseIterable {
        case none, inARow, scattered
        /// On every leased account, as when the program cannot read one of their fields.
        case allLeased
        /// On the control too.
        case always
    }

    /// When the second list arrives, and an outage begins. The first list is answered by then.
    static let arrival: Double = 30

    var plan: VolunteerPlan
    let failing: Failing
    let keepsAnswers: Bool
    var outageSeconds: Double = 0

    init(seed: UInt64) {
        var random = SplitMix64(seed: seed)
        failing = Failing.allCases[Int(seed % 5)]
        keepsAnswers = random.happens(50)
        let isForLists = random.happens(25)
        let count = Int.random(in: 70...200, using: &random)

        plan = VolunteerPlan(isForLists ? .programForLists : .programForVerdicts, verdicts: 0, seed: seed)
        plan.accounts = (0..<count).map { SimulatedAccount(number: $0, follows: isForLists ? $0 % 10 : nil) }
        plan.configuration.speed = 1000
        plan.configuration.workers = .random(in: 1...4, using: &random)
        plan.coolDownSeconds = random.happens(50) ? 0 : 3600
        plan.bucketSize = [1, 4, 20, 180][.random(in: 0...3, using: &random)]
        plan.answersInBatches = random.happens(40)
        plan.failsAtEnd = !plan.answersInBatches && random.happens(50)

        switch failing {
        case .none, .inARow, .scattered: drawSecondList(using: &random)
        case .allLeased, .always: for place in 0..<count { plan.accounts[place].quirk = .crashesChecker }
        }
    }

    private mutating func drawSecondList(using random: inout SplitMix64) {
        // Without a first list the checker is on trial, which an outage or a longer row of failures would end.
        let isNewcomer = random.happens(25)
        let second = plan.accounts.indices.dropFirst(isNewcomer ? 0 : 5)
        let row = failing == .inARow ? Int.random(in: 1...(isNewcomer ? 40 : second.count - 10), using: &random) : 0
        if !isNewcomer, random.happens(70) { outageSeconds = random.seconds(1...(random.happens(50) ? 50 : 600)) }

        for place in second {
            let isInRow = place < second.startIndex + row
            plan.accounts[place].addedAt = Self.arrival - (isInRow ? 0.001 : 0)
            if isInRow || (failing == .scattered && random.happens(10)) { plan.accounts[place].quirk = .crashesChecker }
        }
    }

    func simulation() -> VolunteerSimulation {
        let simulation = VolunteerSimulation(plan)
        simulation.checker.keepsAnswers = keepsAnswers
        if outageSeconds > 0 { simulation.checker.outage = Self.arrival - 1..<Self.arrival + outageSeconds }
        if failing == .always { simulation.checker.failingRuns = 1...Int.max }
        return simulation
    }
}

/// A client that knew the truth would wait for the end of the outage, and then look each sound account up once.
@Suite("Whatever its checker does, a volunteer needs little more than one that knew the truth")
struct DrawnCheckerTests {
    private static let runsPerSeed: UInt64 = 20
    /// The simulated program's longest time for one account in a run of its own.
    private static let secondsPerLookUp: Double = 0.8

    @Test("its look-ups and its time are bounded, and it blames no sound account")
    func drawn() throws {
        try Seeds.each(isOptimised ? 10 : 1, from: 1, failedOnce: [21, 40]) { seed in
            for number in Seeds.block(seed, of: Self.runsPerSeed) {
                let drawn = DrawnChecker(seed: number)
                switch drawn.failing {
                case .none, .inARow, .scattered: checkWork(of: drawn, "run \(number)")
                case .allLeased, .always: checkExit(of: drawn, "run \(number)")
                }
            }
        }
    }

    private func checkExit(of drawn: DrawnChecker, _ run: Comment) {
        let simulation = drawn.simulation()
        simulation.run { !simulation.outcomes.isEmpty || simulation.seconds > 60 }

        let lookUps = simulation.checker.lookUps.values.reduce(0, +)
        let hasFailedControl = drawn.failing == .always && drawn.plan.kind == .programForVerdicts
        #expect("\(simulation.outcomes)".contains("does not give a single result"), run)
        #expect(lookUps <= (hasFailedControl ? 26 : 60), run)
        #expect(simulation.blamed == [], run)
        #expect(simulation.timeline.findings == [], run)
    }

    private func checkWork(of drawn: DrawnChecker, _ run: Comment) {
        let sound = Set(drawn.plan.accounts.filter { $0.quirk == nil }.map(\.name))
        let failing = Set(drawn.plan.accounts.map(\.name)).subtracting(sound)
        let simulation = drawn.simulation()
        simulation.run { simulation.cluster.answered.count == sound.count || simulation.seconds > 3 * 3600 }

        #expect(simulation.cluster.answered == sound, run)
        #expect(simulation.seconds <= longestTime(of: drawn, sound: sound.count, failing: failing.count), run)
        let lookUps = simulation.checker.lookUps.values.reduce(0, +)
        #expect(lookUps <= mostLookUps(of: drawn, sound: sound.count, failing: failing.count), run)
        #expect(simulation.blamed.subtracting(failing) == [], run)
        #expect(simulation.outcomes == [], run)
        #expect(simulation.timeline.findings == [], run)
    }

    private func longestTime(of drawn: DrawnChecker, sound: Int, failing: Int) -> Double {
        let knowing = DrawnChecker.arrival + drawn.outageSeconds + Self.secondsPerLookUp * Double(sound)
        // The end of an outage is noticed after as long again. A failing account costs three tries.
        var bound = knowing + drawn.outageSeconds + 15 + 4 * Double(failing)
        // A row of failing accounts looks like an outage for a minute.
        if drawn.failing == .inARow { bound += 60 }
        // After that minute it gives sound accounts back, and must wait for them.
        if drawn.outageSeconds > 55 { bound += max(120, drawn.plan.coolDownSeconds) }
        return bound
    }

    private func mostLookUps(of drawn: DrawnChecker, sound: Int, failing: Int) -> Int {
        guard failing > 0 || drawn.outageSeconds > 0 else { return sound }
        // A sound account may be in a large run that fails, and then in a small one.
        let repeated = min(2 * sound, 30 * (failing + drawn.plan.configuration.workers))
        let blindTries = Int(min(6 * drawn.outageSeconds, 130 + 0.6 * drawn.outageSeconds))
        let outage = drawn.keepsAnswers ? blindTries : min(blindTries, 45)
        // Failing accounts are tried again, ever more seldom, while the volunteer waits for sound ones.
        let waitsForCoolDown = drawn.outageSeconds > 55 && drawn.plan.coolDownSeconds > 0
        return sound + repeated + outage + (waitsForCoolDown ? 16 : 8) * failing
    }
}
