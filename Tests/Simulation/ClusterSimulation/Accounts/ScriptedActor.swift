import Coordinator

/// An actor that makes one call after the other, and repeats each until it has a definite answer.
final class ScriptedActor: SimulatedActor {
    private typealias Step = (request: AnyRequest, take: (AnyAnswer) -> Void)

    /// Asked for new calls when none is left.
    var plan: (ScriptedActor) -> Void = { _ in }
    private var steps: [Step] = []
    private let pause: ClosedRange<Int>

    /// - Parameter pause: the time between two calls, in milliseconds.
    init(pause: ClosedRange<Int>) { self.pause = pause }

    var isIdle: Bool { steps.isEmpty }

    func send<Answer>(_ request: Request<Answer>, then take: @escaping (Result<Answer, Refusal>) -> Void = { _ in }) {
        steps.append((request.untyped, { answer in take(answer.map { valid($0 as? Answer) }) }))
    }

    func act(as number: Int, in cluster: SimulatedCluster) {
        if steps.isEmpty { plan(self) }
        if let step = steps.first, cluster.submit(step.request, by: number) != nil { return }
        cluster.wake(number, after: cluster.draw(100...300))
    }

    func answered(_ id: RequestID, _ answer: AnyAnswer, as number: Int, in cluster: SimulatedCluster) {
        switch answer {
        case .failure(.timeout), .failure(.unavailable), .failure(.rateLimited):
            return lost(id, as: number, in: cluster)
        default: steps.removeFirst().take(answer)
        }
        cluster.wake(number, after: cluster.draw(pause))
    }

    func lost(_ id: RequestID, as number: Int, in cluster: SimulatedCluster) {
        cluster.wake(number, after: cluster.draw(100...400))
    }
}
