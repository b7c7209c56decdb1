import ChaosChecker
import Foundation
import LocalCluster
import NIOHTTP1
import SeededRandom

/// Follows the runbooks that may lose data, on the idle cluster of a checked run. After each, the run's users and
/// datasets must still be there, and new work must keep every invariant.
struct RecoveryDrill {
    /// The shard that numbers the datasets.
    private static let catalog: Int = 1
    /// What is left of a damaged file: its first page.
    private static let remainingBytes: Int = 4096

    private let cluster: ChaosCluster
    private let seed: UInt64
    private var operate: Operator
    private var settings: Settings
    /// The users and datasets that no recovery may lose.
    private var users: Set<String>
    private var datasets: DatasetLedger

    init(cluster: ChaosCluster, operate: Operator, after history: History) {
        self.cluster = cluster
        self.operate = operate
        seed = history.seed
        settings = history.settings
        users = history.final.exported
        datasets = history.final.datasets ?? DatasetLedger()
    }

    /// Recovers a shard from a copy that has missed some work, of which the other shards keep their part.
    mutating func recoverShard() async throws {
        var random = SplitMix64(seed: seed)
        let shard: Int = random.happens(50) ? Self.catalog : Int.random(in: 1...cluster.shards, using: &random)
        let replicas: [String] =
            await operate.view()?.shards.first { $0.id == String(shard) }?.replicas.map(\.node) ?? []
        var others: [Node] = await cluster.ordered.filter { replicas.contains($0.name) }.shuffled(using: &random)
        guard let behind = others.popLast() else { throw ChaosError.notSettled("shard \(shard) was not shown") }
        cluster.runLog.say(
            "recover-shard: \(behind.name) misses some work, and then has the only copy of shard \(shard)")

        await cluster.withdraw(behind.name)
        _ = await cluster.stop(behind.name)
        let lost = NewWork(occasion: .lost, operate: operate, seed: seed)
        try await lost.upload(datasets.begin(lost.occasion.rawValue, rows: Limits.newUsers))
        _ = try await lost.checkUsers(recordingIn: cluster.folder)
        try await cutShort(shard, on: others)
        for node in others + [behind] { try await cluster.start(node.name) }
        cluster.directory.add(behind.endpoint)

        try await followAdvice(toRecover: shard, on: behind)
        try await audit(.recovered)
    }

    /// Takes a backup, loses all nodes, and restores one.
    mutating func restore() async throws {
        cluster.runLog.say("restore: all nodes are lost after a backup")
        let backup: String = "\(cluster.folder)/backup"
        try await cluster.succeed(["backup", "--out", backup] + cluster.access)
        operate = try await cluster.restore(backup)
        settings.replicas = 1
        try await audit(.restored)
        if cluster.runLog.incidents.isEmpty { try FileManager.default.removeItem(atPath: backup) }
    }

    private func cutShort(_ shard: Int, on nodes: [Node]) async throws {
        // After a kill, the write-ahead file could still hold every page.
        await withTaskGroup(of: Void.self) { [cluster] group in
            for node in nodes { group.addTask { _ = await cluster.stop(node.name) } }
        }
        for node in nodes {
            await cluster.noteDamage(of: node.name)
            for name in try FileManager.default.contentsOfDirectory(atPath: "\(node.data)/shards")
            where name.hasSuffix(".db") && Int(name.prefix(while: \.isNumber)) == shard {
                truncate("\(node.data)/shards/\(name)", Self.remainingBytes)
            }
        }
    }

    private func followAdvice(toRecover shard: Int, on node: Node) async throws {
        let words: [String] = ["shard", "recover", "--accept-data-loss", "--shard", String(shard), "--data"]
        var list: String = ""
        let isAdvised: Bool = try await poll(within: .seconds(Limits.readySeconds), every: .milliseconds(300)) {
            // A node that is still starting does not handle SIGTERM.
            guard await operate.send(.GET, "/healthz", to: node.endpoint).status != nil else { return false }
            list = try await cluster.command(["node", "list"] + cluster.access).output
            return list.contains("\(words.joined(separator: " ")) DIR with the folder of \(node.name)")
        }
        guard isAdvised else { throw ChaosError.failed("the wait for advice from dmcheck node list", list) }
        _ = await cluster.stop(node.name)
        try await cluster.succeed(words + [node.data])
        try await cluster.start(node.name)
    }

    /// Makes new work, and reports each violation as an incident.
    private mutating func audit(_ occasion: NewWork.Occasion) async throws {
        let name: String = occasion.rawValue
        guard await cluster.settled() != nil else { throw ChaosError.notSettled("the \(name) cluster was not settled") }
        cluster.runLog.say("  \(name) and settled")
        let work = NewWork(occasion: occasion, operate: operate, seed: seed)
        let file: DatasetLedger.File = datasets.begin(name, rows: Limits.newUsers)
        try await work.upload(file)
        datasets.acknowledge(file)
        let calls: [Call] = try await work.checkUsers(recordingIn: cluster.folder)
        await checkLostDataset()

        let reader = FinalStateReader(operate: operate)
        var final: FinalState = try await reader.read(after: calls, prefix: name)
        final.datasets = await DatasetLoad.finish(datasets, operate)
        // Leaders may still move, as after any fault.
        let fault = FaultRecord(
            number: 1, kind: name, text: "", start: 0, end: Date().timeIntervalSince1970, ending: "")
        let history = History(seed: seed, settings: settings, calls: calls, faults: [fault], final: final)
        var found: [String] = Checker.violations(of: history).map { "\($0.invariant.title): \($0.text)" }
        let exported: Set<String> = try await reader.exported()
        let missing: [String] = users.subtracting(exported).sorted()
        if !missing.isEmpty { found.append("\(missing.count) earlier users are gone, such as \(missing[0])") }
        for text in found { await cluster.incident("in the \(name) cluster, \(text)") }
        cluster.runLog.say(
            "  audited \(final.users.count) new users, \(users.count) earlier ones and "
                + "\(datasets.acknowledgedNames.count) datasets: \(found.count) violations")
        users = exported
    }

    /// A dataset that a recovered shard has missed must be whole or gone.
    private mutating func checkLostDataset() async {
        let name: String = NewWork.Occasion.lost.rawValue
        let reply: Reply? = await operate.ask(.GET, DatasetLoad.export(name))
        if let reply, reply.outcome == .done {
            datasets.check(export: String(decoding: reply.body, as: UTF8.self), of: name)
        } else if reply?.status != 404 {
            datasets.report("\(name) is neither exported nor gone: \(reply?.detail ?? "no answer")")
        }
    }
}
