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
        func name(_ account: Int) -> String { folded.contains(".") ? "demo-\(account).example" : "demo_\(account)" }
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
