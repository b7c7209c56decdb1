import ClusterSimulation
import Coordinator
import ShardMessages
import Testing

@Suite("Operators")
struct OperatorTests {
    private let root = Caller.operator(name: "root", .simulated(1))
    private let ann = Caller.operator(name: "ann", .simulated(2))

    private func operators(of test: TestNode) throws -> [OperatorRecord] {
        let answer = try test.answer(to: OperatorsCall().by(root))
        guard case .success(let operators) = answer else { throw Unexpected(answer: "\(answer)") }
        return operators
    }

    private struct Unexpected: Error { let answer: String }

    @Test("an operator has access from its creation; revocation is immediate and permanent")
    func lifeOfAnOperator() throws {
        let test = try TestNode()
        #expect(try test.answer(to: RegistryReadCall().by(ann)).refusal == .unauthenticated)
        #expect(try test.answer(to: RegistryCall(.changeOperator(.create(name: "ann", .simulated(2)))).by(root)).isDone)
        #expect(try test.answer(to: RegistryReadCall().by(ann)).refusal == nil)
        #expect(try operators(of: test).map(\.name) == ["ann", "root"])
        #expect(
            try test.answer(to: RegistryCall(.changeOperator(.revoke(name: "ann", nil))).by(ann)).isDone, "oneself, too"
        )
        #expect(try test.answer(to: RegistryReadCall().by(ann)).refusal == .unauthenticated)
        #expect(
            try test.answer(to: RegistryCall(.changeOperator(.revoke(name: "ann", nil))).by(root)).isDone,
            "the answer was lost")
        #expect(try operators(of: test).map(\.name) == ["root"])
        let again = try test.answer(to: RegistryCall(.changeOperator(.create(name: "ann", .simulated(2)))).by(root))
        #expect(again.refusal?.isConflict == true, "a repeated creation does not undo the revocation")
        #expect(try test.answer(to: RegistryCall(.changeOperator(.create(name: "ann", .simulated(3)))).by(root)).isDone)
    }

    @Test("the last operator cannot be revoked, and only operators can manage operators")
    func lastOperator() throws {
        let test = try TestNode()
        #expect(
            try test.answer(to: RegistryCall(.changeOperator(.revoke(name: "root", nil))).by(root)).refusal?.isConflict
                == true)
        #expect(
            try test.answer(to: RegistryCall(.changeOperator(.revoke(name: "root", nil))).by(.nobody)).refusal
                == .unauthenticated)
        #expect(try test.answer(to: RegistryReadCall().by(root)).refusal == nil)
        guard
            case .notFound = try test.answer(to: RegistryCall(.changeOperator(.revoke(name: "nobody", nil))).by(root))
                .refusal
        else {
            Issue.record("the revocation was not refused")
            return
        }
    }

    @Test("creation can be repeated after a lost answer, while the first token is new and unused")
    func madeAgain() throws {
        let test = try TestNode()
        func make(_ name: String, _ secret: UInt8) throws -> Result<Void, Refusal> {
            try test.answer(to: RegistryCall(.changeOperator(.create(name: name, .simulated(secret)))).by(root))
        }
        #expect(try make("ann", 2).isDone)
        #expect(try make("ann", 3).isDone)
        #expect(
            try test.answer(to: RegistryReadCall().by(ann)).refusal == .unauthenticated,
            "the first token is no longer valid")
        #expect(try test.answer(to: RegistryReadCall().by(.operator(name: "ann", .simulated(3)))).refusal == nil)
        try test.node.run(for: .seconds(1))
        #expect(try make("ann", 4).refusal?.isConflict == true, "a token that was used is not replaced")
        #expect(try make("safe", 5).isDone)
        try test.node.run(for: .seconds(601))
        #expect(try make("safe", 6).refusal?.isConflict == true, "a token older than ten minutes is not replaced")
        #expect(try test.answer(to: RegistryReadCall().by(.operator(name: "safe", .simulated(5)))).refusal == nil)
    }

    @Test("a revocation that names a secret spares a later operator of that name")
    func exactRevocation() throws {
        let test = try TestNode()
        _ = try test.answer(to: RegistryCall(.changeOperator(.create(name: "ann", .simulated(2)))).by(root))
        #expect(
            try test.answer(to: RegistryCall(.changeOperator(.revoke(name: "ann", .simulated(9)))).by(root)).refusal
                != nil)
        #expect(try test.answer(to: RegistryReadCall().by(ann)).refusal == nil)
        #expect(try test.answer(to: RegistryCall(.changeOperator(.revoke(name: "ann", .simulated(2)))).by(root)).isDone)
    }

    @Test("the number of operators is limited")
    func manyOperators() throws {
        let test = try TestNode()
        let refusals = try (UInt8(2)...102).compactMap { number in
            try test.answer(to: RegistryCall(.changeOperator(.create(name: "o\(number)", .simulated(number)))).by(root))
                .refusal
        }
        #expect(refusals.count == 2 && refusals.allSatisfy(\.isConflict))
    }

    @Test("an operator's last call is recorded, with one registry change per hour")
    func lastUse() throws {
        let test = try TestNode()
        func version() throws -> UInt64 {
            guard case .success(let view) = try test.answer(to: ClusterCall().by(root)) else {
                return 0
            }
            return view.registryVersion
        }
        _ = try test.answer(to: RegistryCall(.changeOperator(.create(name: "ann", .simulated(2)))).by(root))
        #expect(try operators(of: test)[0].lastUsedAt == nil)
        _ = try version()
        try test.node.run(for: .seconds(1))
        let before = try version()
        for _ in 0..<50 { _ = try test.answer(to: RegistryReadCall().by(root)) }
        try test.node.run(for: .seconds(1))
        #expect(try version() == before)
        try test.node.run(for: .seconds(3600))
        for _ in 0..<50 { _ = try test.answer(to: RegistryReadCall().by(root)) }
        try test.node.run(for: .seconds(1))
        #expect(try version() == before + 1)
        let now = test.node.now.wall
        let last = try #require(try operators(of: test)[1].lastUsedAt)
        #expect(last >= now)
    }
}

extension Refusal {
    fileprivate var isConflict: Bool { if case .conflict = self { true } else { false } }
}
