/// A call of the ``Outreach``. The chaos run sends it over HTTP, and the simulation gives it to coordinators.
///
/// Datasets are given by name and accounts by id.
package enum OutreachCall: Hashable, Sendable {
    // Volunteers
    case register(client: Int)
    case lease(client: Int, key: String)
    case report(client: Int, lease: String, [LookUp])
    case privateLease(client: Int)
    case privateReport(client: Int, lease: String, Finding)

    // The operator
    /// Gives ``service`` its ``settings``.
    case configure
    case vouch(client: Int, Bool)
    /// Adds a dataset, unless there is one of its name.
    case add(Upload)
    case recheck(String)
    case progress(String)
    case read(String)
    case remove(String)
    case delete(account: String)
    case edit(String, account: String, Edit)
    case unmark(account: String)
    case marks

    package static let service: String = "dmcheck-bluesky"
    /// Leases are short, and no task ever fails.
    package static let settings: [(name: String, value: Int)] = [
        ("bucketSize", 5), ("leaseSeconds", 4), ("graceSeconds", 1), ("coolDownSeconds", 0), ("epochSeconds", 1),
        ("maxAttempts", 50),
    ]

    package struct Profile: Hashable, Sendable {
        package let name: String
        package let id: String
    }

    package struct Upload: Hashable, Sendable {
        package let name: String
        package let title: String
        package let senders: [String]
        /// The addresses of its groups.
        package let sources: [String]
        package let rows: [Profile]
    }

    package struct LookUp: Hashable, Sendable {
        /// The name in the lease.
        package let user: String
        package let verdict: String
        package let flags: [String]
        /// `nil` if the account is gone.
        package let profile: Profile?
    }

    /// A report under a private lease.
    package enum Finding: Hashable, Sendable {
        /// `nil` stands for a sender that is gone.
        case senders([Profile?])
        case ties([Ties])
        /// A page of the lease's group at this position, which is `nil` for a lone group. It is the only report that
        /// does not end its lease.
        case members([Profile], group: Int?)
        /// The lease's groups, in its order.
        case groups([Group])
        case nothing
    }

    /// The numbers are positions in the lease's senders.
    package struct Ties: Hashable, Sendable {
        package let account: String
        package let follows: [Int]
        package let followedBy: [Int]
        package let blocked: [Int]
    }

    package struct Group: Hashable, Sendable {
        package enum Ending: String, Sendable { case whole, cutShort, refused }

        /// With the id of its owner.
        package let address: String
        package let title: String
        /// `nil` if the lease asks only for the owner.
        package let ending: Ending?
    }

    /// Properties that are `nil` stay unchanged.
    package struct Edit: Hashable, Sendable {
        package var isTicked: Bool?
        package var text: String?
        package var revision: Int?
        package var isMarked: Bool?
    }
}

/// The outcome of an ``OutreachCall``.
package enum OutreachAnswer: Sendable {
    case done
    case leases([(id: String, users: [String])])
    case privateLease(PrivateLease?)
    /// The accounts that wait for anything, and those that wait for a verdict.
    case progress(waiting: Int, forVerdict: Int)
    case sheet(Sheet)
    case note(Note)
    case marks(Set<String>)
    case notFound, conflict, leaseGone
    /// There was no answer, or one that says to try again.
    case retry
    /// Any other answer. The outreach makes no call that deserves one.
    case unexpected(String)

    package struct PrivateLease: Sendable {
        package enum Kind: String, Sendable { case senders, ties, source, members }

        package let id: String
        package let kind: Kind
        /// In milliseconds, by the cluster's clock.
        package let deadline: Int64
        package let senders: [String]
        package let accounts: [String]
        package let sources: [String]

        package init(id: String, kind: Kind, deadline: Int64, senders: [String], accounts: [String], sources: [String])
        {
            self.id = id
            self.kind = kind
            self.deadline = deadline
            self.senders = senders
            self.accounts = accounts
            self.sources = sources
        }
    }

    /// What an operator can see of a dataset.
    package struct Sheet: Sendable {
        package var title: String
        /// The answer table. Each row has its cells under their headings.
        package var rows: [[String: String]]
        /// All changes, oldest first.
        package var history: [Change]
        /// The changes between the last two checks, and `byCanWrite`. A node computes these, so the simulation has none.
        package var latest: [Change]?
        package var byCanWrite: [String: Int]?

        package init(title: String, rows: [[String: String]], history: [Change]) {
            self.title = title
            self.rows = rows
            self.history = history
        }
    }

    /// A line of `changes`.
    package struct Change: Hashable, Sendable, CustomStringConvertible {
        package let account: String
        package let change: String
        package let to: String

        package init(account: String, change: String, to: String = "") {
            self.account = account
            self.change = change
            self.to = to
        }

        package var description: String { to.isEmpty ? change : "\(change) \(to)" }
    }

    package struct Note: Sendable {
        package let isTicked: Bool
        package let text: String
        package let revision: Int
        package let isMarked: Bool
        /// The texts of the other datasets, by their names.
        package let elsewhere: [String: String]

        package init(isTicked: Bool, text: String, revision: Int, isMarked: Bool, elsewhere: [String: String]) {
            self.isTicked = isTicked
            self.text = text
            self.revision = revision
            self.isMarked = isMarked
            self.elsewhere = elsewhere
        }
    }
}

/// Everything that is known about an ``Outreach``.
package struct OutreachRecord: Codable, Sendable {
    /// Counts of what was found to be right.
    package struct Tally: Codable, Hashable, Sendable {
        package var seasons: Int = 0
        package var months: Int = 0
        /// The months of a dataset whose default period of `changes` was compared.
        package var periods: Int = 0
        package var edits: Int = 0
        package var privateLeases: Int = 0
        /// Reports that were refused because their lease had passed to another volunteer.
        package var lateReports: Int = 0

        package init() {}
    }

    package var tally = Tally()
    var findings: [OutreachViolation] = []
    /// What the organiser waits for; `nil` when it has finished.
    var waitsFor: String? = "its first call"

    package init() {}

    package var violations: [OutreachViolation] {
        guard findings.isEmpty, let waitsFor else { return findings }
        return [OutreachViolation(.run, "the outreach did not end, and waits for \(waitsFor)")]
    }
}

/// A broken rule.
package struct OutreachViolation: Codable, Sendable, CustomStringConvertible {
    package enum Rule: String, Codable, Sendable {
        case membership, canWrite, changes, notes, marks, deletion
        case privateLeases = "private leases"
        /// The outreach got an answer that it should never get, or did not end.
        case run
    }

    package let rule: Rule
    package let text: String

    init(_ rule: Rule, _ text: String) {
        self.rule = rule
        self.text = text
    }

    package var description: String { "outreach, \(rule.rawValue): \(text)" }
}
