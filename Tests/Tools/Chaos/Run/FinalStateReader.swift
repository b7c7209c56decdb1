import ChaosChecker
import CrawlModel
import Foundation
import LocalCluster
import NIOHTTP1

/// Reads everything that the checker needs from an idle cluster.
struct FinalStateReader {
    let operate: Operator

    private struct Exported: Decodable { var screenName: String }
    private struct ClientBody: Decodable {
        struct Statistics: Decodable {
            var bucketsAssigned: Int
            var bucketsDone: Int
            var bucketsReleased: Int
            var bucketsHeld: Int
            var usersByVerdict: [String: Int]
        }
        var state: String
        var statistics: Statistics
    }

    /// The exported users that belong to the recorded calls.
    func exported() async throws -> Set<String> {
        var names: Set<String> = []
        guard let export = await operate.ask(.GET, "/v1/export?format=ndjson", patience: 60), export.outcome == .done
        else {
            throw ChaosError.notSettled("the export was not answered")
        }
        for line in export.body.split(separator: UInt8(ascii: "\n")) {
            let name = try JSONDecoder().decode(Exported.self, from: Data(line)).screenName
            // The other loads check their own users.
            let owners: [(String) -> Bool] = [
                Island.contains, Town.contains, DatasetLedger.File.names, Ballast.contains, StrangerLoad.contains,
            ]
            if !owners.contains(where: { $0(name) }) { names.insert(name) }
        }
        return names
    }

    /// Reads the users and clients of these calls, and all other exported users whose names begin with `prefix`.
    func read(after calls: [Call], prefix: String = "") async throws -> FinalState {
        let users = Set(calls.filter { $0.kind == .add }.flatMap(\.users))
        let clients = Set(calls.compactMap(\.client))
        var final = FinalState()
        final.exported = try await exported().filter { $0.hasPrefix(prefix) }
        let names = users.union(final.exported).sorted()
        for start in stride(from: 0, to: names.count, by: Limits.readers) {
            try await withThrowingTaskGroup(of: (String, FinalState.User?).self) { group in
                for name in names[start..<min(start + Limits.readers, names.count)] {
                    group.addTask { (name, try await self.user(name)) }
                }
                for try await (name, user) in group { final.users[name] = user }
            }
        }
        final.clients = await read(clients)
        final.hasEnded = true
        final.waiting = await operate.counts()?.waiting ?? -1
        final.shards = await digests()
        return final
    }

    /// Waits for the expiry of leases whose users or volunteers are gone.
    private func read(_ clients: Set<String>) async -> [String: FinalState.Client] {
        let deadline = ContinuousClock.now + .seconds(Limits.lastLeaseSeconds)
        var found: [String: FinalState.Client] = [:]
        repeat {
            for id in clients.sorted() where found[id].map({ $0.held > 0 }) ?? true {
                let reply = await operate.ask(.GET, "/v1/clients/\(id)")
                guard let client = reply?.decoded(ClientBody.self) else { continue }
                let figures = client.statistics
                found[id] = FinalState.Client(
                    assigned: figures.bucketsAssigned, done: figures.bucketsDone, released: figures.bucketsReleased,
                    held: figures.bucketsHeld, results: figures.usersByVerdict.values.reduce(0, +),
                    state: client.state)
            }
            if clients.isSubset(of: found.keys), found.values.allSatisfy({ $0.held == 0 }) { break }
            try? await Task.sleep(for: .seconds(1))
        } while ContinuousClock.now < deadline
        return found
    }

    private func user(_ name: String) async throws -> FinalState.User? {
        guard let reply = await operate.ask(.GET, "/v1/users/\(name)") else { return nil }
        if reply.status == 404 { return nil }
        guard let body = reply.decoded(Body.ShownUser.self) else {
            throw ChaosError.notSettled("user \(name) was not shown")
        }
        return FinalState.User(
            state: body.tasks.first?.state ?? "unmarked",
            verdicts: body.verdicts.map {
                FinalState.Verdict(
                    verdict: $0.verdict, validFrom: $0.validFrom.seconds, validTo: $0.validTo?.seconds,
                    clients: $0.clients, leases: $0.leases)
            })
    }

    /// Polls until every replica has reported its digest, or the time is up.
    private func digests() async -> [String: [FinalState.Replica]] {
        let deadline = ContinuousClock.now + .seconds(Limits.digestSeconds)
        var final = FinalState()
        repeat {
            let reply = await operate.ask(.GET, "/v1/cluster?digest=true", patience: 30)
            for shard in reply?.decoded(ClusterView.self)?.shards ?? [] {
                final.note(
                    shard.replicas.map { .init(node: $0.node, digest: $0.digest, index: $0.applied) }, of: shard.id)
            }
            if final.isDigested { break }
            // A replica may still be catching up.
            try? await Task.sleep(for: .seconds(1))
        } while ContinuousClock.now < deadline
        return final.shards
    }
}
