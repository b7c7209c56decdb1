import ClusterSimulation
import Coordinator
import ShardMessages
import Values

/// Clients that register, ask for a lease when they are told to, and report it at once. They share one network.
final class WaitingCrowd {
    private final class Client: SimulatedActor {
        unowned let crowd: WaitingCrowd
        let id: ClientID
        private var isRegistered = false
        private var lease: LeaseRecord?
        private var hasReported = false

        init(_ id: ClientID, in crowd: WaitingCrowd) {
            self.id = id
            self.crowd = crowd
        }

        private var request: AnyRequest {
            let caller = Caller.client(id, .simulated(1))
            guard isRegistered else {
                let registration = Registration(
                    screenName: "c", secret: .simulated(1), capability: Capability(usersPerWindow: 100_000),
                    invited: false)
                return RegistrationCall(client: id, registration: registration).by(.nobody)
            }
            guard let lease else {
                return LeaseOrder(service: .dmcheck, count: 1, waitSeconds: crowd.waitSeconds, key: nil).by(caller)
            }
            let rows = lease.users.map { ReportedResult(screenName: $0.screenName, verdict: .dm) }
            return ReportCall(lease: lease.id, rows: rows).by(caller)
        }

        func act(as number: Int, in cluster: SimulatedCluster) {
            if !crowd.hasLeft { _ = cluster.submit(request, by: number) }
        }

        func answered(_: RequestID, _ answer: AnyAnswer, as number: Int, in cluster: SimulatedCluster) {
            var seconds = 0
            switch answer {
            case .success(let grant as LeaseAnswer):
                lease = grant.leases.first
                if lease == nil { crowd.emptyAnswers += 1 } else { crowd.leases += 1 }
                if lease == nil, hasReported { crowd.emptyAnswersOfProven += 1 }
                if crowd.waitSeconds == 0 { seconds = grant.retryAfterSeconds ?? 0 }
            case .success(let receipt as ReportReceipt):
                crowd.accepted += receipt.accepted
                lease = nil
                hasReported = true
            case .success: isRegistered = true
            case .failure(let refusal):
                crowd.refusals.append(refusal)
                seconds = 1
            }
            cluster.wake(number, after: .seconds(seconds))
        }

        func lost(_: RequestID, as number: Int, in cluster: SimulatedCluster) { cluster.wake(number, after: .zero) }
    }

    var hasLeft = false
    private(set) var emptyAnswers = 0
    private(set) var emptyAnswersOfProven = 0
    private(set) var leases = 0
    private(set) var accepted = 0
    private(set) var refusals: [Refusal] = []
    private let waitSeconds: Int

    /// The clients come within ten seconds.
    ///
    /// - Parameter waitSeconds: the length of their long polls, which follow each other without a pause.
    init(of count: Int, in cluster: SimulatedCluster, waitSeconds: Int = 0, firstID: Int = 1) {
        self.waitSeconds = waitSeconds
        for number in 1...count {
            let client = Client(ClientID(rawValue: UInt64(firstID + number - 1)), in: self)
            cluster.add(client, after: .milliseconds(10_000 * number / count))
        }
    }
}
