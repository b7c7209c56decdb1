import struct Values.ScreenName

/// An offline checker with deterministic verdicts and lists (``DemoGraph``).
///
/// The verdict is derived from the 64-bit FNV-1a hash of the lower-case name, modulo 1000.
package struct DemoChecker: Checker {
    /// Every result says that it is made up.
    private static let flags: [String] = ["demo"]

    package init() {}

    package func check(
        _ users: [UserReference], say: @escaping @Sendable (CheckerLine) -> Void
    ) async throws {
        for user in users {
            let result = CheckResult(screenName: user.screenName, verdict: Self.verdict(of: user.screenName))
            say(.result(result.flagged(Self.flags)))
        }
    }

    package func list(_ job: ListJob, say: @escaping @Sendable (CheckerLine) async -> Void) async throws {
        for user in job.users {
            await say(.result(DemoGraph.shared.result(for: user.screenName, job.service.direction).flagged(Self.flags)))
        }
    }

    /// The verdict on a name: of 1000 names about 310 `dm`, 440 `non_dm`, 130 `protected`, 60 `nonexistent`,
    /// 40 `suspended` and 20 `unknown`.
    package static func verdict(of screenName: String) -> Verdict {
        switch hash(screenName.lowercased()) % 1000 {
        case ..<310: .dm
        case ..<750: .nonDM
        case ..<880: .protected
        case ..<940: .nonexistent
        case ..<980: .suspended
        default: .unknown
        }
    }

    /// FNV-1a (Fowler, Noll, Vo) over the bytes.
    package static func hash(_ text: String) -> UInt64 {
        text.utf8.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x0000_0100_0000_01B3 }
    }
}

/// The demo's social graph: the accounts `demo_0` to `demo_1999`, the same on every machine.
///
/// Both degrees follow a power law. About 3/k of the accounts follow k or more others. They prefer low numbers: the
/// chance of account n falls as n^(-2/3), which gives the numbers of followers the exponent 2.5.
package struct DemoGraph: Sendable {
    package static let shared = DemoGraph()
    package static let size = 2000
    /// The first accounts follow each other and are all public, so they are good places to start.
    private static let founders = 5

    private var followings = [[Int]](repeating: [], count: DemoGraph.size)
    private var followers = [[Int]](repeating: [], count: DemoGraph.size)

    private init() {
        var generator = SplitMix64(seed: 1)
        func draw(below bound: Int) -> Int { Int(generator.next() % UInt64(bound)) }
        for account in 0..<Self.size {
            var chosen = Set(0..<(account < Self.founders ? Self.founders : 0))
            for _ in 0..<1200 / (1 + draw(below: 400)) {
                let root = draw(below: 10_000)
                chosen.insert(root * root * root * Self.size / 1_000_000_000_000)
            }
            chosen.remove(account)
            followings[account] = chosen.sorted()
            for other in followings[account] { followers[other].append(account) }
        }
    }

    /// The row for a user. A name from outside the graph gets the list of an account chosen by its hash. The list of a
    /// Bluesky handle has handles: `demo-7.example`.
    package func result(for screenName: String, _ direction: ListDirection) -> CheckResult {
        let folded = screenName.lowercased()
        let name: (Int) -> String = (ScreenName(screenName)?.platform ?? .first).definition.madeUpName
        let hash = DemoChecker.hash(folded)
        let member = Int(folded.filter(\.isNumber)).flatMap { $0 < Self.size && name($0) == folded ? $0 : nil }
        let account = member ?? Int(hash % UInt64(Self.size))
        let outcome: Verdict =
            switch account < Self.founders ? 0 : hash % 101 {
            case ..<90: .listed
            case ..<96: .protected
            case ..<99: .nonexistent
            default: .suspended
            }
        let related = (direction == .followers ? followers : followings)[account]
        return CheckResult(
            screenName: screenName, outcome: outcome,
            list: ListPart(related.map { UserReference(screenName: name($0)) }))
    }
}
