import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import Values

/// Adds users through one node, one call after another, and records the answers with their times.
final class Writer: SimulatedActor {
    static let usersPerCall = 8
    let entry: SimulatedNode
    private(set) var refusals: [Refusal] = []
    private(set) var lost = 0
    private(set) var acknowledged: [Duration] = []
    private var calls = 0
    private let pause: Duration

    init(entry: SimulatedNode, pause: Duration = .milliseconds(1)) {
        self.entry = entry
        self.pause = pause
    }

    /// The longest time between two acknowledgements since then.
    func longestGap(since begin: Duration) -> Duration {
        let moments = [begin] + acknowledged.filter { $0 > begin }
        return zip(moments, moments.dropFirst()).map { $1 - $0 }.max() ?? .zero
    }

    func act(as number: Int, in cluster: SimulatedCluster) {
        calls += 1
        let users = (0..<Self.usersPerCall).compactMap { ScreenName("w\(entry.number)_\(calls)_\($0)") }
        let request = AddUsersCall(users.map { UserReference(screenName: $0) }, mark: nil).by(ThreeNodes.caller)
        if cluster.submit(request, at: entry, by: number) == nil { cluster.wake(number, after: .milliseconds(10)) }
    }

    func answered(
        _ id: RequestID, _ answer: AnyAnswer, as number: Int, in cluster: SimulatedCluster
    ) {
        switch answer {
        case .success: acknowledged.append(cluster.time)
        case .failure(let refusal): refusals.append(refusal)
        }
        cluster.wake(number, after: pause)
    }

    func lost(_ id: RequestID, as number: Int, in cluster: SimulatedCluster) {
        lost += 1
        cluster.wake(number, after: pause)
    }
}
