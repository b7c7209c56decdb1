import Coordinator
import HTTPServer
import NIOCore
import NIOPosix
import Networking
import Synchronization

/// Handles calls forwarded by other nodes.
package protocol ForwardedCallResponding: Sendable {
    func answer(_ call: ForwardedCall) async -> ForwardedAnswer
}

/// Tracks forwarded calls in both directions: outgoing calls that await an answer, and incoming calls being served.
package final class ForwardedCalls: Sendable {
    private struct Waiting {
        let node: NodeName
        /// Remaining time, in multiples of ``round``.
        var rounds: Int
        let continuation: CheckedContinuation<ForwardedAnswer, Never>
    }

    private struct Served: Hashable {
        let node: NodeName
        let number: CallNumber
    }

    /// An incoming call that is being served.
    private struct Serving {
        let bytes: Int
        var task: Task<Void, Never>?
    }

    private struct State {
        /// Starts at random, because a peer may still answer a call from before a restart.
        var last: UInt64 = .random(in: 0...(.max / 2))
        var waiting: [CallNumber: Waiting] = [:]
        var served: [Served: Serving] = [:]
        /// Total body size of the calls being served.
        var servedBytes = 0
        var responder: (any ForwardedCallResponding)?
    }

    /// Maximum number of incoming calls served at once; equal to the coordinator's request limit.
    private static let limit = 8192
    /// Maximum total body size of incoming calls; equal to the limit for the node's own clients.
    package static let byteLimit = 64 * 1024 * 1024
    /// Interval between timeout checks; short compared with the timeouts.
    private static let round = Duration.seconds(1)
    private let loops: any EventLoopGroup
    private let state = Mutex(State())

    /// - Parameter loops: where the calls run.
    package init(on loops: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton) { self.loops = loops }

    /// Sets the handler of incoming calls.
    package func connect(_ responder: any ForwardedCallResponding) {
        state.withLock { $0.responder = responder }
    }

    // MARK: Outgoing calls

    /// Sends a call and waits until it is answered, the link breaks or it times out. The timeout is needed because an
    /// answer is dropped silently if there is no link back.
    ///
    /// - Parameters:
    ///   - client: cancels the call by disconnecting.
    ///   - send: sends the call. Returns `false` if nothing was sent.
    ///   - onCancel: notifies the other node. Called again after `send` if the task was already cancelled.
    package func forward(
        to node: NodeName, within timeout: Duration, while client: PeerPresence? = nil,
        send: @escaping @Sendable (CallNumber) -> Bool,
        onCancel: @escaping @Sendable (CallNumber) -> Void
    ) async -> ForwardedAnswer {
        let rounds = Int(timeout / Self.round)
        let number = state.withLock { state in
            state.last += 1
            return CallNumber(rawValue: state.last)
        }
        let cancel: @Sendable () -> Void = {
            onCancel(number)
            self.finish(number, with: .lost)
        }
        defer { client?.whenGone(nil) }
        return await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                state.withLock {
                    $0.waiting[number] = Waiting(node: node, rounds: rounds, continuation: continuation)
                }
                // The call is registered before it is sent, so that any later link failure ends the wait.
                if !send(number) {
                    finish(number, with: .notExecuted)
                } else if Task.isCancelled {
                    // The first cancellation may have reached the other node before the call.
                    cancel()
                } else {
                    client?.whenGone(cancel)
                }
            }
        } onCancel: {
            cancel()
        }
    }

    /// Times out outgoing calls until the task is cancelled.
    package func watch(_ clock: any NodeClock) async {
        while (try? await clock.sleep(until: clock.now().monotonic + Self.round)) != nil { passRound() }
    }

    /// Advances time by one round and ends the calls that timed out.
    package func passRound() {
        state.withLock { for number in $0.waiting.keys { $0.waiting[number]?.rounds -= 1 } }
        finishAll(with: .silent) { $0.rounds < 0 }
    }

    package func take(_ answer: ForwardedAnswer, to number: CallNumber, from node: NodeName) {
        guard state.withLock({ $0.waiting[number]?.node }) == node else { return }
        finish(number, with: answer)
    }

    private func finish(_ number: CallNumber, with answer: ForwardedAnswer) {
        state.withLock { $0.waiting.removeValue(forKey: number) }?.continuation.resume(returning: answer)
    }

    private func finishAll(with answer: ForwardedAnswer, where ends: (Waiting) -> Bool) {
        for (number, waiting) in state.withLock({ $0.waiting }) where ends(waiting) { finish(number, with: answer) }
    }

    /// Ends all outgoing calls to an unresponsive node with `.silent`.
    package func giveUp(at node: NodeName) { finishAll(with: .silent) { $0.node == node } }

    /// Handles a broken link: ends outgoing calls to the node with `.lost` and cancels incoming calls from it.
    package func lose(at node: NodeName) {
        finishAll(with: .lost) { $0.node == node }
        let served = state.withLock { state in
            let served = state.served.filter { $0.key.node == node }
            for (key, serving) in served {
                state.served[key] = nil
                state.servedBytes -= serving.bytes
            }
            return served.values.map(\.task)
        }
        for task in served { task?.cancel() }
    }

    // MARK: Incoming calls

    /// Serves a forwarded call. If a limit is reached, answers `.notExecuted`: the call had no effect, and the sender
    /// retries for a short time.
    package func serve(
        _ number: CallNumber, from node: NodeName, _ call: ForwardedCall,
        answer: @escaping @Sendable (ForwardedAnswer) -> Void
    ) {
        let key = Served(node: node, number: number)
        let responder: (any ForwardedCallResponding)? = state.withLock { state in
            guard let responder = state.responder, state.served[key] == nil, state.served.count < Self.limit,
                state.servedBytes + call.body.count <= Self.byteLimit
            else { return nil }
            state.served[key] = Serving(bytes: call.body.count)
            state.servedBytes += call.body.count
            return responder
        }
        guard let responder else { return answer(.notExecuted) }
        let task = Task(executorPreference: EventLoopTasks(loops.next())) {
            answer(await responder.answer(call))
            self.state.withLock { state in
                if let served = state.served.removeValue(forKey: key) { state.servedBytes -= served.bytes }
            }
        }
        // It may have ended by now.
        state.withLock { $0.served[key]?.task = task }
    }

    /// Cancels an incoming call at its sender's request.
    package func cancel(_ number: CallNumber, from node: NodeName) {
        state.withLock { $0.served[Served(node: node, number: number)]?.task }?.cancel()
    }
}
