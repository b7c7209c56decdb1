import API
import Coordinator
import HTTPServer
import Logging
import ShardMessages

/// Managing operators. The data folder's Unix socket also serves these routes, without a token.
extension Endpoints {
    package var operators: [Route] {
        [
            Route(ListOperators.self) { _, call in

                try Page(call.page, of: await call.run(OperatorsCall()), Operator.init)
            },
            Route(CreateOperator.self) { operation, call in
                let token = OperatorToken(for: operation.name)
                try await change(.create(name: operation.name, token.hash), call)
                return API.OperatorToken(token, for: operation.name)
            },
            Route(RevokeOperator.self) { operation, call in
                guard Registry.Operator.isName(operation.name) else {
                    throw MalformedCall.invalidPath(JSONStringRule.operatorName.meaning)
                }
                try await change(.revoke(name: operation.name, nil), call)
                return Done()
            },
        ]
    }

    private func change(_ change: OperatorChange, _ call: Call) async throws {
        try await call.run(RegistryCall(.changeOperator(change)))
        call.logger.notice("\(change)", metadata: ["by": "\(call.caller)"])
    }

}

extension Operator {
    package init(_ record: OperatorRecord) {
        self.init()
        name = record.name
        createdAt = record.createdAt.date
        lastUsedAt = record.lastUsedAt?.date
        node = record.node
    }
}

extension API.OperatorToken {
    package init(_ created: OperatorToken, for owner: String) {
        self.init()
        name = owner
        token = created.text
    }
}
