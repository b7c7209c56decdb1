import Coordinator
import Cryptography
import Datasets
import Node
import Synchronization
import Testing

@Suite("The handler of join requests")
struct JoinHandlerTests {
    @Test("a newcomer that proves no key, or cannot be given a certificate, does not spend its token")
    func unreadableKey() async throws {
        let asked = Asked()
        var request = try JoinRequest.sample()
        for key in [nil, [0, 0, 0]] as [[UInt8]?] {
            let answer = try await answer(to: try request.encoded(), key: key, by: asked)
            #expect(answer.refusal == JoinRefusal.keyless.description)
            #expect(answer.registry == nil && answer.certificate == nil)
        }
        #expect(asked.newcomers.isEmpty)
        request.hosts = ["nächster"]
        #expect(try await self.answer(to: try request.encoded(), by: asked).refusal != nil)
        #expect(asked.newcomers.isEmpty)
    }

    @Test("the registry is asked once, and its refusal is explained")
    func refused() async throws {
        let asked = Asked()
        let request = try JoinRequest.sample()
        let answer = try await answer(to: try request.encoded(), by: asked)
        #expect(asked.newcomers == [try request.newcomer(with: key.fingerprint)])
        let refusal = try #require(answer.refusal)
        #expect(refusal.contains("spent"))
        #expect(answer.certificate == nil && answer.registry == nil)
        #expect(try answer.welcome() == nil)
    }

    @Test("a malformed request also gets an answer")
    func noRequest() async throws {
        #expect(try await answer(to: [0xFF], by: Asked()).refusal == JoinRefusal.malformed.description)
    }

    @Test("a node that is just starting says so")
    func starting() async throws {
        let answer = try await answer(to: try JoinRequest.sample().encoded(), by: nil)
        #expect(answer.refusal?.contains("starting") == true)
    }

    private let key: PublicKey

    init() throws { key = try NodeCertificate.newKey().publicKey }

    private func answer(to request: [UInt8], by performer: Asked?) async throws -> JoinAnswer {
        try await answer(to: request, key: key.der, by: performer)
    }

    private func answer(to request: [UInt8], key: [UInt8]?, by performer: Asked?) async throws -> JoinAnswer {
        try #require(JoinAnswer(encoded: await JoinHandler(performer: performer).answer(request, key: key)))
    }
}

/// Records join requests and refuses them.
private final class Asked: CallPerforming {
    private let asked = Mutex<[JoiningNode]>([])
    var newcomers: [JoiningNode] { asked.withLock { $0 } }

    func perform(_ submission: Submission) async -> Result<AnyServed, Refusal> {
        if let call = submission.call as? JoinCall { asked.withLock { $0.append(call.newcomer) } }
        return .failure(.forbidden("The token is spent."))
    }
}
