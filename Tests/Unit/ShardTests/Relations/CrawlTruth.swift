import SeededRandom
import ShardMessages
import Values

/// An account's list in one service.
struct ListKey: Hashable, Comparable, CustomStringConvertible {
    let service: ServiceName
    let account: String

    init(_ service: ServiceName, _ account: String) { (self.service, self.account) = (service, account) }

    var description: String { "\(service) \(account)" }
    static func < (lhs: ListKey, rhs: ListKey) -> Bool { lhs.description < rhs.description }
}

/// The platform of ``SteeredCrawl``, what volunteers have read from it, and a plain search. It knows nothing of shards.
struct CrawlTruth {
    enum Answer: Equatable {
        case list([String])
        case skipped(size: Int)
        case protected, optedOut, gone
    }

    struct Reading {
        let key: ListKey
        let answer: Answer
        let reader: Volunteer
        let month: Int
        var isReverted = false
    }

    struct Limits {
        var depth: Int
        var connections: Int
    }

    static let accounts = Crawl.names(0..<50)
    static let (lowLimit, highLimit) = (5, 9)

    /// Which services each service of lists feeds.
    let targets: [ServiceName: [ServiceName]]
    /// The platform gives too few of these accounts' follows.
    private(set) var short: Set<String> = []
    private(set) var month = 0
    var readings: [Reading] = []
    private var lists: [ListKey: [String]] = [:]
    private var refusals: [String: Answer] = [:]

    var services: [ServiceName] { targets.keys.sorted() }

    init(targets: [ServiceName: [ServiceName]], using random: inout SplitMix64) {
        self.targets = targets
        short = Set(Self.accounts.filter { _ in Int.random(in: 0..<15, using: &random) == 0 })
        change(Self.accounts, using: &random)
    }

    mutating func beginNextMonth(using random: inout SplitMix64) {
        month += 1
        change(
            Self.accounts.filter { !short.contains($0) && Int.random(in: 0..<3, using: &random) == 0 }, using: &random)
    }

    private mutating func change(_ accounts: [String], using random: inout SplitMix64) {
        for account in accounts {
            for service in services {
                let length =
                    [0, 2, 3, 3, 4, 4, Self.lowLimit + 2, Self.highLimit + 2].randomElement(using: &random) ?? 0
                let others = Self.accounts.filter { $0 != account }.shuffled(using: &random)
                lists[ListKey(service, account)] = Array(others.prefix(length))
            }
            refusals[account] = [0: .protected, 1: .optedOut][Int.random(in: 0..<20, using: &random)]
        }
    }

    func answer(for key: ListKey, limit: Int) -> Answer {
        guard let list = lists[key] else { return .gone }
        return refusals[key.account] ?? (list.count > limit ? .skipped(size: list.count) : .list(list))
    }

    // MARK: What was read

    func validReadings(of key: ListKey) -> [Reading] { readings.filter { $0.key == key && !$0.isReverted } }

    /// Whether a crawl with this limit must read the list, if it gets there.
    func isMissing(_ key: ListKey, limit: Int) -> Bool {
        guard let last = validReadings(of: key).last, last.month == month else { return true }
        if case .skipped(let size) = last.answer { return size <= limit }
        return false
    }

    func state(of key: ListKey) -> ListState? {
        switch validReadings(of: key).last?.answer {
        case .list: short.contains(key.account) ? .short : .read
        case .skipped: .skipped
        case .protected, .optedOut, .gone: .unavailable
        case nil: nil
        }
    }

    /// Each entry of each account's last list.
    var edges: [String] {
        var last: [ListKey: [String]] = [:]
        for reading in readings where !reading.isReverted {
            if case .list(let names) = reading.answer { last[reading.key] = names }
        }
        return last.flatMap { key, names in names.map { "\(key) \($0)" } }.sorted()
    }

    /// The accounts that were gone or had opted out at their last reading, in any service.
    var absent: [String] {
        var last: [String: Answer] = [:]
        for reading in readings where !reading.isReverted { last[reading.key.account] = reading.answer }
        return last.filter { $0.value == .optedOut || $0.value == .gone }.keys.sorted()
    }

    // MARK: The search

    /// The names that a new reading of the list would lead to.
    func names(in key: ListKey, limit: Int) -> [String] {
        if case .list(let names) = answer(for: key, limit: limit) { names } else { [] }
    }

    /// The depth of everything that a new crawl reaches.
    func search(from seeds: Set<String>, _ limits: Limits) -> [ListKey: Int] {
        search(from: seeds, depth: limits.depth) { names(in: $0, limit: limits.connections) }
    }

    /// The same, and through all that was reported this month, lies included.
    func searchWithReports(from seeds: Set<String>, _ limits: Limits) -> [ListKey: Int] {
        var reported: [ListKey: [String]] = [:]
        for reading in readings where reading.month == month {
            if case .list(let names) = reading.answer { reported[reading.key, default: []] += names }
        }
        return search(from: seeds, depth: limits.depth) {
            names(in: $0, limit: limits.connections) + reported[$0, default: []]
        }
    }

    private func search(from seeds: Set<String>, depth limit: Int, names: (ListKey) -> [String]) -> [ListKey: Int] {
        var queue = seeds.sorted().map { ListKey(.followings, $0) }[...]
        var depths = Dictionary(uniqueKeysWithValues: queue.map { ($0, 0) })
        while let key = queue.popFirst(), let depth = depths[key], depth < limit {
            for target in targets[key.service] ?? [] {
                for next in names(key).map({ ListKey(target, $0) }) where depths[next] == nil {
                    depths[next] = depth + 1
                    queue.append(next)
                }
            }
        }
        return depths
    }
}
