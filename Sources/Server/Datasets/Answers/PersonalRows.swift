import API
import AnswerRules
import Coordinator
import ShardMessages
import Tables
import Values

extension DatasetAccess {
    /// The rows of these users in all datasets.
    package func personalRows(of keys: [ScreenName]) async throws -> [PersonalData.Row] {
        try await rows(of: keys, in: allRecords()).map { PersonalData.Row($0.row.withMergedValues, of: $0.record) }
    }

    func rows(of keys: [ScreenName], in records: [DatasetRecord]) async throws -> [(
        row: AnswerRow, record: DatasetRecord
    )] {
        var numbers: [DatasetID: [Int]] = [:]
        for key in keys {
            var page = ShardMessages.Page(limit: CommonLimits.pageItems)
            repeat {
                let part: PersonalDataResult = try await run(
                    QueryCall.personalData(.rows(of: key, page), of: .user(key)))
                for place in part.rows { numbers[place.dataset, default: []].append(place.number) }
                page.after = part.next
            } while page.after != nil
        }
        var rows: [(row: AnswerRow, record: DatasetRecord)] = []
        for record in records {
            guard let wanted = numbers[record.id] else { continue }
            let found: [DatasetRows.Row] = try await DatasetRows(of: record, with: self).rows(numbered: wanted)
            rows += found.map { ($0.row, record) }
        }
        return rows
    }

    /// One page of the ties and changes that depend on an account with these roles, and where the next page begins.
    package func personalTies(for roles: [DatasetRole], from start: RowPlace?, limit: Int) async throws -> (
        items: [PersonalTies], next: RowPlace?
    ) {
        func has(_ kind: DatasetRole.Kind, in record: DatasetRecord) -> Bool {
            roles.contains { $0.dataset == record.name && $0.kind == kind }
        }
        let records: [DatasetRecord] = try await allRecords().sorted { $0.id < $1.id }.filter {
            $0.id >= start?.dataset ?? $0.id && (has(.sender, in: $0) || has(.groupOwner, in: $0))
        }
        guard let record = records.first else { return ([], nil) }

        var reader = DatasetRows(
            of: record, from: start.flatMap { $0.dataset == record.id ? $0.number : nil } ?? 0, contacts: .omitted,
            with: self)
        let rows: [DatasetRows.Row] = try await reader.next() ?? []
        let items: [PersonalTies] = rows.prefix(limit).compactMap { _, row in
            var item = PersonalTies()
            item.dataset = record.name.text
            item.screenName = row.accountName ?? ""
            item.ties = has(.sender, in: record) ? row.shownTies(in: record) : []
            item.changes = row.events.filter {
                has($0.kind == .joined || $0.kind == .left ? .groupOwner : .sender, in: record)
            }
            .map(PersonalData.Change.init)
            return item.ties.isEmpty && item.changes.isEmpty ? nil : item
        }
        guard let number = rows.dropFirst(limit).first?.number ?? reader.position else {
            return (items, records.dropFirst().first.map { RowPlace(dataset: $0.id, number: 0) })
        }
        return (items, RowPlace(dataset: record.id, number: number))
    }
}

extension PersonalData.Row {
    fileprivate init(_ row: AnswerRow, of record: DatasetRecord) {
        self.init()
        let table = AnswerTable(of: record)
        let uploaded: [(column: AnswerColumn, text: String)] =
            row.earlier.map {
                [
                    (.verdict, $0.verdict), (.checkedAt, $0.checkedAt), (.changedAt, $0.changedAt),
                    (.previousVerdict, $0.previousVerdict),
                ]
            } ?? []
        dataset = record.name.text
        headings = table.headings + uploaded.map { "\($0.column.rawValue) in the uploaded file" }
        cells = table.cells(of: row).map(\.text) + uploaded.map(\.text)
        ties = row.shownTies(in: record)
        changes = row.events.map(PersonalData.Change.init)
    }
}

extension AnswerRow {
    fileprivate func shownTies(in record: DatasetRecord) -> [PersonalData.Tie] {
        guard let ties, let platform = answer?.user.screenName.platform else { return [] }
        return (record.terms?.senders?.on(platform) ?? []).enumerated().map { position, sender in
            .with {
                $0.sender = sender.label
                $0.followsSender = ties.followsSenders >> position & 1 == 1
                $0.followedBySender = ties.followedBySenders >> position & 1 == 1
                $0.blocked = ties.blocks >> position & 1 == 1
            }
        }
    }
}

extension PersonalData.Change {
    fileprivate init(_ event: RowEvent) {
        self.init()
        at = event.at.date
        change = event.kind.word
    }
}

extension RowEvent.Kind {
    fileprivate var word: String {
        switch self {
        case .canWrite: "canWrite"
        case .cannotWrite: "cannotWrite"
        case .joined: "joined"
        case .left: "left"
        }
    }
}
