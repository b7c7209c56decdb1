import API
import Foundation
import HTTPServer
import Routes
import TestConditions
import Testing
import Values

@Suite("The node follows the descriptions of its operations", .needsRealNodes, .timeLimit(.minutes(1)))
struct OperationTests {
    /// Reads the sources, so that there is no list of operations that one could forget too.
    @Test("every operation has exactly one handler")
    func handlers() async throws {
        let folder = URL(filePath: #filePath).appending(path: "../../../../../Sources/Model/API").standardized
        let source = try FileManager.default.subpathsOfDirectory(atPath: folder.path).filter { $0.hasSuffix(".swift") }
            .map { try String(contentsOf: folder.appending(path: $0), encoding: .utf8) }.joined()
        let declared = source.matches(of: /Self\(\),\s+\.([A-Z]+),\s+"([^"]+)"/).map { "\($0.1) \($0.2)" }
        #expect(declared.count == source.ranges(of: ": APIOperation {").count)
        #expect(declared.contains("POST /v1/leases"))
        let served = try await TestServer.run { $0.routes.map { "\($0.method) \($0.path.text)" } }
        for operation in declared {
            let handlers = served.count { $0 == operation }
            #expect(handlers == 1, "\(operation) needs one Route in Sources/Server/Routes")
        }
    }

    @Test("a lease is written with exactly the fields of its model")
    func leaseFields() async throws {
        let answer = try await TestServer.run {
            try await $0.send("GET", "/v1/leases", token: StandInCoordinator.clientToken)?.body
        }
        let page = try JSONDocument(parsing: try #require(answer)).root
        let lease = try #require(page["items"].flatMap { Array($0.elements).first })
        let user = try #require(lease["users"].flatMap { Array($0.elements).first })
        let fromRegistry = ["direction", "ownChecker"]
        #expect(Set(lease.members.map(\.key.text) + fromRegistry) == Set(Lease.schemaFields.map(\.name)))
        #expect(Set(user.members.map(\.key.text)) == Set(Lease.User.schemaFields.map(\.name)))
    }

    /// A row of each form, with all declared fields.
    private static func fullRows(of shape: Shape) -> [JSONValue] {
        guard case .either(let forms) = shape else { return [sample(FieldDescription("", shape))] }
        return forms.flatMap { fullRows(of: $0.shape) }
    }

    private static func sample(_ field: FieldDescription) -> JSONValue {
        switch field.shape {
        case .optional(let inner): sample(FieldDescription(field.name, inner, field.rule))
        case .list(let element): .array(fullRows(of: element))
        case .object(_, _, let fields): .object(fields.reduce(into: [:]) { $0[$1.name] = sample($1) })
        case .text:
            .string(field.rule?.text.flatMap { ($0.choices + ["7", "en", "abc"]).first(where: $0.accepts) } ?? "7")
        case .integer, .number:
            if case .range(let range) = field.rule { .integer(Int64(range.lowerBound)) } else { .integer(1) }
        case .flag: .bool(true)
        case .time: .string("2026-01-31T12:00:00Z")
        case .any, .dictionary, .either: .null
        }
    }

    private func post<Answer: Decodable>(
        _ path: String, _ body: [String: [JSONValue]], token: String = StandInCoordinator.operatorToken
    ) async throws -> Answer {
        let bytes = Array(try JSONEncoder().encode(body))
        let answer = try await TestServer.run { server in
            let answer = try #require(try await server.send("POST", path, token: token, body: bytes))
            try #require(answer.status == 200, "\(answer.text)")
            return answer.body
        }
        return try JSONDecoder().decode(Answer.self, from: Data(answer))
    }

    @Test("the node reads every declared field of a result", arguments: fullRows(of: CheckResult.shape))
    func resultRows(row: JSONValue) async throws {
        let receipt: Receipt = try await post(
            "/v1/leases/AAEAAAAAAAAAAAAAAAAAAAAA/results", ["results": [row]], token: StandInCoordinator.clientToken)
        #expect(receipt.accepted == 1)
        #expect(receipt.rejected == [])
    }

    @Test("the client library sends every declared field of a verdict")
    func resultModel() throws {
        let row = try #require(Self.fullRows(of: CheckResult.shape).first)
        let (encoder, decoder) = (JSONEncoder(), JSONDecoder())
        (encoder.dateEncodingStrategy, decoder.dateDecodingStrategy) = (.iso8601, .iso8601)
        let result = try decoder.decode(CheckResult.self, from: encoder.encode(row))
        #expect(try decoder.decode(JSONValue.self, from: encoder.encode(result)) == row)
    }

    @Test("the node reads every declared field of an imported user")
    func importRows() async throws {
        let users: ImportOutcome = try await post("/v1/users", ["users": Self.fullRows(of: UserReference.shape)])
        #expect(users.added == 1 && users.invalid == [])
        let known: KnownOutcome = try await post("/v1/known", ["users": Self.fullRows(of: KnownUser.shape)])
        #expect(known.invalid == [])
    }
}
