import SeededRandom
import ShardMessages
import TrustRules
import Values

/// The rules that keep a crew's look-ups for new accounts, so that each volunteer makes a job faster.
///
/// Trust accepts all that a client has reported before, in a crew of any size and also after a difference. The rules are for verdicts. A job has few lists, and with these rules too many wrong ones would pass.
struct Pacing: UsesTrust {
    /// The share of spot checks falls to one in this many parts of its setting.
    private static let lowestShare: Int = 5
    /// The vouched clients have fallen behind if more spot checks wait in one shard, and one has waited this long.
    private static let backlog: Int = 18, backlogSeconds: Int = 3
    /// The most results of one newcomer's lease that go into one other lease: half of what its trust needs.
    static let newcomerSample: Int = 25
    /// Volunteers may take another sample each time that these seconds have passed. Beside a vouched client it is smaller.
    private static let sampleSeconds: Int = 3, sampleBesideRoot: Int = 6

    let service: Service
    let stores: Stores

    /// `nil` where the rules do not hold.
    init?(of name: ServiceName, stores: Stores) {
        guard stores.context.version.includes(.endingWaits), let service = stores.context.service(name),
            service.schema == .verdict, service.settings.trust == .sampled
        else { return nil }
        self.service = service
        self.stores = stores
    }

    /// The accounts of one request to the platform. A smaller lease costs its volunteer as much time.
    var smallestLease: Int { service.platform.definition.terms.usersPerRequest }

    /// Which of a trusted client's results from one lease are repeated.
    ///
    /// Their number hardly varies, so that no lease slips through by luck. What the vouched cannot repeat is not given to
    /// others, because allies would confirm each other: the share falls instead.
    ///
    /// - Parameter seed: no client may know it.
    func spotChecks(among count: Int, seed: UInt64) -> Set<Int> {
        let whole: Int = ServiceSettings.wholeShare
        let full: Int = count * service.settings.spotCheckShare
        let wanted: Int = areRootsBehind ? max(min(full, whole), full / Self.lowestShare) : full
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

    private var areRootsBehind: Bool {
        let overdue: Int64 = context.now.adding(seconds: -Self.backlogSeconds).milliseconds
        var waiting: Int = 0
        for entry in HeldUsers(stores: stores).entries(of: service.name, lane: .normal)
        where trust.confirmations.voters[entry.first]?.isSpotCheck == true {
            // The first one is the oldest.
            guard waiting > 0 || entry.epoch <= overdue else { return false }
            waiting += entry.waiting
            if waiting > Self.backlog { return trust.statuses.crew(of: service.name).hasRoot }
        }
        return false
    }

    /// How many of a newcomer's waiting results a volunteer may take.
    ///
    /// No shard knows how many the newcomer's trust still needs, and an idle crew would repeat them all before the first
    /// comparison is counted. So they go out slowly. Those that have waited for a whole lease go out freely.
    func room(forHelpWith entry: ReadyBuckets.Entry, hasRoot: Bool) -> Int {
        let seconds: Int = HeldWait(entry).seconds(until: context.now)
        guard seconds < min(service.settings.leaseSeconds, service.settings.maxWaitSeconds / 2) else {
            return entry.waiting
        }
        let samples: Int = 1 + seconds / Self.sampleSeconds
        let allowed: Int =
            hasRoot ? min(service.settings.trustAfter, Self.sampleBesideRoot * samples) : Self.newcomerSample * samples
        return max(0, allowed - (entry.count - entry.waiting))
    }
}
