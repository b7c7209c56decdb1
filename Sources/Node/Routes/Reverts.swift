import Checks
import Coordinator
import HTTPTypes

/// Endpoints that take a client's work back.
extension Endpoints {
    var reverts: [Route] {
        [
            Route(
                .post, "/v1/clients/{id}/revert", "Take a client's work back", access: .token(.operator),
                body: .json(
                    .object([
                        .optional("from", .string(.time), "inclusive; from the beginning if not given"),
                        .optional("to", .string(.time), "exclusive; until now if not given or in the future"),
                        .optional("dryRun", .boolean, "only count"),
                    ]), limit: HTTPLimits.smallBody),
                replies: [.json(202, "The revert", .revert), .json(200, "What a revert would take back", .dryRun)],
                problems: [.invalidFields, .forbidden, .notFound, .conflict]
            ) { call in
                let work = try call.workToRevert()
                guard try call.fields().optionalBoolean("dryRun") == true else {
                    return try await revertAnswer(
                        202, to: .command(call.caller, .revert(work), to: .client(work.client)))
                }
                let counts = try await count(work, for: call.caller)
                return .json {
                    $0.field("client", work.client.description)
                    $0.field("dryRun", true)
                    $0.members(of: counts)
                }
            },
            Route(
                .get, "/v1/clients/{id}/reverts", "The reverts of a client, oldest first", access: .token(.operator),
                query: [.limit, .cursor], replies: [.json(200, "A page of reverts", .page(of: .revert))],
                problems: [.forbidden, .notFound, .conflict]
            ) { call in
                let response = try await perform(.reverts(call.caller, call.client(), call.page))
                guard case .reverts(let page) = response else { throw UnexpectedResponse(response: response) }
                return .listing(page.items, next: page.next) { record, json in json.object { $0.members(of: record) } }
            },
            Route(
                .get, "/v1/reverts/{revert}", "A revert and its progress", access: .token(.operator),
                replies: [.json(200, "The revert", .revert)], problems: [.forbidden, .notFound, .conflict]
            ) { call in
                try await revertAnswer(
                    200, to: .query(call.caller, .audit(.revert(call.revert())), of: .revert(call.revert())))
            },
            Route(
                .post, "/v1/reverts/{revert}/undo", "Let reverted work count again", access: .token(.operator),
                replies: [.json(202, "The revert, running until it is undone", .revert)],
                problems: [.forbidden, .notFound, .conflict]
            ) { call in
                try await revertAnswer(
                    202, to: .command(call.caller, .undoRevert(call.revert()), to: .revert(call.revert())))
            },
        ]
    }

    func count(_ work: ClientWork, for caller: Caller) async throws -> WorkCounts {
        let response = try await perform(.countWork(caller, work))
        guard case .workCounts(let counts) = response else { throw UnexpectedResponse(response: response) }
        return counts
    }

    private func revertAnswer(_ status: Int, to request: Request) async throws -> Answer {
        let response = try await perform(request)
        switch response {
        case .outcome(.revert(let record)), .found(.audit(.revert(let record))):
            return .json(status) { $0.members(of: record) }
        default: throw UnexpectedResponse(response: response)
        }
    }
}

extension Call {
    fileprivate func revert() throws(MalformedCall) -> RevertID {
        try parameter(0, "a revert's id is 16 hexadecimal digits") { RevertID($0) }
    }

    fileprivate func workToRevert() throws -> ClientWork {
        let from = try fields().optionalString("from").flatMap { Timestamp($0) }
        let to = try fields().optionalString("to").flatMap { Timestamp($0) }
        if let from, let to, to < from {
            throw MalformedCall(.invalidFields("to must not be before from.", field: "to"))
        }
        return ClientWork(client: try client(), from: from, to: to)
    }
}

extension JSONStringRule {
    fileprivate static let time = JSONStringRule("a time as in RFC 3339") { Timestamp($0) != nil }
}

extension JSONWriter {
    mutating func members(of counts: WorkCounts) {
        field("observations", counts.observations)
        field("users", counts.users)
        field("verdicts", counts.verdicts)
        field("unconfirmed", counts.unconfirmed)
    }

    fileprivate mutating func members(of record: RevertRecord) {
        field("id", record.order.id.description)
        field("client", record.order.work.client.description)
        field("state", record.isDone ? "done" : "running")
        field("from", orNull: record.order.work.from?.text)
        field("to", orNull: record.order.work.to?.text)
        field("startedAt", time: record.order.startedAt)
        field("undoneAt", orNull: record.order.undoneAt?.text)
        field("shards", record.shards)
        field("shardsDone", record.shardsDone)
        members(of: record.counts)
    }
}

extension AnswerShape {
    static let workCounts = AnswerShape(
        "WorkCounts",
        note: "verdicts: current ones that rest on the observations; unconfirmed: those that rest on no other client",
        ["observations", "users", "verdicts", "unconfirmed"].map { .always($0, .count) })

    fileprivate static let dryRun = AnswerShape(
        "RevertDryRun", note: workCounts.note, [.always("client", .text), .always("dryRun", .flag)] + workCounts.fields)

    fileprivate static let revert = AnswerShape(
        "Revert", note: "once undoneAt is set, state and shardsDone describe the undo",
        [
            .always("id", .text), .always("client", .text), .always("state", .words(["running", "done"])),
            .always("from", .orNull(.time)), .always("to", .orNull(.time)), .always("startedAt", .time),
            .always("undoneAt", .orNull(.time)), .always("shards", .count), .always("shardsDone", .count),
        ] + workCounts.fields)
}
