import ChaosChecker
import Foundation
import NIOHTTP1
import SeededRandom
import Synchronization

/// A job on Bluesky with the default invites and spot checks (I28). Every verdict must be true, although one invited
/// volunteer always lies, and the nodes' own volunteers cannot reach Bluesky.
final class StrangerLoad: Sendable {
    private enum Role: Int, CaseIterable {
        case vouched = 8_000_001
        case honest, liar, uninvited

        var id: String { String(rawValue) }
        var token: String { "\(id).\(StrangerLoad.secret)" }
    }

    private struct Progress {
        var added: Int = 0
        var lies: Int = 0
        var isFinished: Bool = false
    }

    private struct Exported: Decodable {
        var screenName: String
        var verdict: String?
    }

    private static let invariant: String = "I28, strangers can neither read nor spoil a list"
    private static let service: String = "tested"
    private static let secret: String = String(repeating: "t", count: 43)
    private static let addedAtOnce: Int = 10
    /// The other loads keep the machine busy enough.
    private static let pause: Duration = .milliseconds(300)

    private let operate: Operator
    private let board: Board
    private let seed: UInt64
    private let progress: Mutex<Progress> = Mutex(Progress())

    init(operate: Operator, board: Board, seed: UInt64) {
        (self.operate, self.board, self.seed) = (operate, board, seed)
    }

    var isFinished: Bool { progress.withLock { $0.isFinished } }

    static func contains(_ name: String) -> Bool { name.hasSuffix(".tested.example") }

    private static func verdict(for name: String, isLie: Bool = false) -> String {
        name.hasPrefix("open") != isLie ? "dm" : "non_dm"
    }

    /// Call it before the faults. Only the service's durations and attempts differ from the defaults.
    func prepare() async throws {
        let settings: Body.Object = Body.Object([
            "platform": "bluesky", "ownChecker": false, "leaseSeconds": Limits.leaseSeconds,
            "graceSeconds": Limits.graceSeconds, "coolDownSeconds": Limits.coolDownSeconds, "maxAttempts": 50,
        ])
        try require(await operate.ask(.PUT, "/v1/services/\(Self.service)", body: settings), "the service")
        var random: SplitMix64 = SplitMix64(seed: seed)
        for role in Role.allCases where role != .uninvited {
            try require(await register(role, at: operate.directory.draw(&random)), "a registration")
        }
        try require(await operate.ask(.POST, "/v1/clients/\(Role.vouched.id)/vouch"), "the vouching")
    }

    /// Works until the board stops it.
    func run() async {
        await withTaskGroup(of: Void.self) { group in
            for role in Role.allCases { group.addTask { await self.work(as: role) } }
            await supply()
        }
    }

    /// Compares the verdicts with the truth, and returns a line for the log.
    func audit() async -> String {
        let reply: Reply? = await operate.ask(.GET, "/v1/export?format=ndjson&service=\(Self.service)", patience: 60)
        let rows: [Exported] = (reply?.body ?? Data()).split(separator: UInt8(ascii: "\n"))
            .compactMap { try? JSONDecoder().decode(Exported.self, from: Data($0)) }
            .filter { Self.contains($0.screenName) && $0.verdict != nil }
        let wrong: Int = rows.count { $0.verdict != Self.verdict(for: $0.screenName) }
        let (added, lies): (Int, Int) = progress.withLock { ($0.added, $0.lies) }
        let line: String =
            "\(Self.invariant): \(rows.count) of \(added) accounts have a verdict, and \(wrong) are wrong, "
            + "after \(lies) lies"
        if wrong > 0 || rows.count < added { board.noteWrongAnswer(line) }
        return line
    }

    private func require(_ reply: Reply?, _ step: String) throws {
        guard reply?.outcome == .done else { throw ChaosError.failed(step, reply?.detail ?? "no answer") }
    }

    /// Adds accounts until the faults are over, and then waits until none is left.
    private func supply() async {
        var batch: Int = 0
        while !board.isEnding, !board.isOver {
            batch += 1
            let users: [Body.User] = (0..<Self.addedAtOnce).map {
                Body.User(screenName: "\($0.isMultiple(of: 3) ? "open" : "closed")\(batch)-\($0).tested.example")
            }
            let addition: Body.Addition = Body.Addition(
                users: users, mark: Body.Addition.Mark(service: Self.service, priority: "normal"))
            if await operate.ask(.POST, "/v1/users", body: addition)?.outcome == .done {
                progress.withLock { $0.added += users.count }
            }
            try? await Task.sleep(for: .seconds(2))
        }
        while !board.isOver {
            let counts: Body.Counts? = await operate.ask(.GET, "/v1/counts?service=\(Self.service)")?
                .decoded(Body.Counts.self)
            progress.withLock { $0.isFinished = counts?.waiting == 0 }
            try? await Task.sleep(for: Self.pause)
        }
    }

    private func work(as role: Role) async {
        var random: SplitMix64 = SplitMix64(seed: seed &+ UInt64(role.rawValue))
        while !board.isOver {
            let node: Endpoint = operate.directory.draw(&random)
            if role != .uninvited {
                await checkOneLease(as: role, at: node)
            } else if await register(role, at: node).outcome == .done {
                return board.noteWrongAnswer(
                    "\(Self.invariant): \(node.name) has registered a client without an invite")
            }
            try? await Task.sleep(for: role == .uninvited ? .seconds(2) : Self.pause)
        }
    }

    private func register(_ role: Role, at node: Endpoint) async -> Reply {
        let body: Body.Registration = Body.Registration(
            screenName: "\(role)", secret: Self.secret, invite: role == .uninvited ? nil : operate.directory.invite)
        return await operate.caller.send(.PUT, "/v1/clients/\(role.id)", to: node, token: role.token, body: body)
    }

    /// A call that fails is not repeated. Its lease then expires.
    private func checkOneLease(as role: Role, at node: Endpoint) async {
        let grant: Reply = await operate.caller.send(
            .POST, "/v1/leases", to: node, token: role.token, body: ["service": Self.service])
        for lease in grant.decoded(Body.Leases.self)?.leases ?? [] {
            let rows: [Body.Results.Row] = lease.users.map(\.screenName).map {
                Body.Results.Row(screenName: $0, verdict: Self.verdict(for: $0, isLie: role == .liar))
            }
            let receipt: Reply = await operate.caller.send(
                .POST, "/v1/leases/\(lease.id)/results", to: node, token: role.token,
                body: Body.Results(results: rows, release: false))
            let accepted: Int = receipt.decoded(Body.Reported.self)?.accepted ?? 0
            if role == .liar { progress.withLock { $0.lies += accepted } }
        }
    }
}
