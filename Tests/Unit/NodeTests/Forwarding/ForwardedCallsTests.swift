import Routes
import Synchronization
import TestConditions
import Testing

@Suite("Calls that wait for another node")
struct ForwardedCallsTests {
    private let calls = ForwardedCalls()

    /// Forwards a call. It is already waiting when `send` runs.
    private func forward(_ seconds: Int, send: @escaping @Sendable (CallNumber) -> Bool) async -> ForwardedAnswer {
        await calls.forward(to: "n2", within: .seconds(seconds), send: send, onCancel: { _ in })
    }

    @Test("a call without a link is not applied", .needsRealNodes, .timeLimit(.minutes(1)))
    func noLink() async {
        guard case .notExecuted = await forward(15, send: { _ in false }) else {
            Issue.record("the call had another result")
            return
        }
    }

    @Test(
        "a call is lost when its link breaks, and a later answer is ignored", .needsRealNodes, .timeLimit(.minutes(1)))
    func linkBreaks() async {
        let answer = await forward(15) { [calls] number in
            calls.lose(at: "n2")
            calls.take(.answered(status: 204, headers: [], contentType: nil, body: []), to: number, from: "n2")
            return true
        }
        guard case .lost = answer else {
            Issue.record("it is \(answer)")
            return
        }
    }

    @Test(
        "an answer from another node, or the loss of that node, does not affect the call", .needsRealNodes,
        .timeLimit(.minutes(1)))
    func others() async {
        let answer = await forward(15) { [calls] number in
            calls.take(.notExecuted, to: number, from: "n3")
            calls.lose(at: "n3")
            calls.take(.answered(status: 204, headers: [], contentType: nil, body: []), to: number, from: "n2")
            return true
        }
        guard case .answered(204, _, _, _) = answer else {
            Issue.record("it is \(answer)")
            return
        }
    }

    @Test(
        "the answer to a call from before a restart is not taken for that of a new call", .needsRealNodes,
        .timeLimit(.minutes(1)))
    func answerFromBeforeRestart() async throws {
        let numbers = Log<CallNumber>()
        _ = await ForwardedCalls().forward(to: "n2", within: .seconds(15)) { number in
            numbers.note(number)
            return false
        } onCancel: { _ in
        }
        let earlier = try #require(numbers.all.first)
        let answer = await forward(15) { [calls] number in
            calls.take(.answered(status: 204, headers: [], contentType: nil, body: []), to: earlier, from: "n2")
            calls.take(.answered(status: 404, headers: [], contentType: nil, body: []), to: number, from: "n2")
            return true
        }
        guard case .answered(404, _, _, _) = answer else {
            Issue.record("it is \(answer)")
            return
        }
    }

    @Test("a call whose answer is lost ends at its timeout, not before", .needsRealNodes, .timeLimit(.minutes(1)))
    func answerLost() async {
        let answer = await forward(3) { [calls] _ in
            for _ in 0..<4 { calls.passRound() }
            return true
        }
        guard case .silent = answer else {
            Issue.record("it is \(answer)")
            return
        }
        let early = await forward(3) { [calls] number in
            for _ in 0..<3 { calls.passRound() }
            calls.take(.answered(status: 204, headers: [], contentType: nil, body: []), to: number, from: "n2")
            return true
        }
        guard case .answered(204, _, _, _) = early else {
            Issue.record("it is \(early)")
            return
        }
    }

    @Test(
        "if the caller hangs up before the call is sent, a cancellation still follows the call",
        .needsRealNodes, .timeLimit(.minutes(1)))
    func cancelledBefore() async {
        enum Sent { case call, cancel }
        let sent = Log<Sent>()
        let (gate, open) = AsyncStream.makeStream(of: Void.self)
        let task = Task { [calls] in
            // Begins once its task is cancelled.
            for await _ in gate {}
            return await calls.forward(to: "n2", within: .seconds(15)) { _ in
                sent.note(.call)
                return true
            } onCancel: { _ in
                sent.note(.cancel)
            }
        }
        task.cancel()
        open.finish()
        guard case .lost = await task.value else {
            Issue.record("the call had another result")
            return
        }
        #expect(sent.all.contains(.call) && sent.all.last == .cancel, "\(sent.all)")
    }

    /// The sent messages, in order.
    private final class Log<Entry: Sendable>: Sendable {
        private let entries = Mutex<[Entry]>([])
        var all: [Entry] { entries.withLock { $0 } }
        func note(_ entry: Entry) { entries.withLock { $0.append(entry) } }
    }
}
