import Checks
import Coordinator
import HTTPTypes
import Logging

/// Endpoints for managing operators. The data folder's Unix socket also serves them, without a token.
extension Endpoints {
    var operators: [Route] {
        [
            Route(
                .get, "/v1/operators", "All operators", access: .token(.operator), query: [.limit, .cursor],
                replies: [.json(200, "A page of operators", .page(of: .operator))], problems: [.forbidden]
            ) { call in
                let response = try await perform(.operators(call.caller))
                guard case .operators(let operators) = response else { throw UnexpectedResponse(response: response) }
                return try .listing(all: operators, call.page) { $1.write($0) }
            },
            Route(
                .post, "/v1/operators",
                "Create an operator; a repeat within ten minutes replaces a token that is still unused",
                access: .token(.operator),
                body: .json(.object([.required("name", .string(.operatorName))]), limit: HTTPLimits.smallBody),
                replies: [.json(201, "The token, which is not shown again", .operatorToken)],
                problems: [.invalidFields, .forbidden, .conflict], perform: createOperator),
            Route(
                .delete, "/v1/operators/{name}", "Revoke any operator except the last one",
                access: .token(.operator), replies: [.empty("Revoked; the token is no longer valid")],
                problems: [.forbidden, .notFound, .conflict]
            ) { call in
                let name = try call.parameter(0, JSONStringRule.operatorName.meaning) {
                    Registry.Operator.isName($0) ? $0 : nil
                }
                try await change(.revoke(name: name, nil), call)
                return .noContent
            },
        ]
    }

    @Sendable
    private func createOperator(_ call: Call) async throws -> Answer {
        let name = try call.fields().string("name")
        let token = OperatorToken(for: name)
        try await change(.create(name: name, token.hash), call)
        return token.answer(for: name)
    }

    private func change(_ change: OperatorChange, _ call: Call) async throws {
        let response = try await perform(.changeRegistry(call.caller, .changeOperator(change)))
        guard case .done = response else { throw UnexpectedResponse(response: response) }
        call.logger.notice("\(change)", metadata: ["by": "\(call.caller)"])
    }
}

extension JSONStringRule {
    static let operatorName = JSONStringRule(
        "1 to 32 of a-z 0-9 -, not - first", pattern: "^[a-z0-9][a-z0-9-]{0,31}$"
    ) { Registry.Operator.isName($0) }
}

extension JSONWriter {
    mutating func write(_ record: OperatorRecord) {
        object {
            $0.field("name", record.name)
            $0.field("createdAt", time: record.createdAt)
            $0.field("lastUsedAt", orNull: record.lastUsedAt?.text)
            $0.field("node", ifPresent: record.node)
        }
    }
}

extension AnswerShape {
    static let `operator` = AnswerShape(
        "Operator",
        note: "lastUsedAt: up to an hour too early, null: never; node: the founding node, with which it is revoked",
        [
            .always("name", .text), .always("createdAt", .time), .always("lastUsedAt", .orNull(.time)),
            .sometimes("node", .text),
        ])

    static let operatorToken = AnswerShape("OperatorToken", [.always("name", .text), .always("token", .text)])
}
