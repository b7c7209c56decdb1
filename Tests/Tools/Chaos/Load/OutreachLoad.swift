import ChaosChecker
import CrawlModel
import Foundation
import LocalCluster
import NIOHTTP1
import SeededRandom
import Synchronization

/// Runs an ``Outreach`` over HTTP. Each call goes to a random node.
final class OutreachLoad: Sendable {
    private static let secret: String = String(repeating: "o", count: 43)

    private let outreach: Mutex<Outreach>
    private let operate: Operator
    private let seed: UInt64
    private let began = ContinuousClock.now

    init(operate: Operator, seed: UInt64) {
        outreach = Mutex(Outreach(seed: seed))
        self.operate = operate
        self.seed = seed
    }

    var record: OutreachRecord { outreach.withLock { $0.record } }
    var isFinished: Bool { outreach.withLock { $0.isFinished } }
    private var now: Duration { .now - began }

    func end() { outreach.withLock { $0.end() } }

    /// Returns when every call has a definite answer. No further one is made until ``resume()``.
    func restForWrongClocks() async throws {
        outreach.withLock { $0.isResting = true }
        let isQuiet: Bool = await poll(within: .seconds(Limits.readySeconds)) { outreach.withLock { $0.isQuiet } }
        guard isQuiet else { throw ChaosError.notSettled("the calls of the outreach were not answered") }
        outreach.withLock { $0.noteWrongClocks() }
    }

    func resume() { outreach.withLock { $0.isResting = false } }

    func run(worker: Int, _ board: Board) async {
        var random = SplitMix64(seed: ~seed &+ UInt64(worker))
        while !board.isOver {
            var pause = Duration.milliseconds(20)
            if let call = outreach.withLock({ $0.next(for: worker, at: now) }) {
                let node = operate.directory.draw(&random)
                let reply = await send(call, to: node)
                let answer = await answer(reply, to: call, at: node)
                pause = outreach.withLock {
                    // A node that was paused in the middle of a request answers 408.
                    if reply.outcome == .unknown || reply.status == 408 { $0.noteUnknownOutcome(for: worker, at: now) }
                    return $0.take(answer, for: worker, at: now)
                }
            }
            try? await Task.sleep(for: pause)
        }
    }

    // MARK: Requests

    private func send(_ call: OutreachCall, to node: Endpoint) async -> Reply {
        func send(
            _ method: HTTPMethod, _ path: String, _ fields: [String: (any Encodable)?]? = nil, as client: Int? = nil,
            key: String? = nil
        ) async -> Reply {
            await operate.caller.send(
                method, "/v1/\(path)", to: node, token: client.map { "\($0).\(Self.secret)" } ?? operate.token,
                body: fields.map(Body.Object.init), key: key)
        }
        switch call {
        case .register(let client):
            return await operate.withInvite { invite in
                let fields: [String: any Encodable] = [
                    "screenName": "Helper", "secret": Self.secret, "invite": invite,
                    "capability": Body.Registration.Capability(byID: true),
                ]
                return await send(.PUT, "clients/\(client)", fields, as: client)
            }
        case .lease(let client, let key):
            return await send(.POST, "leases", ["service": OutreachCall.service, "count": 2], as: client, key: key)
        case .report(let client, let lease, let lookUps):
            return await send(.POST, "leases/\(lease)/results", ["results": lookUps.map(\.body)], as: client)
        case .privateLease(let client): return await send(.POST, "private-leases?allGroups=true", as: client)
        case .privateReport(let client, let lease, let finding):
            return await send(.POST, "private-leases/\(lease)/results", finding.fields, as: client)
        case .configure:
            var fields: [String: any Encodable] = ["trust": "off"]
            for (name, value) in OutreachCall.settings { fields[name] = value }
            return await send(.PUT, "services/\(OutreachCall.service)", fields)
        case .vouch(let client, let isGiven): return await send(isGiven ? .POST : .DELETE, "clients/\(client)/vouch")
        case .add(let upload):
            let table = Body.Table(lines: ["handle,did"] + upload.rows.map { "\($0.name),\($0.id)" })
            return await operate.send(.PUT, "/v1/datasets/\(upload.name)?\(upload.query)", to: node, body: table)
        case .recheck(let name): return await send(.POST, "datasets/\(name)/rechecks", [:])
        case .progress(let name), .read(let name): return await send(.GET, "datasets/\(name)")
        case .remove(let name): return await send(.DELETE, "datasets/\(name)?force=true")
        case .delete(let account): return await send(.DELETE, "users/id:\(account)")
        case .edit(let name, let account, let edit):
            return await send(
                .PUT, "datasets/\(name)/notes/\(account)",
                [
                    "contacted": edit.isTicked, "note": edit.text, "revision": edit.revision,
                    "doNotContact": edit.isMarked,
                ])
        case .unmark(let account): return await send(.DELETE, "do-not-contact/\(account)")
        case .marks: return await send(.GET, "do-not-contact?limit=1000")
        }
    }

    // MARK: Answers

    private func answer(_ reply: Reply, to call: OutreachCall, at node: Endpoint) async -> OutreachAnswer {
        guard reply.outcome == .done else { return Self.failure(reply) }
        let answer: OutreachAnswer? =
            switch call {
            case .register, .privateReport, .configure, .vouch, .add, .recheck, .remove, .delete, .unmark: .done
            case .report: reply.decoded(Body.Reported.self)?.rejected.isEmpty == true ? .done : nil
            case .lease: reply.decoded(Body.Leases.self).map { .leases($0.leases.map { ($0.id, $0.grant.users) }) }
            case .privateLease: reply.decoded(GrantBody.self)?.answer
            case .progress:
                reply.decoded(DatasetBody.self).map {
                    .progress(waiting: $0.waiting, forVerdict: $0.byQuestion.dm.waiting)
                }
            case .read(let name): await sheet(name, shownAs: reply, at: node)
            case .edit: reply.decoded(NoteBody.self).map { .note($0.note) }
            case .marks: reply.decoded(Body.Listing<MarkBody>.self).map { .marks(Set($0.items.map(\.accountID))) }
            }
        return answer ?? Self.unexpected(reply)
    }

    private func sheet(_ name: String, shownAs shown: Reply, at node: Endpoint) async -> OutreachAnswer? {
        guard let dataset = shown.decoded(DatasetBody.self) else { return nil }
        var tables: [[[String: String]]] = []
        for path in ["export", "changes?since=2000-01-01T00:00:00Z", "changes"] {
            let reply = await operate.send(.GET, "/v1/datasets/\(name)/\(path)", to: node)
            guard reply.outcome == .done else { return Self.failure(reply) }
            guard let table = Self.table(reply.body) else { return Self.unexpected(reply) }
            tables.append(table)
        }
        let changes = tables.dropFirst().map { lines in
            lines.map {
                OutreachAnswer.Change(account: $0["accountID"] ?? "", change: $0["change"] ?? "", to: $0["to"] ?? "")
            }
        }
        var sheet = OutreachAnswer.Sheet(title: dataset.title, rows: tables[0], history: changes[0])
        sheet.latest = changes[1]
        sheet.byCanWrite = dataset.byCanWrite
        return .sheet(sheet)
    }

    /// Reads CSV. No cell of the outreach needs quotes.
    private static func table(_ body: Data) -> [[String: String]]? {
        let lines = String(decoding: body, as: UTF8.self).split(whereSeparator: \.isNewline).map { line in
            line.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
        }
        guard let headings = lines.first, lines.allSatisfy({ $0.count == headings.count }) else { return nil }
        return lines.dropFirst().map { Dictionary(zip(headings, $0)) { first, _ in first } }
    }

    private static func failure(_ reply: Reply) -> OutreachAnswer {
        switch reply.status {
        // A node that is behind may not know the operator.
        case nil, 401, 408, 429, 503, 504: .retry
        case 404: .notFound
        case 409: .conflict
        case 410: .leaseGone
        default: unexpected(reply)
        }
    }

    private static func unexpected(_ reply: Reply) -> OutreachAnswer {
        .unexpected(
            "\(reply.status ?? 0) from \(reply.node): \(String(decoding: reply.body.prefix(300), as: UTF8.self))")
    }
}

// MARK: Bodies

extension OutreachCall.Upload {
    fileprivate var query: String {
        var parts = URLComponents()
        parts.queryItems = [
            ("column", "handle"), ("idColumn", "did"), ("title", title), ("from", senders.joined(separator: ",")),
            ("source", sources.joined(separator: " ")),
        ].map { URLQueryItem(name: $0.0, value: $0.1) }
        return parts.percentEncodedQuery ?? ""
    }
}

extension OutreachCall.LookUp {
    fileprivate var body: Body.Object {
        Body.Object([
            "screenName": user, "verdict": verdict, "flags": flags, "accountID": profile?.id,
            "currentName": profile?.name,
        ])
    }
}

extension OutreachCall.Finding {
    fileprivate var fields: [String: (any Encodable)?] {
        switch self {
        case .senders(let senders):
            let found = senders.map {
                Body.Object(["state": $0 == nil ? "missing" : "active", "accountID": $0?.id, "currentName": $0?.name])
            }
            return ["senders": found]
        case .ties(let ties):
            let found = ties.map {
                Body.Object([
                    "accountID": $0.account, "follows": $0.follows, "followedBy": $0.followedBy, "blocked": $0.blocked,
                ])
            }
            return ["ties": found]
        case .members(let members, let group):
            return ["members": members.map { ["accountID": $0.id, "currentName": $0.name] }, "group": group]
        case .groups(let groups) where groups.count > 1:
            let found = groups.map {
                Body.Object(["source": $0.address, "title": $0.title, "ending": $0.ending?.rawValue])
            }
            return ["groups": found]
        case .groups(let groups): return ["source": groups[0].address, "ending": groups[0].ending?.rawValue]
        case .nothing: return [:]
        }
    }
}

private struct GrantBody: Decodable {
    struct Lease: Decodable {
        var id: String
        var kind: String
        var deadline: Moment
        var senders: [String]
        var accounts: [String]
        var source: String?
        var sources: [String]?
    }

    var lease: Lease?

    var answer: OutreachAnswer? {
        guard let lease else { return .privateLease(nil) }
        return OutreachAnswer.PrivateLease.Kind(rawValue: lease.kind).map { kind in
            .privateLease(
                OutreachAnswer.PrivateLease(
                    id: lease.id, kind: kind, deadline: lease.deadline.milliseconds, senders: lease.senders,
                    accounts: lease.accounts, sources: lease.sources ?? [lease.source].compactMap(\.self)))
        }
    }
}

private struct DatasetBody: Decodable {
    struct Questions: Decodable {
        struct Progress: Decodable { var waiting: Int }
        var dm: Progress
    }

    var title: String
    var waiting: Int
    var byQuestion: Questions
    var byCanWrite: [String: Int]
}

private struct NoteBody: Decodable {
    struct Other: Decodable {
        var dataset: String
        var note: String
    }

    private enum CodingKeys: String, CodingKey { case contactedAt, text = "note", revision, doNotContact, elsewhere }

    var contactedAt: Moment?
    var text: String
    var revision: Int
    var doNotContact: Bool
    var elsewhere: [Other]

    var note: OutreachAnswer.Note {
        OutreachAnswer.Note(
            isTicked: contactedAt != nil, text: text, revision: revision, isMarked: doNotContact,
            elsewhere: Dictionary(elsewhere.map { ($0.dataset, $0.note) }, uniquingKeysWith: +))
    }
}

private struct MarkBody: Decodable { var accountID: String }
