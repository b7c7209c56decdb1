import API
import Checks
import Coordinator
import NIOCore

/// Adding users, as JSON or as a stream of any length.
extension Endpoints {
    var imports: [Route] { [Route(AddUsers.self, handler: add)] }

    private func add(_ operation: AddUsers, _ call: Call) async throws -> ImportOutcome {
        if let stream = call.rows { return try await addStream(stream, operation, call) }
        guard operation.service == nil, operation.priority == nil else {
            throw MalformedCall(
                .invalidRequest(
                    "The parameters service and priority are for streams. In a JSON body, use mark.",
                    field: operation.service == nil ? "priority" : "service"))
        }
        guard let users = call.json?["users"], users.count <= HTTPLimits.usersPerRequest else {
            throw MalformedCall(
                .tooLarge(
                    "One request may carry \(HTTPLimits.usersPerRequest) users; a stream may carry any number."))
        }
        var batch = ImportBatch()
        for (index, row) in users.elements.enumerated() { batch.judge(row, line: index + 1) }
        var tally = ImportOutcome()
        let marking = operation.mark.map { Marking(service: $0.service, priority: $0.priority) }
        tally.add(batch, try await store(batch, operation, call, marking))
        return tally
    }

    /// Reads a stream in batches: while one is stored the next is read, and no more than that is read ahead.
    private func addStream(_ stream: RowStream, _ operation: AddUsers, _ call: Call) async throws -> ImportOutcome {
        var isPartlyStored = false
        do {
            _ = try await perform(.authenticate(call.caller, as: .operator))
            let isMarked = operation.service != nil || operation.priority != nil
            let marking = isMarked ? Marking(service: operation.service, priority: operation.priority) : nil
            return try await withThrowingTaskGroup(of: (ImportBatch, UserTally).self) { storing in
                var decoder = ImportDecoder(stream.format)
                var tally = ImportOutcome()
                var batch = ImportBatch()
                for try await chunk in stream.chunks {
                    var chunk = chunk
                    // A chunk can be large. Decode it in pieces to keep each batch within the request limit.
                    while let piece = chunk.readBytes(length: min(chunk.readableBytes, HTTPLimits.importPiece)),
                        !piece.isEmpty
                    {
                        try decoder.push(piece, into: &batch)
                        guard batch.rows.count + batch.invalid.count >= HTTPLimits.importBatch else { continue }
                        while let (stored, counts) = try await storing.next() { tally.add(stored, counts) }
                        storing.addTask { [batch] in (batch, try await store(batch, operation, call, marking)) }
                        batch = ImportBatch()
                        isPartlyStored = true
                    }
                }
                while let (stored, counts) = try await storing.next() { tally.add(stored, counts) }
                try decoder.finish(into: &batch)
                tally.add(batch, try await store(batch, operation, call, marking))
                return tally
            }
        } catch let error as ImportError {
            throw Problem.invalidFields("The list cannot be read: \(error.reason).", field: "screenName").closing()
        } catch let refusal as Refusal {
            var problem = Problem(refusal, trace: call.trace.traceID).closing()
            if isPartlyStored, problem.outcome != nil { problem.outcome = .unknown }
            throw problem
        }
    }

    /// Stores a batch. An empty one is sent too, to check the caller's permission and that the service exists.
    private func store(_ batch: ImportBatch, _ operation: AddUsers, _ call: Call, _ marking: Marking?) async throws
        -> UserTally
    {
        let response = try await perform(
            .addUsers(
                call.caller, batch.rows.map(\.user), mark: marking,
                replacingAccounts: operation.replaceAccountIDs))
        guard case .added(let counts) = response else { throw UnexpectedResponse(response: response) }
        return counts
    }
}

extension ImportOutcome {
    /// Adds one stored batch to the totals.
    mutating func add(_ batch: ImportBatch, _ stored: UserTally) {
        added += stored.added
        existing += stored.existing
        marked += stored.marked
        unsuitableCount = (unsuitableCount ?? 0) + stored.unsuitable
        func rows(_ positions: [Int], _ reason: Node.InvalidRow.Reason) -> [Node.InvalidRow] {
            positions.filter(batch.rows.indices.contains).map { position in
                let row = batch.rows[position]
                return Node.InvalidRow(line: row.line, value: row.user.screenName.folded, reason: reason)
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
