import API
import Coordinator
import Datasets
import HTTPServer
import ShardMessages
import Tables
import Values

/// Adding users, as JSON or as a file of any length.
extension Endpoints {
    var imports: [Route] { [Route(AddUsers.self, handler: add)] }

    private func add(_ operation: AddUsers, _ call: Call) async throws -> ImportOutcome {
        if let stream = call.rows { return try await addStream(stream, operation, call) }
        let parameters = [
            ("service", operation.$service), ("priority", operation.$priority), ("ask", operation.ask),
            ("column", operation.column), ("sheet", operation.sheet), ("idColumn", operation.idColumn),
            ("headerRow", operation.headerRow),
        ]
        if let name = parameters.first(where: { $0.1 != nil })?.0 {
            throw MalformedCall(
                .invalidRequest(
                    "The parameter \(name) is only for uploaded files. In a JSON body, use the field mark.", field: name
                ))
        }
        guard let users = call.json?["users"], users.count <= CommonLimits.usersPerRequest else {
            throw MalformedCall(
                .tooLarge(
                    "One request may carry \(CommonLimits.usersPerRequest) users; a stream may carry any number."))
        }
        var batch = ImportBatch()
        for (index, row) in users.elements.enumerated() { batch.judge(row, line: index + 1) }
        var tally = ImportOutcome()
        tally.add(batch, try await store(batch, operation, call, operation.mark))
        return tally
    }

    /// Reads a file in batches: while one is stored the next is read, and no more than that is read ahead.
    private func addStream(_ stream: RowStream, _ operation: AddUsers, _ call: Call) async throws -> ImportOutcome {
        let choices = ReadingChoices(
            column: operation.column, idColumn: operation.idColumn, sheet: operation.sheet,
            headerRow: operation.headerRow)
        var options = ReadingOptions(purpose: .users, choices: choices, scratchFolder: environment.scratchFolder)
        options.isNDJSON = stream.isNDJSON
        let mark: Mark? = Mark(service: operation.$service, ask: operation.ask, priority: operation.$priority)
            .unlessEmpty
        var tally = ImportOutcome()
        var isPartlyStored = false
        /// The batch that is being stored.
        var storing: Task<(ImportBatch, UserTally), any Error>?
        func settle() async throws {
            if let (batch, stored) = try await storing.take()?.value { tally.add(batch, stored) }
        }
        do {
            try await call.run(AuthenticationCall(as: .operator))
            // A wrong question is refused before the file is read.
            _ = try parts(of: [], service: operation.service, ask: operation.ask)
            var batch = ImportBatch()
            let layout = try await TableReader.read(stream.bytes, options) { _, rows in
                for row in rows { batch.add(row) }
                guard batch.count >= HTTPLimits.importBatch else { return }
                try await settle()
                storing = Task { [batch] in (batch, try await store(batch, operation, call, mark)) }
                batch = ImportBatch()
                isPartlyStored = true
            }
            try await settle()
            tally.add(batch, try await store(batch, operation, call, mark))
            tally.describe(layout)
            return tally
        } catch {
            // Wait for the batch that is being stored, so that the count in the error answer includes it.
            try? await settle()
            var problem: HTTPProblem
            switch error {
            case let error as TableError: problem = HTTPProblem(error)
            case let error as MalformedCall: problem = error.problem
            case let refusal as Refusal: problem = HTTPProblem(refusal, trace: call.trace.traceID)
            default: throw error
            }
            if isPartlyStored {
                if problem.outcome != nil { problem.outcome = .unknown }
                let stored: Int = tally.added + tally.existing
                let extent: String = stored == 0 ? "partway" : "after at least \(Wording.count(stored, "user"))"
                problem.detail += " The import stopped \(extent). Send the whole file again, which adds nobody twice."
            }
            throw problem.closing()
        }
    }

    /// Stores a batch. An empty one is sent too, to check the caller's permission and that the service exists.
    private func store(_ batch: ImportBatch, _ operation: AddUsers, _ call: Call, _ mark: Mark?) async throws
        -> UserTally
    {
        let lane: Lane = mark?.priority.flatMap { Lane(name: $0) } ?? .normal
        func send(_ users: [ShardMessages.UserReference], _ service: ServiceName?) async throws -> UserTally {
            let marking = service.map { Marking(service: $0, lane: lane) }
            return try await call.run(
                AddUsersCall(users, mark: marking, replacingAccounts: operation.replaceAccountIDs))
        }
        let users = try await access(call).underStoredKeys(batch.rows.map(\.user))
        guard let mark else { return try await send(users, nil) }
        var sum = UserTally()
        var counted: Set<Platform> = []
        let service: ServiceName? = mark.service.flatMap { ServiceName($0) }
        for part in try parts(of: users.map(\.screenName), service: service, ask: mark.ask) {
            let platforms = Set(part.users?.map(\.platform) ?? [])
            let positions = users.indices.filter { platforms.contains(users[$0].screenName.platform) }
            let stored = try await send(positions.map { users[$0] }, part.service)
            sum.marked += stored.marked
            sum.checkedBefore += stored.checkedBefore
            // The call for a second question finds the users that the first one added, so do not count them again.
            guard counted.isDisjoint(with: platforms) else { continue }
            counted.formUnion(platforms)
            sum.added += stored.added
            sum.existing += stored.existing
            sum.unsuitable += stored.unsuitable
            sum.accountMismatches += stored.accountMismatches.filter(positions.indices.contains).map { positions[$0] }
            sum.blocked += stored.blocked.filter(positions.indices.contains).map { positions[$0] }
        }
        return sum
    }
}

extension ImportOutcome {
    /// Adds how the file was read.
    package mutating func describe(_ layout: TableLayout) {
        accountColumn = layout.headings[layout.accountColumn]
        if layout.notes.doubtfulCells > 0 || !layout.notes.hints.isEmpty { reading = FileReading(layout.notes) }
    }

    /// Adds one stored batch to the totals.
    mutating func add(_ batch: ImportBatch, _ stored: UserTally) {
        added += stored.added
        existing += stored.existing
        marked += stored.marked
        if stored.checkedBefore > 0 { checkedBefore = (checkedBefore ?? 0) + stored.checkedBefore }
        unsuitableCount = (unsuitableCount ?? 0) + stored.unsuitable
        func rows(_ positions: [Int], _ reason: Tables.InvalidRow.Reason) -> [Tables.InvalidRow] {
            positions.filter(batch.rows.indices.contains).map { position in
                let row = batch.rows[position]
                return Tables.InvalidRow(line: row.line, value: row.user.screenName.folded, reason: reason)
            }
        }
        let refused = rows(stored.accountMismatches, .accountMismatch) + rows(stored.blocked, .blocked)
        invalidCount += batch.invalid.count + refused.count
        guard invalid.count < HTTPLimits.invalidRowsShown else { return }
        let merged = (batch.invalid + refused).sorted { $0.line < $1.line }
        invalid += merged.prefix(HTTPLimits.invalidRowsShown - invalid.count).map {
            .init(line: $0.line, value: $0.value, reason: $0.reason.rawValue)
        }
    }
}
