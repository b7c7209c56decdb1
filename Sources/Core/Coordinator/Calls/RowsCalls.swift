import ShardMessages
import Values

/// Adds users, and marks them if asked. A longer import comes as several calls.
package struct AddUsersCall: RowsCall {
    package typealias Answer = UserTally

    package let users: [UserReference]
    package let marking: Marking?
    let replacesAccounts: Bool

    package init(_ users: [UserReference], mark marking: Marking?, replacingAccounts: Bool = false) {
        (self.users, self.marking, replacesAccounts) = (users, marking, replacingAccounts)
    }

    var names: [ScreenName] { users.map(\.screenName) }

    func command(for rows: [Int]) -> Command {
        .addUsers(rows.map { users[$0] }, mark: marking, replacingAccounts: replacesAccounts)
    }
}

/// Stores known answers, which must suit the service.
package struct AddKnownCall: RowsCall {
    package typealias Answer = UserTally

    let answers: [KnownAnswer]
    let service: ServiceName

    package init(_ answers: [KnownAnswer], for service: ServiceName) {
        (self.answers, self.service) = (answers, service)
    }

    var names: [ScreenName] { answers.map(\.user.screenName) }
    /// Every shard learns of known answers, so that the leases of all look alike.
    var reachesAllShards: Bool { true }

    func command(for rows: [Int]) -> Command { .addKnown(rows.map { answers[$0] }, service) }
}

extension RowsCall where Answer == UserTally {
    var emptySum: UserTally { UserTally() }

    func add(_ outcome: Outcome, of rows: [Int], to sum: inout UserTally) throws(Refusal) {
        guard case .added(let tally) = outcome else { throw .unexpectedReply }
        sum.added += tally.added
        sum.existing += tally.existing
        sum.marked += tally.marked
        sum.unsuitable += tally.unsuitable
        sum.checkedBefore += tally.checkedBefore
        sum.accountMismatches += tally.accountMismatches.map { rows[$0] }
        sum.blocked += tally.blocked.map { rows[$0] }
    }

    func sort(_ sum: inout UserTally) {
        sum.accountMismatches.sort()
        sum.blocked.sort()
    }
}

/// Marks the named users.
package struct MarkCall: RowsCall {
    package typealias Answer = MarkTally

    let names: [ScreenName]
    let marking: Marking

    package init(_ names: [ScreenName], _ marking: Marking) { (self.names, self.marking) = (names, marking) }

    var emptySum: MarkTally { MarkTally() }

    func command(for rows: [Int]) -> Command { .mark(rows.map { names[$0] }, marking) }

    func add(_ outcome: Outcome, of rows: [Int], to sum: inout MarkTally) throws(Refusal) {
        guard case .marked(let tally) = outcome else { throw .unexpectedReply }
        sum.add(tally)
    }

    func sort(_ sum: inout MarkTally) {
        (sum.unknown, sum.unsuitable) = (sum.unknown.inOrder(of: names), sum.unsuitable.inOrder(of: names))
    }
}

/// Queues the named users to be checked again.
package struct RecheckCall: RowsCall {
    package typealias Answer = RecheckTally

    let names: [ScreenName]
    let marking: Marking

    package init(_ names: [ScreenName], _ marking: Marking) { (self.names, self.marking) = (names, marking) }

    var emptySum: RecheckTally { RecheckTally() }

    func command(for rows: [Int]) -> Command { .recheck(rows.map { names[$0] }, marking) }

    func add(_ outcome: Outcome, of rows: [Int], to sum: inout RecheckTally) throws(Refusal) {
        guard case .rechecked(let tally) = outcome else { throw .unexpectedReply }
        sum.add(tally)
    }

    func sort(_ sum: inout RecheckTally) {
        (sum.unknown, sum.unsuitable) = (sum.unknown.inOrder(of: names), sum.unsuitable.inOrder(of: names))
    }
}

extension MarkTally {
    package mutating func add(_ other: MarkTally) {
        marked += other.marked
        already += other.already
        unknown += other.unknown
        unsuitable += other.unsuitable
    }
}

extension RecheckTally {
    package mutating func add(_ other: RecheckTally) {
        requeued += other.requeued
        running += other.running
        unknown += other.unknown
        unsuitable += other.unsuitable
    }
}

extension [ScreenName] {
    /// These names, each once, in the order in which a request named them.
    package func inOrder(of names: [ScreenName]) -> [ScreenName] {
        var remaining = Set(self)
        return names.filter { remaining.remove($0) != nil }
    }
}
