import HashRing
import ShardStore

/// Plants faults from outside the rules. It changes commands and events on their way into a shard, answers on their way
/// out, or the tables after a command.
///
/// A machine without planted faults never calls it.
struct Saboteur {
    private let machine: ShardMachine
    private let faults: [PlantedFault]

    init(_ machine: ShardMachine) {
        self.machine = machine
        faults = PlantedFault.allCases.filter(machine.context.faults.contains)
    }

    func apply(_ command: Command) throws -> Outcome {
        for fault in faults {
            if let outcome = try apply(command, with: fault) { return outcome }
        }
        return try machine.apply(command)
    }

    func answer(_ query: Query) throws -> QueryResult {
        let query = try faults.reduce(query) { try change($0, with: $1) }
        return try faults.reduce(machine.answer(query)) { change($0, to: query, with: $1) }
    }

    // MARK: Commands

    /// Returns `nil` if the command is still to be applied as it is.
    private func apply(_ command: Command, with fault: PlantedFault) throws -> Outcome? {
        switch (fault, command) {
        case (.expireEarly, .configure(var configuration)):
            for index in configuration.services.indices { configuration.services[index].settings.graceSeconds = 0 }
            return try machine.apply(.configure(configuration))
        case (.forgetCancel, .cancel(let lease, _)):
            return try machine.users.leases.find(lease) == nil ? .fenced(granted: nil) : nil
        case (.localDraw, .grant):
            machine.context.begin(stamp: machine.context.now, seed: RandomSeed(rawValue: UInt128(machine.statements)))
            return nil
        case (.forgetKeys, .reserve): return try apply(command, then: "DELETE FROM keys")
        case (.forgetTombstone, .deleteUser): return try apply(command, then: "DELETE FROM tombstones")
        case (.forgetHistory, .recheck): return try apply(command, then: "UPDATE tasks SET previous = NULL")
        case (.keepName, .deleteUser(let name)):
            guard let uid = try machine.users.users.find(name)?.uid else { return nil }
            return try apply(command, then: "UPDATE users SET name = '\(name.folded)' WHERE uid = \(uid)")
        case (.countReplays, .report(let lease, _, _, _, _)): return try countReplays(of: command, under: lease)
        case (.acceptStrangers, .report(let id, _, _, let rows, let release)):
            guard let lease = try machine.users.leases.find(id) else { return nil }
            return try machine.apply(.report(id, lease.client, lease.secret, rows: rows, release: release))
        case (.repeatEvents, .inbox(let source, let first, let events)):
            let known = machine.channels.covered(source, first: first, count: events.count) ?? 0
            for event in events.prefix(known) { try machine.take(event, from: source) }
            return nil

        case (.loseEarlierParts, .report(let lease, let client, let secret, let rows, let release)):
            return try machine.apply(.report(lease, client, secret, rows: rows.map(emptied), release: release))
        case (.completeOnGiveBack, .giveBack(let lease, _, _)):
            try completeLists(of: lease)
            return nil
        case (.deleteInOneShard, .graph(.adopt)): return .done
        case (.deleteInOneShard, .inbox(let source, let first, let events)),
            (.loseDiscoveries, .inbox(let source, let first, let events)),
            (.forgetDepth, .inbox(let source, let first, let events)):
            return try machine.apply(
                .inbox(source: source, first: first, events: events.map { change($0, with: fault) }))

        case (.revertTooLittle, .revert(var work)):
            work.from = machine.context.now.adding(seconds: -1)
            return try machine.apply(.revert(work))
        case (.ignoreUndo, .undoRevert(let id)): return try machine.home.reverts.record(id).map(Outcome.revert)
        default: return nil
        }
    }

    private func apply(_ command: Command, then sql: String) throws -> Outcome {
        let outcome = try machine.apply(command)
        try machine.file.connection.execute(sql)
        return outcome
    }

    private func countReplays(of command: Command, under id: LeaseID) throws -> Outcome {
        let outcome = try machine.apply(command)
        if case .reported(let receipt) = outcome, receipt.replayed > 0, let lease = try machine.users.leases.find(id) {
            let event = OutboxEvent.resultsAccepted(
                client: lease.client, counts: [VerdictCount(verdict: .dm, count: receipt.replayed)], conclusive: 0,
                agreeing: 0, judged: 0, at: machine.context.now)
            try machine.channels.emit(event, to: lease.home)
        }
        return outcome
    }

    /// The row without its names, unless it is the last part of its list.
    private func emptied(_ row: ReportedResult) -> ReportedResult {
        guard let part = row.list, !part.isLast else { return row }
        return ReportedResult(
            screenName: row.screenName, verdict: row.verdict, list: ListPart(number: part.number, isLast: false))
    }

    /// Reports an empty last part for each incomplete list.
    private func completeLists(of id: LeaseID) throws {
        guard let lease = try machine.users.leases.find(id) else { return }
        for list in try machine.users.graph.lists.open(under: lease.number) {
            guard let name = try machine.users.users.find(uid: list.id.owner.uid)?.name else { continue }
            let row = ReportedResult(screenName: name, verdict: .listed, list: ListPart(number: list.parts.count))
            _ = try machine.apply(.report(id, lease.client, lease.secret, rows: [row], release: false))
        }
    }

    private func change(_ event: OutboxEvent, with fault: PlantedFault) -> OutboxEvent {
        switch (fault, event) {
        case (.deleteInOneShard, .graph(.names)): return .graph(.names([]))
        case (.loseDiscoveries, .graph(.budgetGranted(let claim, _))) where machine.shard.index % 4 == 1:
            return .graph(.budgetGranted(claim, allowed: 0))
        case (.forgetDepth, .graph(.found(var findings))):
            for index in findings.indices { findings[index].depth = 1 }
            return .graph(.found(findings))
        default: return event
        }
    }

    // MARK: Queries

    /// A report is previewed before it is proposed, so its faults apply here too.
    private func change(_ query: Query, with fault: PlantedFault) throws -> Query {
        switch (fault, query) {
        case (.acceptStrangers, .mayReport(let id, _, _, let rows, let release)):
            guard let lease = try machine.users.leases.find(id) else { return query }
            return .mayReport(id, lease.client, lease.secret, rows: rows, release: release)
        case (.loseEarlierParts, .mayReport(let lease, let client, let secret, let rows, let release)):
            return .mayReport(lease, client, secret, rows: rows.map(emptied), release: release)
        default: return query
        }
    }

    private func change(_ result: QueryResult, to query: Query, with fault: PlantedFault) -> QueryResult {
        switch (fault, query, result) {
        case (.countReplays, .mayReport(_, _, _, let rows, _), .mayReport(let preview)) where preview.isOver:
            return .mayReport(ReportPreview(receipt: ReportReceipt(), rows: Array(rows.indices), isOver: false))
        case (.keepVerdicts, _, .user(var user)):
            for index in user.verdicts.indices { user.verdicts[index].validTo = nil }
            return .user(user)
        case (.acceptPartsAgain, .mayReport(_, _, _, let rows, _), .mayReport(var preview))
        where rows.first?.list != nil:
            preview.receipt.accepted += preview.receipt.replayed
            preview.receipt.replayed = 0
            return .mayReport(preview)
        case (.keepRelationsOpen, _, .relations(var page)):
            for index in page.listing.items.indices { page.listing.items[index].validTo = nil }
            return .relations(page)
        case (.loseIncoming, .relations(let query), .relations(var page)):
            if case .to(let name) = query.scope, machine.context.shard(of: name) != machine.shard {
                page.listing.items.removeAll { $0.validTo != nil }
            }
            return .relations(page)
        default: return result
        }
    }
}
