import HashRing
import Shard
import ShardMessages
import ShardStore
import Values

/// Plants faults from outside the rules. It changes commands and events on their way into a shard, answers on their way
/// out, or the tables after a command.
struct Saboteur {
    let fault: PlantedFault
    let machine: ShardMachine

    // MARK: Commands

    func apply(_ entry: CommandEnvelope) throws -> Outcome {
        var entry = entry
        if case .inboxes(let batches) = entry.command {
            let singles = batches.map {
                CommandEnvelope(stamp: entry.stamp, seed: entry.seed, command: .delivering([$0]))
            }
            return .inboxes(try singles.flatMap { try apply($0).watermarks })
        }
        if fault == .localDraw, case .grant = entry.command {
            entry.seed = RandomSeed(rawValue: UInt128(machine.statements))
        }
        entry.command = try change(entry.command, at: entry.stamp)
        let outcome = try intercept(entry) ?? machine.apply(entry)
        try damageTables(after: entry, outcome)
        return try change(outcome, of: entry.command)
    }

    private func change(_ command: Command, at now: Timestamp) throws -> Command {
        switch (fault, command) {
        case (.expireEarly, .configure(var configuration)):
            for index in configuration.services.indices { configuration.services[index].settings.graceSeconds = 0 }
            return .configure(configuration)
        case (.acceptStrangers, .report(let id, _, _, let rows, let release)):
            return try lease(id).map { .report(id, $0.client, $0.secret, rows: rows, release: release) } ?? command
        case (.loseEarlierParts, .report(let lease, let client, let secret, let rows, let release)):
            return .report(lease, client, secret, rows: rows.map(emptied), release: release)
        case (.revertTooLittle, .revert(var work)):
            work.from = now.adding(seconds: -1)
            return .revert(work)
        case (.loseRows, .dataset(.store(let id, let rows))):
            return .dataset(.store(id, rows.dropLast(rows.count / 2)))
        case (.dropNameless, .report(let lease, let client, let secret, var rows, let release)):
            for index in rows.indices {
                rows[index].list = rows[index].list.map { ListPart(related: $0.related.filter { !$0.screenName.isID }) }
            }
            return .report(lease, client, secret, rows: rows, release: release)
        case (.forgetNewNames, .report(let lease, let client, let secret, var rows, let release)):
            for index in rows.indices { rows[index].foundName = nil }
            return .report(lease, client, secret, rows: rows, release: release)
        case (.trustShortReadings, .dataset(.reach(.report(let lease, let client, var report)))):
            report.groups = report.groups.map {
                DatasetGroup.Finding(
                    kind: $0.kind, title: $0.title, ending: $0.ending == .cutShort ? .whole : $0.ending)
            }
            return .dataset(.reach(.report(lease, client, report)))
        case (.ignoreRevisions, .dataset(.reach(.edit(let name, let account, var edit)))):
            edit.revision = nil
            return .dataset(.reach(.edit(name, account, edit)))
        case (.keepTitle, .dataset(.publish(var record, let replacing))):
            // The deletion then takes the title for the operator's own.
            record.title = " " + record.title
            return .dataset(.publish(record, replacing: replacing))
        case (.forgetDepth, .discovery(.add(var additions))):
            for index in additions.indices {
                for group in additions[index].names.groups.indices { additions[index].names.groups[group].depth = 1 }
            }
            return .discovery(.add(additions))
        case (_, .inbox(let source, let first, let events)):
            return .inbox(source: source, first: first, events: events.map(change))
        default: return command
        }
    }

    /// Acts before the command or in its place. Returns `nil` if the command is still to be applied.
    private func intercept(_ entry: CommandEnvelope) throws -> Outcome? {
        func apply(_ command: Command) throws -> Outcome {
            try machine.apply(CommandEnvelope(stamp: entry.stamp, seed: entry.seed, command: command))
        }
        switch (fault, entry.command) {
        case (.forgetCancel, .cancel(let id, _)): if try lease(id) == nil { return .fenced(granted: nil) }
        case (.deleteInOneShard, .graph(.adopt)): return .done
        case (.deleteOneName, .adoptDeletion): return .done
        case (.ignoreUndo, .undoRevert(let id)):
            if case .audit(.revert(let record)) = try machine.answer(.audit(.revert(id))) { return .revert(record) }
        case (.endLaterRegistrations, .finishUnregister(let client, let generation)):
            guard case .slots(let open) = try machine.answer(.slots(client)), !open.isEmpty else { break }
            return .ending(generation: generation, open: open)
        case (.keepName, .deleteUser(let name)):
            let uid = try tables().number("SELECT coalesce(max(uid), 0) FROM users WHERE name = '\(name.folded)'")
            let outcome = try machine.apply(entry)
            try tables().execute("UPDATE users SET name = '\(name.folded)' WHERE uid = \(uid)")
            return outcome
        case (.repeatEvents, .inbox(let source, let first, let events)):
            guard case .inbox(_, let taken) = try apply(.inbox(source: source, first: first, events: [])) else { break }
            for (number, event) in zip(first..., events) where number <= taken { try machine.take(event, from: source) }
        case (.completeOnGiveBack, .giveBack(let id, let client, let secret)):
            guard case .lease(let lease) = try machine.answer(.lease(id, client, secret)) else { break }
            for (user, next) in zip(lease.users, lease.lists?.nextParts ?? []) where next > 0 {
                let end = ReportedResult(screenName: user.screenName, verdict: .listed, list: ListPart(number: next))
                _ = try apply(.report(id, client, secret, rows: [end], release: false))
            }
        default: break
        }
        return nil
    }

    private func damageTables(after entry: CommandEnvelope, _ outcome: Outcome) throws {
        switch (fault, entry.command, outcome) {
        case (.forgetKeys, .reserve, _): try tables().execute("DELETE FROM keys")
        case (.forgetTombstone, .deleteUser, _): try tables().execute("DELETE FROM tombstones")
        case (.forgetHistory, .recheck, _): try tables().execute("UPDATE tasks SET previous = NULL")
        case (.trustOlderLists, .report, _): try tables().execute("UPDATE leases SET proven = proven | 2")
        case (.keepRevertedIDs, .report, _), (.keepRevertedIDs, .jobStep, _), (.keepRevertedIDs, .inbox, _):
            try tables().execute("UPDATE users SET flags = flags & ~2")
        case (.forgetReceipts, .discovery(.add), _): try tables().execute("DELETE FROM discovery_receipts")
        case (.forgetGrants, .discovery(.takeBudget), _): try tables().execute("DELETE FROM discovery_grants")
        case (.forgetMarks, .dataset(.remove), _): try tables().execute("DELETE FROM contact_marks")
        case (.forgetChanges, .inbox(_, _, let events), _):
            for case .datasetChanged(let id, let terms) in events where terms.senders?.unusable.isEmpty == false {
                try tables().execute("DELETE FROM row_events WHERE dataset = \(id.rawValue) AND senders NOT NULL")
            }
        case (.expireTiesEarly, .dataset(.reach(.report)), _), (.expireTiesEarly, .inbox, _):
            // The deadline of a lease that is older than a tenth of a second becomes the present.
            try sql().run(
                "UPDATE tie_tasks SET due = ?1 WHERE lease NOT NULL AND due BETWEEN ?1 AND ?1 + 59900", entry.stamp)
        case (.omitLastSlot, _, _):
            guard let home: [UInt8] = try sql().value("SELECT value FROM state WHERE key = 'home'") else { break }
            // The row begins with the last slot's number, as a varint.
            let rest = home.drop { $0 >= 0x80 }.dropFirst()
            try sql().run("UPDATE state SET value = ? WHERE key = 'home'", [0] + Array(rest))
        case (.countReplays, .report(let id, _, _, _, _), .reported(let receipt)) where receipt.replayed > 0:
            guard let lease = try lease(id) else { break }
            let event = OutboxEvent.resultsAccepted(
                client: lease.client, counts: [VerdictCount(verdict: .dm, count: receipt.replayed)], conclusive: 0,
                agreeing: 0, judged: 0, at: entry.stamp)
            machine.channels.emit(event, to: lease.home)
        default: break
        }
    }

    private func change(_ outcome: Outcome, of command: Command) throws -> Outcome {
        switch (fault, command, outcome) {
        case (.grantTwice, .grant, .granted(var record)) where record.lists == nil:
            let live: StaticString = "SELECT id, client, secret, home FROM leases WHERE state = 1 AND id != ?1"
            guard let other = try lease(record.id, by: live),
                case .lease(let held) = try machine.answer(.lease(other.id, other.client, other.secret)),
                held.service == record.service
            else { return outcome }
            record.users += held.users
            return .granted(record)
        case (.acceptEnded, .report(let id, _, let secret, let rows, _), .refused(.leaseGone)):
            return try lease(id)?.secret == secret ? .reported(.accepting(rows)) : outcome
        default: return outcome
        }
    }

    /// The row without its names, unless it is the last part of its list.
    private func emptied(_ row: ReportedResult) -> ReportedResult {
        guard let part = row.list, !part.isLast else { return row }
        return ReportedResult(
            screenName: row.screenName, verdict: row.verdict, list: ListPart(number: part.number, isLast: false))
    }

    private func change(_ event: OutboxEvent) -> OutboxEvent {
        switch (fault, event) {
        case (.deleteInOneShard, .graph(.names)): return .graph(.names([]))
        case (.deleteOneName, .account(.deleted)): return .account(.pointers([]))
        default: return event
        }
    }

    // MARK: Queries

    func answer(_ query: Query) throws -> QueryResult {
        let query = try change(query)
        return try change(machine.answer(query), to: query)
    }

    /// A report is previewed before it is proposed, so its faults apply here too.
    private func change(_ query: Query) throws -> Query {
        switch (fault, query) {
        case (.acceptStrangers, .mayReport(let id, _, _, let rows, let release)):
            guard let lease = try lease(id) else { return query }
            return .mayReport(id, lease.client, lease.secret, rows: rows, release: release)
        case (.loseEarlierParts, .mayReport(let lease, let client, let secret, let rows, let release)):
            return .mayReport(lease, client, secret, rows: rows.map(emptied), release: release)
        default: return query
        }
    }

    private func change(_ result: QueryResult, to query: Query) throws -> QueryResult {
        switch (fault, query, result) {
        case (.countReplays, .mayReport(_, _, _, let rows, _), .mayReport(let preview)) where preview.isOver:
            return .mayReport(ReportPreview(receipt: ReportReceipt(), rows: Array(rows.indices), isOver: false))
        case (.acceptEnded, .mayReport(let id, _, let secret, let rows, _), .refused(.leaseGone)):
            guard try lease(id)?.secret == secret else { return result }
            return .mayReport(ReportPreview(receipt: ReportReceipt(), rows: Array(rows.indices), isOver: false))
        case (.loseDiscoveries, _, .standings(let parcels)) where machine.shard.index % 4 == 1:
            return .standings(parcels.map { $0.map { _ in .known } })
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
            if case .to(let name) = query.scope, case .refused = try machine.answer(.user(name, asOf: nil)) {
                page.listing.items.removeAll { $0.validTo != nil }
            }
            return .relations(page)
        default: return result
        }
    }

    // MARK: Tables

    private struct StoredLease {
        let id: LeaseID
        let client: ClientID
        let secret: SecretHash
        let home: ShardID
    }

    /// The shard's database, with all changes written to it.
    private func tables() throws -> Connection {
        try machine.flush()
        return machine.file.connection
    }

    private func sql() throws -> StatementCache {
        try machine.flush()
        return machine.file.sql
    }

    private func lease(
        _ id: LeaseID, by query: StaticString = "SELECT id, client, secret, home FROM leases WHERE id = ?1"
    ) throws -> StoredLease? {
        // The table omits the first two bytes of an id, which name the shard.
        try sql().first(query, Array(id.bytes.dropFirst(2))) { row in
            let rest: [UInt8] = try row[0]
            return try LeaseID(bytes: id.bytes.prefix(2) + rest).map {
                try StoredLease(id: $0, client: row[1], secret: row[2], home: row[3])
            }
        } ?? nil
    }
}

extension ReportReceipt {
    static func accepting(_ rows: [ReportedResult]) -> ReportReceipt {
        var receipt = ReportReceipt()
        receipt.accepted = rows.count
        receipt.state = .done
        return receipt
    }
}
