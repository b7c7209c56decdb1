import SeededRandom
import ShardMessages
import TrustRules
import Values

/// The rules that keep a crew's look-ups for new accounts, so that each volunteer makes a job faster.
///
/// Trust accepts all that a client has reported before, in a crew of any size and also after a difference. The rules are for
/// verdicts. A job has few lists, and with these rules too many wrong ones would pass.
struct Pacing: UsesTrust {
    /// The most results of one newcomer's lease that go into one other lease: half of what its trust needs.
    static let newcomerSample: Int = 25
    /// The first samples that volunteers take, beside a vouched client and without one.
    private static let sampleBesideRoot: Int = 3, sampleAlone: Int = 6
    /// Each sample costs a shard as much as many rows. So they grow by one for this many waiting buckets, up to a limit.
    private static let bucketsPerStep: Int = 8, sampleInCrowd: Int = 13
    /// Without a vouched client, how long the samples stay small. A slow crew would otherwise take hours to earn trust.
    private static let secondsAlone: Int = 60

    let service: Service
    let stores: Stores

    /// `nil` where the rules do not hold.
    init?(of name: ServiceName, stores: Stores) {
        guard let service = stores.context.service(name), Self.applies(to: service, in: stores.context) else {
            return nil
        }
        self.service = service
        self.stores = stores
    }

    static func applies(to service: Service, in context: ShardContext) -> Bool {
        context.version.includes(.endingWaits) && service.schema == .verdict && service.settings.trust == .sampled
    }

    /// The accounts of one request to the platform. A smaller lease costs its volunteer as much time.
    var smallestLease: Int { service.platform.definition.terms.usersPerRequest }

    /// Whether two camps oppose each other, and no vouched client decides. Trust then comes and goes, and only many
    /// comparisons show which camp is the larger.
    func isAmongCamps(_ crew: Crew) -> Bool { !crew.hasRoot && !trust.statuses.contested.isEmpty }

    /// Which of a trusted client's results from one lease are repeated.
    ///
    /// Their number hardly varies, so that no lease slips through by luck. Nothing takes a lease's first check away.
    ///
    /// - Parameters:
    ///   - seed: no client may know it.
    ///   - sampled: further results of the lease, which were repeated while its client was new. They count as spot checks.
    func spotChecks(among count: Int, sampled: Int = 0, seed: UInt64) -> Set<Int> {
        let whole: Int = ServiceSettings.wholeShare
        let full: Int = count * service.settings.spotCheckShare
        let lowered: Int? = context.spotCheckShares.first { $0.service == service.name }?.share
        let needed: Int = (count + sampled) * (lowered ?? service.settings.spotCheckShare) - sampled * whole
        let wanted: Int = min(full, max(whole, needed))
        let rounding: Int = Int(SplitMix64.mix(seed) % UInt64(whole))
        return Self.draw((wanted + rounding) / whole, among: count, seed: seed)
    }

    /// With the same seed, a larger draw contains a smaller one.
    static func draw(_ wanted: Int, among count: Int, seed: UInt64) -> Set<Int> {
        var order: [Int] = Array(0..<count)
        for index in order.indices.prefix(wanted) {
            let number: UInt64 = SplitMix64.mix(seed &+ UInt64(index + 1) &* SplitMix64.gamma)
            order.swapAt(index, index + Int(number % UInt64(count - index)))
        }
        return Set(order.prefix(wanted))
    }

    /// How many of a newcomer's waiting results a volunteer may take.
    ///
    /// No shard knows how many the newcomer's trust still needs, and an idle crew would repeat them all before the first
    /// comparison is counted. So they go out in small samples, one after the other. Those grow, in case the newcomer earns no
    /// trust. Results that have waited long go out freely.
    func room(forHelpWith entry: ReadyBuckets.Entry, by voters: Voters, in crew: Crew, among buckets: Int) -> Int {
        let patience: Int = crew.hasRoot ? service.settings.leaseSeconds : Self.secondsAlone
        let hasWaited: Bool =
            HeldWait(entry).seconds(until: context.now) >= min(patience, service.settings.maxWaitSeconds / 2)
        guard !hasWaited, !isAmongCamps(crew) else { return entry.waiting }
        guard !voters.hasOpenSample else { return 0 }
        let first: Int = crew.hasRoot ? Self.sampleBesideRoot : Self.sampleAlone
        return max(first, min(buckets / Self.bucketsPerStep, Self.sampleInCrowd), (entry.count - entry.waiting) / 8)
    }
}
