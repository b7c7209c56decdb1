/// The fair shares of all members.
///
/// Shares are proportional to weight, with two caps: a node holds one replica of a shard at most, and a zone at most
/// `zoneLimit`. The others divide what a capped member or zone cannot hold. This is the weighted max-min fair division
/// (Bertsekas and Gallager, *Data Networks*, 2nd edition, section 6.5.2).
struct FairShares {
    /// Replicas of each shard.
    let replicas: Int
    /// Maximum replicas of a shard in one zone: the smallest number that allows a placement.
    let zoneLimit: Int
    /// Each member's share of replicas.
    let holding: [FairShare]
    /// Each member's share of leaderships. It depends only on weight, because the caps never apply to it.
    let leading: [FairShare]
    /// The zone number of each member, and the member count of each zone.
    let zones: [Int]
    let population: [Int]

    /// `members` must not be empty.
    init(members: [HashRing.Member], shardCount: Int, replicationFactor: Int) {
        let replicas = min(replicationFactor, members.count)
        var numbers: [String: Int] = [:]
        var zones: [Int] = []
        var population: [Int] = []
        for member in members {
            let zone = numbers[member.zone] ?? population.count
            if zone == population.count {
                numbers[member.zone] = zone
                population.append(0)
            }
            population[zone] += 1
            zones.append(zone)
        }
        var limit = 1
        while population.reduce(0, { $0 + min($1, limit) }) < replicas { limit += 1 }
        self.replicas = replicas
        self.zones = zones
        self.population = population
        zoneLimit = limit
        let weights = members.map(\.weight)
        let total = weights.reduce(0, +)
        leading = weights.map { FairShare(numerator: shardCount * $0, denominator: total) }
        var filling = WaterFilling(
            weights: weights, zones: zones, zoneCount: population.count, total: shardCount * replicas,
            memberCapacity: shardCount, zoneCapacity: shardCount * limit)
        holding = filling.fill()
    }
}
