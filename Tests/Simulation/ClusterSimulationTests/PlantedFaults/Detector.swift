import ClusterSimulation
import PlantedFaults

/// A simulated run that reports violations if a fault is planted, and none without it.
struct Detector {
    /// Its name in the table of `Tests/Simulation/PlantedFaults.md`.
    let name: String
    /// The search tries the seeds from 1 to this one.
    let lastSeed: UInt64
    let run: (_ seed: UInt64, PlantedFault?) throws -> [String]

    /// Random failures. An error that ends the run counts as a violation.
    fileprivate static func random(_ name: String, _ scenario: Scenario) -> Detector {
        Detector(name: name, lastSeed: 40) { seed, fault in
            var scenario = scenario
            scenario.fault = fault
            do {
                return try scenario.run(seed: seed).violations
            } catch {
                return ["the run cannot go on: \(error)"]
            }
        }
    }

    /// A fixed order of events, which needs no search. An error fails the test.
    fileprivate static func schedule(_ name: String, _ run: @escaping (Schedules) throws -> [String]) -> Detector {
        Detector(name: name, lastSeed: 1) { try run(Schedules(seed: $0, fault: $1)) }
    }
}

extension PlantedFault {
    /// The rule of the workload that must find the fault. One that only fails to end does not count.
    var rule: String? {
        switch self {
        case .acceptPartsAgain: "exactly once"
        case .loseEarlierParts, .completeOnGiveBack, .keepRelationsOpen: "whole lists"
        case .loseIncoming: "both directions"
        case .deleteInOneShard: "deletion"
        case .loseDiscoveries, .forgetDepth, .forgetReceipts, .forgetGrants: "discovery"
        case .ignoreZones: "I22: the voters of the registry"
        case .keepUnwantedTasks: "I26"
        case .revertTooLittle, .ignoreUndo: "revert"
        case .openUnasked: "violated: a file opens only"
        case .loseRows: "datasets: in an export"
        case .dropNameless, .trustOlderLists: "accounts, unfollow"
        case .forgetNewNames: "accounts, names"
        case .deleteOneName: "accounts, deletion"
        case .keepRevertedIDs: "accounts, revert"
        case .forgetChanges: "outreach, changes"
        case .trustShortReadings: "outreach, membership"
        case .keepTitle: "outreach, deletion"
        case .ignoreRevisions: "outreach, notes"
        case .forgetMarks: "outreach, marks"
        case .expireTiesEarly: "outreach, private leases"
        default: nil
        }
    }

    /// The run that finds the fault. The switch has no `default`, so a fault without a test does not compile.
    var detector: Detector {
        switch self {
        case .answerBeforeCommit, .expireEarly, .grantTwice, .acceptEnded, .acceptStrangers, .countReplays, .forgetKeys,
            .omitLastSlot, .localDraw, .keepName, .forgetTombstone, .closeEarly, .keepVerdicts, .forgetHistory,
            .repeatEvents, .loseEvents, .acknowledgeBeforeDurable:
            .random("crashes", .shortened(.crashes))
        case .commitAlone: .random("partitions", .shortened(.partitions))
        case .skipFence, .answerBeforeCancels: .random("comingsAndGoings", .comingsAndGoings)
        case .promoteEarly, .inheritVotes, .drainForgetsRegistry, .placeByGossip:
            .random("changes", .shortened(.changes))
        case .acceptPartsAgain, .loseEarlierParts, .completeOnGiveBack, .keepRelationsOpen, .loseIncoming,
            .deleteInOneShard, .loseDiscoveries, .forgetDepth, .revertTooLittle, .ignoreUndo:
            .random("crawl", .shortened(.crawl))
        case .forgetReceipts, .forgetGrants:
            Detector(name: "InterruptedCrawl", lastSeed: 10) { try InterruptedCrawl(seed: $0, fault: $1).run() }
        case .ignoreZones:
            Detector(name: "drawnShape", lastSeed: 30) { seed, fault in
                var scenario = Scenario.drawnShape(seed: seed)
                scenario.fault = fault
                return try scenario.run(seed: seed).violations
            }
        case .loseRows, .keepUnwantedTasks: .random("datasets", .shortened(.datasets))
        case .dropNameless, .trustOlderLists, .forgetNewNames, .deleteOneName, .keepRevertedIDs:
            .random("accounts", .shortened(.accounts))
        case .forgetChanges, .trustShortReadings, .keepTitle, .ignoreRevisions, .forgetMarks, .expireTiesEarly:
            .random("calmOutreach", .impatient(.calmOutreach))
        case .forgetRenewals, .openUnasked: .random("silence", .shortened(.silence))
        case .trustOwnClock: .random("clocks", .shortened(.clocks))
        case .forgetCancel: .schedule("cancelBeforeGrant") { try $0.cancelBeforeGrant() }
        case .endLaterRegistrations: .schedule("lateUnregistration") { try $0.lateUnregistration() }
        case .readWithoutAsking: .schedule("readAtOldLeader") { try $0.readAtOldLeader() }
        }
    }
}

extension Scenario {
    /// A planted fault shows early, so a short run is enough.
    fileprivate static func shortened(_ scenario: Scenario) -> Scenario {
        var scenario = scenario
        scenario.length = min(scenario.length, .seconds(30))
        scenario.settling = .seconds(60)
        return scenario
    }

    /// No fault needs a private lease to expire.
    fileprivate static func impatient(_ scenario: Scenario) -> Scenario {
        var scenario = scenario
        scenario.waitsForDeadlines = false
        return scenario
    }
}
