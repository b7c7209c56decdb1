import Coding
import Values

/// A client's declared capacity. It counts users, not buckets, so a partly filled bucket uses less of it.
package struct Capability: Hashable, Sendable, PackedRecord {
    /// Users it can check in a window.
    package var usersPerWindow: Int
    /// The window's length.
    package var windowSeconds: Int
    /// Leases it wants to hold at once; `nil`: the service's `maxOutstanding`.
    package var maxBuckets: Int?
    /// The services it works for; `nil`: all.
    package var services: [ServiceName]?
    /// Whether it looks accounts up by their ids. The records that contain a capability store this bit themselves.
    package var byID: Bool = false

    /// The defaults apply to fields that a registration omits.
    package init(
        usersPerWindow: Int = CommonLimits.lookupsPerWindow, windowSeconds: Int = CommonLimits.lookupWindowSeconds,
        maxBuckets: Int? = nil, services: [ServiceName]? = nil
    ) {
        self.usersPerWindow = usersPerWindow
        self.windowSeconds = windowSeconds
        self.maxBuckets = maxBuckets
        self.services = services
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            usersPerWindow: coder.next(\.usersPerWindow), windowSeconds: coder.next(\.windowSeconds),
            maxBuckets: coder.next(\.maxBuckets), services: coder.next(\.services))
    }
}

/// Whether a client may take leases.
package enum ClientState: String, Hashable, Sendable, CaseIterable, CodedByPosition {
    case active, unregistered, throttled, quarantined
}

/// A fault that is counted against a client.
package enum ClientFault: UInt8, Hashable, Sendable, CaseIterable, CodedByProxy {
    /// A row for a user that is not in the bucket.
    case unassignedUser = 1
    /// Any call on another client's lease.
    case notOwnBucket = 2
    /// A lease id that was never this client's.
    case unknownBucket = 3
    /// A report whose whole body was refused.
    case malformed = 4

    /// Its name in the activity log. Replicas store and compare it, so it never changes.
    package var storedName: String {
        switch self {
        case .unassignedUser: "unassignedUser"
        case .notOwnBucket: "notOwnBucket"
        case .unknownBucket: "unknownBucket"
        case .malformed: "malformed"
        }
    }
}

/// A client as the API shows it.
package struct ClientRecord: Hashable, Sendable, PackedRecord {
    package var id: ClientID
    /// Its screen name as it was given.
    package var screenName: String
    /// Whether it may take leases.
    package var state: ClientState
    /// Why it is throttled or quarantined.
    package var reason: String?
    /// Never changes.
    package var firstRegisteredAt: Timestamp
    /// The last registration.
    package var lastRegisteredAt: Timestamp
    /// The time of the last recorded call.
    package var lastAccessAt: Timestamp
    package var capability: Capability
    package var statistics: ClientStatistics
    /// `nil` until the client used an invite or was compared.
    package var reliability: Reliability?
    /// Whether a service uses sampling or known answers. The agreement would then tell a client when it was checked.
    package var isAgreementSecret = false
    package var isVouched: Bool = false
    package var displayName: String?
    /// Whether an operator has reset it, and nobody has registered with its id since. From state version 15 on.
    package var isReset: Bool = false

    package init(
        id: ClientID, screenName: String, state: ClientState, reason: String?, firstRegisteredAt: Timestamp,
        lastRegisteredAt: Timestamp, lastAccessAt: Timestamp, capability: Capability, statistics: ClientStatistics
    ) {
        self.id = id
        self.screenName = screenName
        self.state = state
        self.reason = reason
        self.firstRegisteredAt = firstRegisteredAt
        self.lastRegisteredAt = lastRegisteredAt
        self.lastAccessAt = lastAccessAt
        self.capability = capability
        self.statistics = statistics
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        let (id, screenName) = try (coder.next(\.id), coder.next(\.screenName))
        let (hasReliability, isSecret): (UInt8, UInt8) = (0x80, 0x40)
        let (byID, isVouched, isNamed, isReset): (UInt8, UInt8, UInt8, UInt8) = (0x20, 0x10, 0x08, 0x04)
        let head = try coder.next {
            $0.state.position | hasReliability.when($0.reliability != nil) | isSecret.when($0.isAgreementSecret)
                | byID.when($0.capability.byID) | isVouched.when($0.isVouched) | isNamed.when($0.displayName != nil)
                | isReset.when($0.isReset)
        }
        var record = try Self(
            id: id, screenName: screenName, state: ClientState(position: head & 0x03), reason: coder.next(\.reason),
            firstRegisteredAt: coder.next(\.firstRegisteredAt), lastRegisteredAt: coder.next(\.lastRegisteredAt),
            lastAccessAt: coder.next(\.lastAccessAt), capability: coder.next(\.capability),
            statistics: coder.next(\.statistics))
        record.isAgreementSecret = head.has(isSecret)
        record.isReset = head.has(isReset)
        record.isVouched = head.has(isVouched)
        record.capability.byID = head.has(byID)
        record.reliability = try coder.next(if: head.has(hasReliability), \.reliability)
        record.displayName = try coder.next(if: head.has(isNamed), \.displayName)
        return record
    }
}

/// A client's counters. Always `assigned = done + released + held`.
package struct ClientStatistics: Hashable, Sendable, PackedRecord {
    /// Buckets granted to it.
    package var bucketsAssigned = 0
    /// Buckets that it finished.
    package var bucketsDone = 0
    /// Buckets that passed their deadline, each counted once. A dead bucket is still held until it is done or released.
    package var bucketsDead = 0
    /// Buckets that ended unfinished.
    package var bucketsReleased = 0
    /// Buckets with a live lease.
    package var bucketsHeld = 0
    /// Accepted results by verdict, in raw value order. Zero counts are omitted.
    package var usersByVerdict: [VerdictCount] = []
    /// Rows for users that were not in the bucket.
    package var unassignedUser = 0
    /// Calls on another client's lease.
    package var notOwnBucket = 0
    /// Calls on a lease that was never its own.
    package var unknownBucket = 0
    /// Reports refused whole.
    package var malformed = 0
    /// Users granted within the last window of the capability.
    package var usersInWindow = 0
    /// The results in `judged` that agreed with the verdict.
    package var agreeing = 0
    /// The client's results for verdicts that involved several clients.
    package var judged = 0

    package init() {}

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var counts = Self()
        counts.bucketsAssigned = try coder.next(\.bucketsAssigned)
        counts.bucketsDone = try coder.next(\.bucketsDone)
        counts.bucketsDead = try coder.next(\.bucketsDead)
        counts.bucketsReleased = try coder.next(\.bucketsReleased)
        counts.bucketsHeld = try coder.next(\.bucketsHeld)
        counts.unassignedUser = try coder.next(\.unassignedUser)
        counts.notOwnBucket = try coder.next(\.notOwnBucket)
        counts.unknownBucket = try coder.next(\.unknownBucket)
        counts.malformed = try coder.next(\.malformed)
        counts.usersInWindow = try coder.next(\.usersInWindow)
        counts.agreeing = try coder.next(\.agreeing)
        counts.judged = try coder.next(\.judged)
        counts.usersByVerdict = try coder.next(\.usersByVerdict)
        return counts
    }
}

/// The number of results with one verdict.
package struct VerdictCount: Hashable, Sendable, PackedRecord {
    package var verdict: Verdict
    package var count: Int

    package init(verdict: Verdict, count: Int) {
        self.verdict = verdict
        self.count = count
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(verdict: coder.next(\.verdict), count: coder.next(\.count))
    }
}

extension Verdict {
    /// Zero counters, indexed by raw value.
    package static let zeroCounts = [Int](repeating: 0, count: allCases.count + 1)
}

/// Lists of counters, one for each verdict. Older programs know fewer verdicts.
extension [Int] {
    /// The counters above zero, of a list that is indexed by raw value.
    package var verdictCounts: [VerdictCount] {
        Verdict.allCases.map { VerdictCount(verdict: $0, count: self[Int($0.rawValue)]) }.filter { $0.count > 0 }
    }

    /// Drops trailing zeros, down to one of the `lengths` that older programs write. So a new verdict changes no record
    /// until it is used, and replicas stay equal during an upgrade.
    package func trimmed(to lengths: Int...) -> [Int] {
        let used = lastIndex { $0 != 0 }.map { $0 + 1 } ?? 0
        return Array(prefix(lengths.first { $0 >= used } ?? used))
    }

    package func padded(to length: Int) -> [Int] { self + repeatElement(0, count: Swift.max(0, length - count)) }
}
