import Cryptography

import struct Values.AccountGroup
import struct Values.PlatformTerms

/// How far a group has been read. With the checksums of the members so far, it is all that a restart needs.
package struct GroupProgress: Codable, Hashable, Sendable {
    package enum Ending: Codable, Hashable, Sendable {
        case lastPage
        /// The platform keeps sending pages without new members.
        case circle
        /// The platform has refused a later page, for this reason.
        case refused(String)
    }

    package let group: FoundGroup
    fileprivate var cursor: String?
    package fileprivate(set) var members: Int = 0
    /// Members that are left out because they have opted out.
    package fileprivate(set) var hidden: Int = 0
    /// Consecutive pages without a new member.
    fileprivate var fruitlessPages: Int = 0
    package fileprivate(set) var ending: Ending?

    package init(_ group: FoundGroup) { self.group = group }

    /// Whether the platform has given far fewer members than it counts, or has not come to an end.
    package var isCutShort: Bool {
        switch ending {
        case nil: false
        case .lastPage: ListLength.isCutShort(shown: members + hidden, counted: group.size ?? 0)
        case .circle, .refused: true
        }
    }
}

/// Reads a group page by page. It waits out rate limits and failures, names each member once, and keeps within a limit.
package struct GroupReading: Sendable {
    /// The new members of a page, and the checksums of all its new entries.
    package typealias Step = (members: [GroupMember], checksums: [UInt64])

    /// The reading is given up when the platform has failed for this long.
    private static let patience: Duration = .seconds(90)
    /// How often in a row a request is retried after a failure that may cost money, and after a rate limit. Retries
    /// after a rate limit also go on until a whole window of the platform has passed.
    private static let costlyRepeats: Int = 3, waits: Int = 8

    private let source: any GroupSource
    private let terms: PlatformTerms
    private let isPatient: Bool
    private let clock: PersistentChecker.Stopwatch
    private let onWait: @Sendable (Double) -> Void
    /// The accounts that may still be paid for.
    package var allowance: Int?
    /// Members that came without a verdict. The allowance must also pay for looking them up.
    private var pendingLookups: Int = 0
    /// A hash of each member's id so far. Hashes do not name the members that have opted out.
    package var seen: Set<UInt64> = []

    /// - Parameters:
    ///   - limit: counts only on a platform that charges.
    ///   - isPatient: whether failed requests are repeated.
    ///   - onWait: is told the seconds of each wait for a rate limit.
    package init(
        from source: any GroupSource, terms: PlatformTerms, limit: Int?, isPatient: Bool = true,
        clock: PersistentChecker.Stopwatch = PersistentChecker.Stopwatch(), onWait: @escaping @Sendable (Double) -> Void
    ) {
        self.source = source
        self.terms = terms
        self.isPatient = isPatient
        self.clock = clock
        self.onWait = onWait
        allowance = terms.centsPerUser > 0 ? limit : nil
    }

    /// The form in which ``seen`` has an account.
    package static func hash(ofID id: String) -> UInt64 {
        SHA256.hash(Array(id.utf8)).prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    }

    package mutating func begin(_ group: AccountGroup.Kind) async throws -> GroupProgress {
        let found: FoundGroup = try await persist(size: 1) { [source] _ in try await source.find(group) }
        allowance = allowance.map { $0 - found.lookups }
        return GroupProgress(found)
    }

    /// Reads the next page; `nil` at the end of the group, and when the limit is reached.
    package mutating func next(_ progress: inout GroupProgress, withVerdicts: Bool) async throws -> Step? {
        guard progress.ending == nil, allowance ?? .max > pendingLookups else { return nil }
        let page: GroupPage
        do {
            page = try await persist(size: progress.group.pageSize) { [source, progress] size in
                try await source.page(of: progress.group, at: progress.cursor, size: size, withVerdicts: withVerdicts)
            }
        } catch let refusal as GroupRefusal where progress.members > 0 {
            // End the reading without an error, to keep the members that were read and perhaps paid for.
            progress.ending = .refused(refusal.description)
            return nil
        }
        allowance = allowance.map { max(0, $0 - page.members.count) }
        var step: Step = ([], [])
        for member in page.members {
            let checksum: UInt64 = Self.hash(ofID: member.id)
            guard seen.insert(checksum).inserted else { continue }
            step.checksums.append(checksum)
            if member.hasOptedOut { progress.hidden += 1 } else { step.members.append(member) }
        }
        if withVerdicts { pendingLookups += step.members.count { $0.result == nil } }
        progress.members += step.members.count
        progress.fruitlessPages = step.checksums.isEmpty ? progress.fruitlessPages + 1 : 0
        if page.next == nil {
            progress.ending = .lastPage
        } else if page.next == progress.cursor || progress.fruitlessPages >= Limits.emptyPages {
            progress.ending = .circle
        }
        progress.cursor = page.next
        return step
    }

    /// Retries a request for at most `size` accounts until it succeeds. A failed request that the platform may have
    /// charged for counts toward the limit.
    private mutating func persist<Answer>(size: Int, _ request: (Int) async throws -> Answer) async throws -> Answer {
        var failingSince: Duration = clock.now()
        var failures: Int = 0
        var costly: Int = 0
        var waits: Int = 0
        var waited: Double = 0
        while true {
            try Task.checkCancellation()
            let asked: Int = max(1, min(size, (allowance ?? .max) - pendingLookups))
            do { return try await request(asked) } catch let failure as PlatformFailure where isPatient {
                try Task.checkCancellation()
                if failure.mayBeCharged, terms.centsPerUser > 0 {
                    allowance = allowance.map { $0 - asked }
                    costly += 1
                }
                switch failure {
                case .wait(let seconds) where waits < Self.waits || waited <= Double(terms.windowSeconds):
                    waited += max(1, seconds)
                    onWait(seconds)
                    try await clock.sleep(.seconds(seconds))
                    failingSince = clock.now()
                    waits += 1
                case .temporary
                where clock.now() - failingSince < Self.patience && costly < Self.costlyRepeats && allowance ?? 1 > 0:
                    try await clock.sleep(.milliseconds(250) * (1 << min(failures, 4)))
                    failures += 1
                case .wait, .temporary, .permanent, .listsRefused: throw failure
                }
            }
        }
    }
}
