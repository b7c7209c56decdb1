import API
import HTTPServer
import Routes
import ShardMessages
import Synchronization
import TestConditions
import Testing
import Values

@Suite("Further fields of a result", .needsRealNodes, .timeLimit(.minutes(1)))
struct ResultFieldTests {
    @Test("a value is stored only if it has the declared type and follows the rule")
    func reading() throws {
        func read(_ json: String, _ shape: Shape, _ rule: Rule? = nil) throws -> EventRecord.Value? {
            DetailField(FieldDescription("a", .optional(shape), rule)).read(
                try JSONDocument(parsing: Array(json.utf8)).root)
        }
        #expect(try read(#""de""#, .text, .length(2...8)) == .text("de"))
        #expect(try read("3.0", .integer) == .number(3))
        #expect(try read("0.5", .number, .range(0...1)) == .real(0.5))
        #expect(try read("false", .flag) == .flag(false))
        #expect(try read(#""d""#, .text, .length(2...8)) == nil)
        for wrong in ["2", "1e999", "null", #""1""#] { #expect(try read(wrong, .number, .range(0...1)) == nil) }
    }

    @Test(
        "answers and exports show a stored field next to the others",
        arguments: ["/v1/users/known", "/v1/users/known/origin", "/v1/clients/7/observations", "/v1/export"])
    func showing(path: String) async throws {
        try await TestServer.run { server in
            server.coordinator.details.withLock { $0["motto"] = .text("a\"b") }
            let answer = try await server.send("GET", path, token: StandInCoordinator.operatorToken)
            #expect(answer?.text.contains(#","motto":"a\"b""# + (path == "/v1/export" ? #","flags":"# : "}")) == true)
        }
    }

    @Test("declared fields are optional, and no other field has the same name")
    func declarations() {
        let rows = if case .either(let forms) = CheckResult.shape { forms.map(\.shape) } else { [CheckResult.shape] }
        for shape in rows + [
            Detailed<VerdictPeriod>.shape, Detailed<ClientObservation>.shape, Detailed<ExportedUser>.shape,
            Detailed<API.Event>.shape,
        ] {
            #expect(Set(shape.fields.map(\.name)).count == shape.fields.count)
        }
        for field in CheckResult.detailFields { #expect(field.shape.isOptional, "\(field.name)") }
    }
}
