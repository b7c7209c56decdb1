/// A call of the crawl. The chaos run sends it over HTTP, and the simulation gives it to a coordinator.
package enum CrawlCall: Hashable, Sendable {
    // Volunteers
    case register(client: Int)
    case lease(client: Int, CrawlService, key: String)
    case report(client: Int, lease: String, user: String, rows: [Row])
    case giveBack(client: Int, lease: String)

    // The operator
    case create(CrawlService)
    /// Adds a user and marks it for ``CrawlService/lists``.
    case add(String)
    case recheck([String], CrawlService)
    case delete(String, block: Bool)
    /// Reverts everything that the client has reported.
    case revert(client: Int)
    case undo(revert: String)
    case progress(revert: String)
    case reverts(client: Int)
    case counts(CrawlService)
    case user(String)
    case relations(String, Direction, cursor: [UInt8]?, limit: Int)

    package enum Row: Hashable, Sendable {
        case verdict(String)
        case part(Int, related: [String], isLast: Bool)
    }

    package enum Direction: String, Sendable { case out, `in` }
}

/// The outcome of a ``CrawlCall``.
package enum CrawlAnswer: Sendable {
    case done
    case leases([(id: String, users: [String])])
    case receipt(accepted: Int, replayed: Int, discarded: Int)
    case revert(id: String, isDone: Bool)
    case reverts(count: Int)
    /// The number of tasks that are neither done nor failed.
    case waiting(Int)
    case user(Account)
    case relations([Account.Relation], next: [UInt8]?)
    case notFound
    case leaseGone
    /// There was no answer, or one that says to try again. The call may still take effect.
    case retry
    /// Any other answer. The crawl makes no call that deserves one.
    case unexpected(String)
}

/// The services of the crawl. Users found in lists are marked for all three.
package enum CrawlService: String, Codable, CaseIterable, Sendable {
    case verdicts = "crawl-verdicts"
    /// Verdicts that need two clients, so that a revert can take a majority away.
    case pairs = "crawl-pairs"
    case lists = "crawl-lists"

    package var redundancy: Int { self == .pairs ? 2 : 1 }

    /// The numeric settings, by their names in the interface. Leases are short, and no task ever fails.
    package var settings: [(name: String, value: Int)] {
        [
            ("bucketSize", 3), ("leaseSeconds", 4), ("graceSeconds", 1), ("coolDownSeconds", 1), ("epochSeconds", 3),
            ("maxAttempts", 50), ("maxDepth", Island.maxDepth), ("redundancy", redundancy),
        ]
    }
}

/// What the cluster shows about a name. Times are milliseconds.
package struct Account: Codable, Sendable {
    package struct Verdict: Codable, Sendable {
        package var service: String
        package var verdict: String
        package var leases: [String]
        package var validFrom: Int64
        package var validTo: Int64?

        package init(service: String, verdict: String, leases: [String], validFrom: Int64, validTo: Int64?) {
            self.service = service
            self.verdict = verdict
            self.leases = leases
            self.validFrom = validFrom
            self.validTo = validTo
        }
    }

    package struct Relation: Codable, Hashable, Sendable {
        /// The account at the other end.
        package var other: String
        package var lease: String
        package var validFrom: Int64
        package var validTo: Int64?

        package init(other: String, lease: String, validFrom: Int64, validTo: Int64?) {
            self.other = other
            self.lease = lease
            self.validFrom = validFrom
            self.validTo = validTo
        }
    }

    /// The state of each service's task. `nil` if there is no such user.
    package var tasks: [String: String]?
    /// Oldest first.
    package var verdicts: [Verdict]
    package var outgoing: [Relation] = []
    package var incoming: [Relation] = []

    package init(tasks: [String: String]? = nil, verdicts: [Verdict] = []) {
        self.tasks = tasks
        self.verdicts = verdicts
    }

    func history(_ service: CrawlService) -> [Verdict] { verdicts.filter { $0.service == service.rawValue } }
}

/// A small cyclic graph with one seed. Names have the form `g_ISLAND_DEPTH_INDEX`.
///
/// A list names accounts of the next depth and the seed. So an account's depth does not depend on the order of reports.
package struct Island {
    static let maxDepth = 2
    /// The number of accounts at each depth. The last ones appear only in the lists of others.
    private static let widths = [1, 4, 5, 7]

    let number: Int

    /// Whether the name belongs to the crawl.
    package static func contains(_ name: String) -> Bool { name.starts(with: "g_") }

    static func depth(of name: String) -> Int { field(2, of: name) }

    /// The accounts that may appear in the user's list.
    static func candidates(for user: String) -> [String] {
        let (island, depth) = (Island(number: field(1, of: user)), depth(of: user))
        return island.names(at: depth + 1) + (depth > 0 ? [island.seed] : [])
    }

    var seed: String { names(at: 0)[0] }
    var names: [String] { Self.widths.indices.flatMap(names(at:)) }

    private func names(at depth: Int) -> [String] {
        (0..<(Self.widths.dropFirst(depth).first ?? 0)).map { "g_\(number)_\(depth)_\($0)" }
    }

    private static func field(_ position: Int, of name: String) -> Int {
        name.split(separator: "_").dropFirst(position).first.flatMap { Int($0) } ?? 0
    }
}
