import struct Values.AccountGroup
import struct Values.AccountID
import enum Values.BlueskyPlatform

/// Reads the groups of a private lease side by side.
///
/// The cluster adds new rows in the order of the reports. So a group reports its pages only when the one before it has
/// ended, and keeps them until then.
package struct LeasedGroups: Sendable {
    /// What was found about a group, and the checksums of its members that have opted out.
    private typealias Outcome = (group: PrivateResults.Group, hidden: Set<UInt64>)

    /// A group that has kept so many pages waits for its turn. They take about a megabyte.
    private static let pagesAhead: Int = 100

    private let addresses: [String]
    private let source: any GroupSource
    private let withMembers: Bool
    private let isLastAttempt: Bool
    private let report: @Sendable (PrivateResults) async throws -> Void

    /// - Parameters:
    ///   - withMembers: if `false`, the groups are only looked up.
    ///   - isLastAttempt: whether a group for which the platform keeps failing counts as refused. Otherwise that failure
    ///     ends the reading of all groups.
    ///   - report: takes each page.
    package init(
        addresses: [String], source: any GroupSource, withMembers: Bool, isLastAttempt: Bool,
        report: @escaping @Sendable (PrivateResults) async throws -> Void
    ) {
        self.addresses = addresses
        self.source = source
        self.withMembers = withMembers
        self.isLastAttempt = isLastAttempt
        self.report = report
    }

    /// Returns the report that ends the lease.
    package func read() async throws -> PrivateResults {
        let outcomes: [Outcome] = try await withThrowingTaskGroup(of: (Int, Outcome).self) { tasks in
            var last: AsyncStream<Void>?
            for position in addresses.indices {
                let (ended, ending) = AsyncStream<Void>.makeStream()
                tasks.addTask { [last] in
                    let outcome: Outcome = try await read(at: position, after: last)
                    ending.finish()
                    return (position, outcome)
                }
                last = ended
            }
            var finished: [Int: Outcome] = [:]
            for try await (position, outcome) in tasks { finished[position] = outcome }
            return addresses.indices.compactMap { finished[$0] }
        }
        var results = PrivateResults()
        if withMembers { results.optedOut = Set(outcomes.flatMap(\.hidden)).count }
        if outcomes.count > 1 {
            results.groups = outcomes.map(\.group)
        } else if let lone = outcomes.first?.group {
            results.source = lone.source
            results.ending = lone.ending
            results.fault = lone.fault
        }
        return results
    }

    /// - Parameter previous: finishes when the group before this one has reported all its pages.
    private func read(at position: Int, after previous: AsyncStream<Void>?) async throws -> Outcome {
        var outcome: Outcome = (PrivateResults.Group(), [])
        var pages: [PrivateResults] = []
        func reportPages() async throws {
            if let previous { for await _ in previous {} }
            try Task.checkCancellation()
            for page in pages { try await report(page) }
            pages = []
        }
        do {
            guard let group = AccountGroup(address: addresses[position]), group.platform == .bluesky else {
                throw GroupRefusal("the volunteer's program does not know this kind of group")
            }
            var reading = GroupReading(from: source, terms: BlueskyPlatform.terms, limit: nil) { _ in }
            var progress: GroupProgress = try await reading.begin(group.kind)
            while withMembers, let (members, checksums) = try await reading.next(&progress, withVerdicts: false) {
                if members.count < checksums.count {
                    outcome.hidden.formUnion(Set(checksums).subtracting(members.map { GroupReading.hash(ofID: $0.id) }))
                }
                pages.append(page(of: members, at: position))
                if previous == nil || pages.count == Self.pagesAhead { try await reportPages() }
            }
            if withMembers { outcome.group.end(progress.isCutShort ? .cutShort : .whole, because: progress.shortfall) }
            outcome.group.source = progress.group.address
            outcome.group.title = String(progress.group.title.unicodeScalars.prefix(PrivateResults.titleLength))
        } catch let refusal as GroupRefusal {
            outcome.group.end(.refused, because: refusal.description)
        } catch PlatformFailure.temporary(let reason, _) where isLastAttempt {
            outcome.group.end(.refused, because: reason)
        }
        try await reportPages()
        return outcome
    }

    private func page(of members: [GroupMember], at position: Int) -> PrivateResults {
        var page = PrivateResults()
        page.group = addresses.count > 1 ? position : nil
        page.members = members.filter { AccountID($0.id) != nil }.map { member in
            var entry = PrivateResults.Member()
            entry.accountID = member.id
            entry.currentName = member.name
            return entry
        }
        return page
    }
}

extension PrivateResults.Group {
    fileprivate mutating func end(_ ending: PrivateResults.Ending, because fault: String?) {
        self.ending = ending.rawValue
        self.fault = fault.map { String($0.unicodeScalars.prefix(PrivateResults.faultLength)) }
    }
}

extension GroupProgress {
    /// Why the reading of the group is incomplete; `nil` if it is complete.
    fileprivate var shortfall: String? {
        if case .refused(let reason) = ending { return reason }
        return isCutShort ? "Bluesky gave \(members + hidden) of about \(group.size ?? 0) members" : nil
    }
}
