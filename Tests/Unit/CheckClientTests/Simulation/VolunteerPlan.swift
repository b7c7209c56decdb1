import CheckClient

import struct Values.PlatformTerms

enum Fault: CaseIterable {
    case lostRequest, lostAnswer, lateAnswer, refusal, forgottenClient, stepOfNodeClock
    case checkerFails, checkerHangs, checkerOmits, rateLimit
    case sleep, crash, stop, stepOfOwnClock
    case lostShard

    /// The most that it happens, in per cent of the calls, of the checker's runs, or of the intervals of ten seconds.
    fileprivate var highestPercent: Int {
        switch self {
        case .forgottenClient: 2
        case .stepOfNodeClock, .sleep, .crash, .stop, .checkerHangs: 12
        default: 30
        }
    }
}

enum SimulatedCheckerKind: CaseIterable {
    case programForVerdicts, programForLists, x, bluesky

    var platform: PlatformTerms? {
        switch self {
        case .programForVerdicts, .programForLists: nil
        case .x: .x
        case .bluesky: .bluesky
        }
    }
}

/// An account in one service, with the truth about it.
struct SimulatedAccount {
    enum Quirk {
        /// A checker's run ends with a failure when it gets to this account.
        case crashesChecker
        case cannotBeJudged
    }

    let number: Int
    /// `nil` if its verdict is wanted.
    var follows: Int?
    var quirk: Quirk?
    /// Whether its profile counts far more follows than its list has.
    var isListShort: Bool = false
    /// When it is added, in seconds from the start. Earlier accounts are leased first, and in buckets of their own.
    var addedAt = 0.0

    var name: String { "user\(number)" }
    var service: String { follows == nil ? "dmcheck" : "followings" }
    var verdict: Verdict { [.dm, .nonDM, .protected][number % 3] }

    func followed(_ range: Range<Int>) -> [UserReference] {
        range.map { UserReference(screenName: "f\(number)_\($0)") }
    }
}

/// Everything that a seed decides before its run begins.
struct VolunteerPlan {
    let seed: UInt64
    let kind: SimulatedCheckerKind
    var configuration: VolunteerConfiguration
    var accounts: [SimulatedAccount]
    var bucketSize = 180
    /// Few by default, so that small lists have several pages.
    var usersPerPage: Int = 12
    /// Whether a program reads all its users before it writes a result.
    var answersInBatches = false
    /// Whether a program goes on after an account on which it fails, and reports that at its end, as `http:` does.
    var failsAtEnd = false
    /// Behind a proxy that drops the `Date` header, the node's clock shows only when a client registers.
    var nodeShowsClock = true
    /// The pause that the node asks for when it has no work. It grows with the crowd.
    var retrySeconds: Double = 1
    /// That pause for the service of lists, if it has a crowd of its own.
    var retrySecondsOfLists: Double?
    /// Without a cool-down, as for a volunteer that is vouched for, it can get back at once what it gave back.
    var coolDownSeconds = 0.0
    var faultPercents: [Fault: Int] = [:]
    var secondsOfFaults = 0.0

    /// A plan without faults, and with the settings of `dmcheck work`.
    init(_ kind: SimulatedCheckerKind, verdicts: Int, seed: UInt64 = 1) {
        self.seed = seed
        self.kind = kind
        accounts = (0..<verdicts).map { SimulatedAccount(number: $0) }
        configuration = VolunteerConfiguration(
            service: kind == .programForLists ? "followings" : nil, keyPrefix: "", seed: seed, platform: kind.platform)
        configuration.leaseSeconds = Limits.shortLeaseSeconds
        configuration.requestsPerSecond = kind == .bluesky ? 10 : nil
        configuration.triesCheckerFirst = true
    }

    /// Each run has only some kinds of faults, so that a frequent one does not hide the others.
    init(seed: UInt64) {
        var random = SplitMix64(seed: seed)
        let kind = SimulatedCheckerKind.allCases[Int(seed % 4)]
        self.init(kind, verdicts: kind == .programForLists ? 0 : .random(in: 1...220, using: &random), seed: seed)

        for _ in 0..<(kind == .programForVerdicts ? 0 : Int.random(in: 1...8, using: &random)) {
            accounts.append(SimulatedAccount(number: accounts.count, follows: .random(in: 0...30, using: &random)))
        }
        for quirk in [SimulatedAccount.Quirk.crashesChecker, .crashesChecker, .cannotBeJudged] where random.happens(25)
        {
            accounts[.random(in: accounts.indices, using: &random)].quirk = quirk
        }

        bucketSize = random.happens(50) ? 180 : .random(in: 10...60, using: &random)
        answersInBatches = random.happens(50)
        nodeShowsClock = random.happens(70)
        secondsOfFaults = random.seconds(30...300)
        for fault in Fault.allCases where fault != .lostShard && random.happens(50) {
            faultPercents[fault] = .random(in: 1...fault.highestPercent, using: &random)
        }
        chooseSettings(using: &random)
        failsAtEnd = !answersInBatches && random.happens(40)

        // These are drawn last, so that the seeds that once failed keep their plans.
        if random.happens(50) {
            faultPercents[.lostShard] = .random(in: 1...Fault.lostShard.highestPercent, using: &random)
        }
        for place in accounts.indices { accounts[place].isListShort = random.happens(15) }
    }

    private mutating func chooseSettings(using random: inout SplitMix64) {
        if random.happens(25) { configuration.limit = .random(in: 60...200, using: &random) }
        if random.happens(8) { configuration.limitPerDay = .random(in: 150...300, using: &random) }
        if kind.platform == nil {
            configuration.workers = .random(in: 1...3, using: &random)
            configuration.speed = random.happens(30) ? 1 : 30
        } else if random.happens(30) {
            // As in `dmcheck check`.
            configuration.isAlone = true
            configuration.triesCheckerFirst = false
            configuration.leaseSeconds = nil
        }
    }
}
