import ShardMessages
import TrustRules
import Values

/// Lowers the share of spot checks while the vouched clients cannot keep up. What they cannot repeat is not given to others,
/// because allies would confirm each other.
///
/// The leader puts the shares into its entries, so these rules can change without a state version.
struct SpotCheckPolicy: UsesTrust {
    /// The share falls to one in this many parts of its setting.
    private static let lowestShare: Int = 5
    /// The vouched clients are behind if more spot checks wait in one shard, and one has waited this long.
    private static let backlog: Int = 18, backlogSeconds: Int = 3
    /// In a smaller crew, each has so large a part of the list that too many rare lies would pass.
    private static let smallestCrew: Int = 12

    let stores: Stores

    /// O(held buckets).
    var loweredShares: [SpotCheckShare] {
        context.configuration.services.filter(areRootsBehind).map {
            SpotCheckShare(service: $0.name, share: $0.settings.spotCheckShare / Self.lowestShare)
        }
    }

    private func areRootsBehind(in service: Service) -> Bool {
        Pacing.applies(to: service, in: context) && hasBacklog(in: service.name)
            && trust.statuses.workers(in: [service.name]) >= Self.smallestCrew
            && trust.statuses.crew(of: service.name).hasRoot
    }

    private func hasBacklog(in service: ServiceName) -> Bool {
        let overdue: Int64 = context.now.adding(seconds: -Self.backlogSeconds).milliseconds
        var waiting: Int = 0
        for entry in HeldUsers(stores: stores).entries(of: service, lane: .normal)
        where trust.confirmations.voters[entry.first]?.isSpotCheck == true {
            // The first one is the oldest.
            guard waiting > 0 || entry.epoch <= overdue else { return false }
            waiting += entry.waiting
            if waiting > Self.backlog { return true }
        }
        return false
    }
}
