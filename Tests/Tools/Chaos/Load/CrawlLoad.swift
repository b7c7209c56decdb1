import ChaosChecker
import CrawlModel
import Foundation
import NIOHTTP1
import SeededRandom
import Synchronization

/// Runs a ``Crawl`` over HTTP. Each call goes to a random node.
final class CrawlLoad: Sendable {
    private static let secret = String(repeating: "c", count: 43)

    private let crawl: Mutex<Crawl>
    private let operate: Operator
    private let seed: UInt64

    init(operate: Operator, seed: UInt64) {
        crawl = Mutex(Crawl(seed: seed))
        self.operate = operate
        self.seed = seed
    }

    var record: CrawlRecord { crawl.withLock { $0.record } }
    var isFinished: Bool { crawl.withLock { $0.isFinished } }

    func requestRevert() { crawl.withLock { $0.requestRevert() } }
    func end() { crawl.withLock { $0.end() } }

    /// - Parameter seconds: the times that wrong clocks are about to show.
    func noteWrongTimes(_ seconds: ClosedRange<Double>) {
        crawl.withLock { $0.noteWrongTimes(Int64(1000 * seconds.lowerBound)...Int64(1000 * seconds.upperBound)) }
    }

    func run(worker: Int, _ board: Board) async {
        var random = SplitMix64(seed: seed &+ UInt64(worker))
        while !board.isOver, !isFinished {
            var pause = Duration.milliseconds(10)
            if let call = crawl.withLock({ $0.next(for: worker) }) {
                let answer = Self.answer(await send(call, to: operate.directory.draw(&random)), to: call)
                pause = crawl.withLock { $0.take(answer, for: worker) }
            }
            try? await Task.sleep(for: pause)
        }
    }

    // MARK: Requests

    private func send(_ call: CrawlCall, to node: Endpoint) async -> Reply {
        func send(
            _ method: HTTPMethod, _ path: String, _ fields: [String: any Encodable]? = nil, as client: Int? = nil,
            key: String? = nil
        ) async -> Reply {
            await operate.caller.send(
                method, "/v1/\(path)", to: node, token: client.map { "\($0).\(Self.secret)" } ?? operate.token,
                body: fields.map { Body.Object($0) }, key: key)
        }
        switch call {
        case .register(let client):
            return await operate.withInvite { invite in
                let fields: [String: any Encodable] = [
                    "screenName": "Crawler", "secret": Self.secret, "invite": invite,
                    "capability": Body.Registration.Capability(),
                ]
                return await send(.PUT, "clients/\(client)", fields, as: client)
            }
        case .lease(let client, let service, let key):
            return await send(.POST, "leases", ["service": service], as: client, key: key)
        case .report(let client, let lease, let user, let rows):
            let results = rows.map { Self.result($0, about: user) }
            return await send(.POST, "leases/\(lease)/results", ["results": results], as: client)
        case .giveBack(let client, let lease): return await send(.DELETE, "leases/\(lease)", as: client)
        case .create(let service):
            var fields: [String: any Encodable] =
                service == .lists ? ["schema": "users", "discoverFor": CrawlService.allCases] : ["ownChecker": false]
            fields["trust"] = "off"
            for (name, value) in service.settings { fields[name] = value }
            return await send(.PUT, "services/\(service.rawValue)", fields)
        case .add(let name):
            return await send(
                .POST, "users", ["users": [["screenName": name]], "mark": ["service": CrawlService.lists]])
        case .recheck(let names, let service):
            return await send(.POST, "rechecks", ["service": service, "users": names])
        case .delete(let name, let block): return await send(.DELETE, "users/\(name)?block=\(block)")
        case .revert(let client):
            return await send(
                .POST, "clients/\(client)/revert",
                [:])
        case .undo(let revert): return await send(.POST, "reverts/\(revert)/undo")
        case .progress(let revert): return await send(.GET, "reverts/\(revert)")
        case .reverts(let client): return await send(.GET, "clients/\(client)/reverts")
        case .counts(let service): return await send(.GET, "counts?service=\(service.rawValue)")
        case .user(let name): return await send(.GET, "users/\(name)")
        case .relations(let name, let direction, let cursor, let limit):
            let query = "service=\(CrawlService.lists.rawValue)&direction=\(direction)&limit=\(limit)"
            let position = cursor.map { "&cursor=\(String(decoding: $0, as: UTF8.self))" } ?? ""
            return await send(.GET, "users/\(name)/relations?\(query)\(position)")
        }
    }

    private static func result(_ row: CrawlCall.Row, about user: String) -> Body.Object {
        switch row {
        case .verdict(let verdict): Body.Object(["screenName": user, "verdict": verdict])
        case .part(let part, let related, let isLast):
            Body.Object(["screenName": user, "related": related.map(Body.User.init), "part": part, "complete": isLast])
        }
    }

    // MARK: Answers

    private static func answer(_ reply: Reply, to call: CrawlCall) -> CrawlAnswer {
        // A node that was paused in the middle of a request answers 408. One that is behind may not know the operator.
        guard let status = reply.status, ![401, 408, 429, 503, 504].contains(status) else { return .retry }
        if status == 404 { return .notFound }
        if status == 410 { return .leaseGone }
        return success(reply, of: call)
            ?? .unexpected("\(status) from \(reply.node): \(String(decoding: reply.body.prefix(300), as: UTF8.self))")
    }

    private static func success(_ reply: Reply, of call: CrawlCall) -> CrawlAnswer? {
        switch call {
        case .register, .giveBack, .create, .add, .recheck, .delete: reply.outcome == .done ? .done : nil
        case .lease: reply.decoded(Body.Leases.self).map { .leases($0.leases.map { ($0.id, $0.grant.users) }) }
        case .report:
            reply.decoded(Body.Reported.self).map {
                .receipt(accepted: $0.accepted, replayed: $0.replayed, discarded: $0.discarded)
            }
        case .revert, .undo, .progress:
            reply.decoded(RevertBody.self).map { .revert(id: $0.id, isDone: $0.state == "done") }
        case .reverts: reply.decoded(Body.Listing<RevertBody>.self).map { .reverts(count: $0.items.count) }
        case .counts: reply.decoded(Body.Counts.self).map { .waiting($0.waiting) }
        case .user: reply.decoded(Body.ShownUser.self).map { .user($0.account) }
        case .relations:
            reply.decoded(Body.Listing<RelationBody>.self).map {
                .relations($0.items.map(\.relation), next: $0.nextCursor.map { Array($0.utf8) })
            }
        }
    }
}

private struct RevertBody: Decodable {
    var id: String
    var state: String
}

private struct RelationBody: Decodable {
    var screenName: String
    var lease: String
    var validFrom: Moment
    var validTo: Moment?

    var relation: Account.Relation {
        Account.Relation(
            other: screenName, lease: lease, validFrom: validFrom.milliseconds, validTo: validTo?.milliseconds)
    }
}

extension Body.ShownUser {
    fileprivate var account: Account {
        Account(
            tasks: Dictionary(tasks.map { ($0.service, $0.state) }) { first, _ in first },
            verdicts: verdicts.map {
                Account.Verdict(
                    service: $0.service, verdict: $0.verdict, leases: $0.leases, validFrom: $0.validFrom.milliseconds,
                    validTo: $0.validTo?.milliseconds)
            })
    }
}
