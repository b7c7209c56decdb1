import ClusterSimulation
import PlantedFaults

extension PlantedFault {
    /// The rule of the crawl that must find it. A crawl that merely does not end has found nothing.
    var rule: String? {
        switch self {
        case .acceptPartsAgain: "exactly once"
        case .loseEarlierParts, .completeOnGiveBack, .keepRelationsOpen: "whole lists"
        case .loseIncoming: "both directions"
        case .deleteInOneShard: "deletion"
        case .loseDiscoveries, .forgetDepth: "discovery"
        case .revertTooLittle, .ignoreUndo: "revert"
        default: nil
        }
    }

    /// The name of the scenario that reveals the fault.
    var scenario: (name: String, scenario: Scenario) {
        switch self {
        case .answerBeforeCommit, .expireEarly, .grantTwice, .acceptEnded, .acceptStrangers, .countReplays, .forgetKeys,
            .omitLastSlot, .localDraw, .keepName, .forgetTombstone, .closeEarly, .keepVerdicts, .forgetHistory,
            .repeatEvents, .loseEvents, .acknowledgeBeforeDurable:
            ("crashes", .planted(.crashes))
        case .commitAlone: ("partitions", .planted(.partitions))
        // A paused or isolated leader answers before it learns about the new leader.
        case .readWithoutAsking: ("leaders", .planted(.leaders))
        case .skipFence, .forgetCancel, .answerBeforeCancels, .endLaterRegistrations:
            ("comings and goings", .comingsAndGoings)
        case .promoteEarly, .inheritVotes, .drainForgetsRegistry, .placeByGossip: ("changes", .planted(.changes))
        case .acceptPartsAgain, .loseEarlierParts, .completeOnGiveBack, .keepRelationsOpen, .loseIncoming,
            .deleteInOneShard, .loseDiscoveries, .forgetDepth, .revertTooLittle, .ignoreUndo:
            ("crawl", .planted(.crawl))
        case .forgetRenewals: ("silence", .planted(.silence))
        case .trustOwnClock: ("clocks", .planted(.clocks))
        }
    }
}

extension Scenario {
    /// The run is shorter than one without a planted fault.
    fileprivate static func planted(_ scenario: Scenario) -> Scenario {
        var scenario = scenario
        scenario.length = min(scenario.length, .seconds(30))
        scenario.settling = .seconds(60)
        return scenario
    }
}
