import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import Testing
import Values

/// A client that abandons a call may then send the opposite request to another node.
@Suite("Abandoned calls")
struct AbandonedCallsTests {
    private func commands(_ test: TestNode, _ kind: String) -> Int {
        test.script.commands.count { name(of: $0.command) == kind }
    }

    @Test("a registration that waits for an unregistration is dropped when its caller hangs up")
    func registration() throws {
        let test = try TestNode()
        test.script.onCommand = { command, _ in
            if case .register = command { .refused(.notFinished) } else { nil }
        }
        let registration = Registration(screenName: "late", secret: .simulated(2), capability: nil, invited: false)
        let request = try #require(
            test.node.submit(RegistrationCall(client: test.client, registration: registration).by(.nobody)))
        try test.node.run(for: .seconds(1))
        let tried = commands(test, "register")
        #expect(tried > 1)
        test.node.abandon(request)
        test.script.onCommand = { _, _ in nil }
        try test.node.run(for: .seconds(5))
        #expect(commands(test, "register") <= tried + 1)
    }

    @Test("a client that hangs up before its registration was read is not unregistered later")
    func unregistration() throws {
        let test = try TestNode()
        let request = try #require(test.node.submit(UnregisterCall(client: test.client).by(test.caller)))
        test.node.abandon(request)
        try test.node.run(for: .seconds(5))
        #expect(test.script.exchange.isEmpty)
    }

    @Test("the rest of a long list is not sent")
    func longList() throws {
        let test = try TestNode()
        test.script.onCommand = { command, _ in
            if case .addUsers = command { .added(UserTally()) } else { nil }
        }
        let users = (0..<18_000).compactMap { ScreenName("u\($0)") }.map { UserReference(screenName: $0) }
        let request = try #require(test.node.submit(AddUsersCall(users, mark: nil).by(test.operatorCaller)))
        test.node.abandon(request)
        try test.node.run(for: .seconds(5))
        let sent = commands(test, "addUsers")
        _ = try test.answer(to: AddUsersCall(users, mark: nil).by(test.operatorCaller))
        #expect(sent < commands(test, "addUsers") - sent)
    }
}
