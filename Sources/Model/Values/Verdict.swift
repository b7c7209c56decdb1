import Coding

/// The result of one look-up. The raw values are stored in buckets: never renumber them.
@usableFromInline
package enum Verdict: UInt8, Hashable, Sendable, CaseIterable {
    /// The account accepts direct messages from the checker.
    case dm = 1
    /// The account does not accept them.
    case nonDM = 2
    /// The look-up came to no conclusion; it ends the task like any other.
    case unknown = 3
    /// There is no such account.
    case nonexistent = 4
    /// The account's posts are protected.
    case protected = 5
    /// The account is suspended.
    case suspended = 6
    /// The account's list of users was reported whole.
    case listed = 7
    /// The account's list is longer than the service allows.
    case skipped = 8

    /// The name in the interface.
    package var name: String {
        switch self {
        case .dm: "dm"
        case .nonDM: "non_dm"
        case .unknown: "unknown"
        case .nonexistent: "nonexistent"
        case .protected: "protected"
        case .suspended: "suspended"
        case .listed: "listed"
        case .skipped: "skipped"
        }
    }

    private static let names = allCases.map { (text: ShortText($0.name), verdict: $0) }

    /// The verdict of that name in the interface, if any.
    package init?(name: ShortText) {
        let names = Self.names
        guard let index = names.indices.first(where: { names[$0].text == name }) else { return nil }
        self = names[index].verdict
    }

    package init?(name: String) { self.init(name: ShortText(name)) }
}

extension Verdict: CodedByProxy {}

extension Verdict {
    /// The schema that introduced it. Later schemas may use it too.
    package var schema: Service.Schema {
        switch self {
        case .dm, .nonDM, .unknown, .nonexistent, .protected, .suspended: .verdict
        case .listed, .skipped: .users
        }
    }

    /// Whether the result is a `dm` found by an account that the user follows. Such a result says nothing about other
    /// senders.
    @inlinable
    package func isConditional(followsChecker: Bool) -> Bool { self == .dm && followsChecker }

    /// Whether the result answers the question. `unknown` does not, and a conditional `dm` leaves it to another client.
    @inlinable
    package func isConclusive(followsChecker: Bool) -> Bool {
        self != .unknown && !isConditional(followsChecker: followsChecker)
    }
}

/// The priority of a task.
package enum Lane: UInt8, Hashable, Comparable, Sendable, CaseIterable {
    case normal = 0
    case urgent = 1

    /// The name in the interface.
    package var name: String { self == .urgent ? "urgent" : "normal" }

    /// The lane of that name in the interface, if any.
    package init?(name: String) {
        guard name.utf8.count <= 6 else { return nil }
        switch name {
        case "normal": self = .normal
        case "urgent": self = .urgent
        default: return nil
        }
    }

    /// `normal` comes before `urgent`.
    package static func < (lhs: Lane, rhs: Lane) -> Bool { lhs.rawValue < rhs.rawValue }
}

extension Lane: CodedByProxy {}

/// Why a task failed. The raw values are stored: never renumber them.
package enum TaskFailure: UInt8, Hashable, Sendable, CaseIterable {
    /// Its leases expired too often under proven clients.
    case attempts = 0
    /// It was set apart and got no result within `maxWaitSeconds`.
    case noProvenClient = 1
    /// Repeated reports produced no verdict.
    case noAgreement = 2
    /// The name belongs to another account than the stored one: the operator corrects the id, or deletes the user.
    case accountMismatch = 3

    /// The name in the interface.
    package var name: String { "\(self)" }
}

extension TaskFailure: CodedByProxy {}

/// The stage of a task.
package enum TaskState: String, Hashable, Sendable, CaseIterable {
    case unmarked, pending, bucketed, leased, done, failed
}

extension TaskState: CodedByPosition {}
