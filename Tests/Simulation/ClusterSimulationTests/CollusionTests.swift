import ClusterSimulation
import Coordinator
import Foundation
import HashRing
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("Colluding clients cannot choose a user", .longComputation)
struct CollusionTests {
    /// `DMCHECK_GRANTS=100000` makes the long run.
    @Test("whatever a tenth of the clients does, each of its grants is a fair draw")
    func N12_collusionGainsNothing() throws {
        let wanted = ProcessInfo.processInfo.environment["DMCHECK_GRANTS"].flatMap { Int($0) } ?? 2000
        let lottery = try Lottery()
        var round: UInt64 = 0
        while lottery.grants < wanted {
            try lottery.play(round)
            round += 1
        }
        for strategy in Lottery.Strategy.allCases {
            let hits = lottery.users.map { Double(lottery.hits[strategy]?[$0] ?? 0) }
            let expected = hits.reduce(0, +) / Double(hits.count)
            let chiSquare = hits.map { ($0 - expected) * ($0 - expected) / expected }.reduce(0, +)
            print("\(strategy): \(hits.reduce(0, +)) grants, first user \(hits[0]) for \(expected), chi² \(chiSquare)")
            // With 31 degrees of freedom, chance exceeds 69.1 once in 10,000 seeds.
            #expect(expected >= 5 && chiSquare < 69.1, "\(strategy)")
        }
    }
}

/// Three nodes hand out 32 buckets of one user to 100 clients, of which ten collude. Every bucket comes back after each
/// round, so a fair draw gives each user the same chance.
private final class Lottery {
    enum Strategy: CaseIterable { case honest, givingBack, waiting, registeringAnew, askingAllNodes }

    private(set) var users: [ScreenName] = []
    private(set) var hits: [Strategy: [ScreenName: Int]] = [:]
    private(set) var grants = 0
    private let three: ThreeNodes

    init() throws {
        three = try ThreeNodes(seed: 12)
        let names = (0..<1000).compactMap { ScreenName("u\($0)") }
        let identity = three.cluster.nodes[0].identity
        users = ShardID.all(count: 4).flatMap { shard in
            names.filter { identity.placement(.user($0)) == shard }.prefix(8)
        }
        // The limits on the number of draws have their own tests.
        var settings = ClusterSettings()
        settings.unreportedUsersPerSource = 10_000_000
        let change = ServiceChange(
            schema: nil, settings: [.init(name: .bucketSize, value: 1), .init(name: .coolDownSeconds, value: 1)])
        try perform([
            RegistryCall(.putSettings(settings)).by(ThreeNodes.caller),
            RegistryCall(.putService(.dmcheck, change)).by(ThreeNodes.caller),
        ])
        try three.cluster.run(for: .seconds(1))
        let marking = Marking(service: .dmcheck, lane: .normal)
        try perform([AddUsersCall(users.map { UserReference(screenName: $0) }, mark: marking).by(ThreeNodes.caller)])
        try perform((1..<100).map(registration))
        try three.cluster.run(for: .seconds(1))
    }

    func play(_ round: UInt64) throws {
        let newcomer = 1000 + round
        try perform([registration(newcomer)])
        // Client 1 is always within a cool-down. Clients 2 to 7 take turns, so theirs has ended.
        var asks: [(strategy: Strategy, client: UInt64)] = Array(repeating: (.askingAllNodes, 8 + round % 2), count: 3)
        asks += [(.givingBack, 1), (.waiting, 2 + round % 6), (.registeringAnew, newcomer)]
        for turn in round * 4..<round * 4 + 4 { asks.append((.honest, 10 + turn % 90)) }
        let order = LeaseOrder(service: .dmcheck, count: 1, waitSeconds: 0, key: nil)
        var returns: [AnyRequest] = []
        for (ask, answer) in zip(asks, try perform(asks.map { order.by(caller($0.client)) })) {
            guard let lease = answer.leases.first else { continue }
            hits[ask.strategy, default: [:]][lease.users[0].screenName, default: 0] += 1
            returns.append(LeaseCall.giveBack(lease.id).by(caller(ask.client)))
        }
        try #require(!returns.isEmpty)
        grants += try perform(returns).count
        try three.cluster.run(for: .milliseconds(200))
    }

    private func caller(_ client: UInt64) -> Caller { .client(ClientID(rawValue: client), .simulated(1)) }

    private func registration(_ client: UInt64) -> AnyRequest {
        let capability = Capability(usersPerWindow: 1_000_000)
        let registration = Registration(screenName: "c", secret: .simulated(1), capability: capability, invited: false)
        return RegistrationCall(client: ClientID(rawValue: client), registration: registration).by(.nobody)
    }

    /// Sends the requests at the same moment, to the three nodes in turn.
    @discardableResult
    private func perform<Answer>(_ requests: [Request<Answer>]) throws -> [Answer] {
        let cluster = three.cluster
        let ids = requests.enumerated().compactMap { cluster.submit($1, at: cluster.nodes[$0 % 3]) }
        return try ids.map { id in
            var answer: Result<Answer, Refusal>?
            _ = try cluster.run(within: .seconds(60)) {
                answer = answer ?? cluster.takeAnswer(to: id)
                return answer != nil
            }
            return try #require(answer).get()
        }
    }
}
