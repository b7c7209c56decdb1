import ClusterSimulation
import Coordinator
import ShardMessages
import Testing
import Values

/// Clients that each take a lease, report it in two halves, and take the next. They repeat a refused call when they are
/// told to.
final class Crowd {
    private final class Client: SimulatedActor {
        unowned let crowd: Crowd
        let id: ClientID
        private var isRegistered = false
        private var lease: (id: LeaseID, users: ArraySlice<UserReference>)?
        private var grants = 0

        init(_ id: ClientID, in crowd: Crowd) {
            self.id = id
            self.crowd = crowd
        }

        private var request: AnyRequest {
            guard isRegistered else {
                var capability = Capability(usersPerWindow: 100_000)
                capability.maxBuckets = 1
                let registration = Registration(
                    screenName: "c", secret: .simulated(1), capability: capability,
                    invited: false)
                return RegistrationCall(client: id, registration: registration).by(.nobody)
            }
            guard let lease, !crowd.isHoarding else {
                let key = Reservation.Key(key: "\(grants)", body: [UInt8](repeating: 0, count: 32))
                return LeaseOrder(service: .dmcheck, count: 1, waitSeconds: 0, key: key).by(.client(id, .simulated(1)))
            }
            let rows = lease.users.prefix(Crowd.rowsPerReport).map {
                ReportedResult(screenName: $0.screenName, verdict: .dm, details: Crowd.details)
            }
            return ReportCall(lease: lease.id, rows: rows).by(.client(id, .simulated(1)))
        }

        func act(as number: Int, in cluster: SimulatedCluster) {
            if cluster.submit(request, by: number) == nil { cluster.wake(number, after: .seconds(1)) }
        }

        func answered(_: RequestID, _ answer: AnyAnswer, as number: Int, in cluster: SimulatedCluster) {
            var pause = Crowd.pause
            switch answer {
            case .success(let grant as LeaseAnswer):
                grants += 1
                lease = grant.leases.first.map { ($0.id, $0.users[...]) }
            case .success(let receipt as ReportReceipt):
                crowd.accepted += receipt.accepted
                lease = receipt.remaining == 0 ? nil : lease.map { ($0.id, $0.users.dropFirst(Crowd.rowsPerReport)) }
                if lease == nil { pause = .zero }
            case .success: isRegistered = true
            case .failure(let refusal):
                crowd.refusals.append(refusal)
                if case .unavailable(_, let seconds, _) = refusal { pause = .seconds(seconds) }
            }
            cluster.wake(number, after: pause)
        }

        func lost(_: RequestID, as number: Int, in cluster: SimulatedCluster) {
            cluster.wake(number, after: Crowd.pause)
        }
    }

    static let rowsPerReport = 90
    /// The time that a client needs for the users of one report.
    static let pause = Duration.seconds(1)
    /// With them, reports are by far the largest commands.
    private static let details = ResultDetails(note: String(repeating: "n", count: 100))

    /// Whether the clients report nothing, and keep asking although they may hold only one lease.
    var isHoarding = false
    private(set) var accepted = 0
    private(set) var refusals: [Refusal] = []
    private let cluster: SimulatedCluster
    private var count = 0

    /// Adds the users that the crowd will check.
    init(in three: ThreeNodes, users: Int) throws {
        cluster = three.cluster
        var settings = ClusterSettings()
        settings.unreportedUsersPerSource = 1_000_000
        _ = try three.answer(to: RegistryCall(.putSettings(settings)).by(ThreeNodes.caller), at: cluster.nodes[0]).get()
        for first in stride(from: 0, to: users, by: 10_000) {
            let names = (first..<first + 10_000).compactMap { ScreenName("u\($0)") }
            let call = AddUsersCall(
                names.map { UserReference(screenName: $0) }, mark: Marking(service: .dmcheck, lane: .normal))
            _ = try three.answer(to: call.by(ThreeNodes.caller), at: cluster.nodes[0]).get()
        }
    }

    func grow(to clients: Int) {
        while count < clients {
            count += 1
            cluster.add(Client(ClientID(rawValue: UInt64(count)), in: self), after: .milliseconds(count * 37 % 1000))
        }
    }
}
