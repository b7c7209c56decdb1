import ChaosChecker
import Foundation
import LocalCluster
import NIOHTTP1
import SeededRandom

extension Injector {
    /// Damages a file of a stopped node and starts it. It must heal by itself, never exit, and stay in the cluster.
    func damage(
        _ kind: FaultKind, _ name: String, _ random: inout SplitMix64, _ tell: (String) -> Void
    ) async throws -> String {
        let hard = random.happens(50)
        if hard { await cluster.kill(name) } else { _ = await cluster.stop(name) }
        guard let node = await cluster.nodes[name],
            let file = files(kind, of: node).randomElement(using: &random)
        else {
            tell("\(hard ? "kill -9" : "SIGTERM") \(name), which has no such file, start")
            try await cluster.start(name)
            return await back([name])
        }
        await cluster.noteDamage(of: name)
        let done = try Damage.inflict(on: file, &random)
        let shown = file.dropFirst(node.data.count + 1)
        tell("\(hard ? "kill -9" : "SIGTERM") \(name), \(done) in its \(shown), start")
        try await cluster.start(name)
        return await back([name]) + "; " + (await awaitHealing(of: name))
    }

    private func files(_ kind: FaultKind, of node: Node) -> [String] {
        let folder = kind == .damageLog ? node.data : "\(node.data)/shards"
        let names = (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
        return names.sorted().map { "\(folder)/\($0)" }.filter { file in
            let size = (try? FileManager.default.attributesOfItem(atPath: file))?[.size] as? Int ?? 0
            return [".db", ".db-wal", ".db-sums"].contains(where: file.hasSuffix) && size > 0
        }
    }

    /// Waits until the cluster is complete and every replica has a digest. Digests must never differ.
    private func awaitHealing(of name: String) async -> String {
        let deadline = ContinuousClock.now + .seconds(Limits.digestSeconds)
        repeat {
            let reply = await operate.ask(.GET, "/v1/cluster?digest=true", patience: 30)
            if let view = reply?.decoded(ClusterView.self) {
                if let shard = view.shards.first(where: { Set($0.replicas.compactMap(\.digest)).count > 1 }) {
                    await cluster.incident("the replicas of shard \(shard.id) differ after \(name) was damaged")
                    return "the digests differ"
                }
                if view.isSettled, view.isComplete, view.shards.flatMap(\.replicas).allSatisfy({ $0.digest != nil }) {
                    return "the cluster is healthy, and all digests match"
                }
            }
            try? await Task.sleep(for: .milliseconds(500))
        } while ContinuousClock.now < deadline
        await cluster.incident("the damaged node \(name) has not healed in \(Int(Limits.digestSeconds)) s")
        return "it has not healed"
    }

    /// Moves the node to a small disk and fills that disk. The node must exit with the reason, and start again when
    /// there is space.
    func fillDisk(of name: String, _ seconds: Double) async throws -> String {
        _ = await cluster.stop(name)
        guard let node = await cluster.nodes[name] else { return "" }
        let disk = SmallDisk(path: node.data)
        await undoActions.add("the full disk of \(name)") {
            disk.free()
            await cluster.kill(name)
            try await disk.putBack()
        }
        try await disk.moveIn()
        try await cluster.start(name)
        var parts = [await back([name])]
        await cluster.expectExit(name)
        disk.fill()
        parts.append(await expectEnd(of: name, saying: "space"))
        try await Task.sleep(for: .seconds(seconds))
        disk.free()
        try await cluster.start(name)
        parts.append("with room again " + (await back([name])))
        _ = await cluster.stop(name)
        try await disk.moveOut()
        try await cluster.start(name)
        parts.append("on a large disk " + (await back([name])))
        return parts.joined(separator: "; ")
    }

    /// Makes all writes of the node fail. It must exit with the reason.
    func failWrites(of name: String) async throws -> String {
        _ = await cluster.stop(name)
        guard let log = await cluster.nodes[name]?.log else { return "" }
        await undoActions.add("the limit on the files of \(name)") { await cluster.kill(name) }
        try await cluster.start(name, through: FileLimit.entry(log: log))
        var parts = [await back([name])]
        await cluster.expectExit(name)
        if let process = await cluster.nodes[name]?.child?.identifier { try await FileLimit.impose(on: process) }
        parts.append(await expectEnd(of: name, saying: "failed"))
        try await cluster.start(name)
        parts.append("with a good disk " + (await back([name])))
        return parts.joined(separator: "; ")
    }

    func slowDisk(of name: String, _ rate: Int, _ seconds: Double) async throws -> String {
        guard let throttle = tools.throttle, let process = await cluster.nodes[name]?.child?.identifier else {
            return ""
        }
        await undoActions.add("the slow disk of \(name)") { throttle.release(process, name) }
        try throttle.slow(process, name, perSecond: rate)
        defer { throttle.release(process, name) }
        try await Task.sleep(for: .seconds(seconds))
        return "its disk is fast again"
    }

    /// A node that cannot write must log the reason and exit with status 1.
    private func expectEnd(of name: String, saying word: String) async -> String {
        let began = ContinuousClock.now
        guard var ended = await cluster.end(of: name, within: Limits.endSeconds) else {
            await cluster.incident("\(name) had not exited \(Int(Limits.endSeconds)) s after its writes began to fail")
            await cluster.kill(name)
            return "it did not exit"
        }
        // Under a limit on its files, another process writes the node's log, and may be behind.
        _ = await poll(within: .seconds(Limits.stopSeconds)) {
            ended.words = await cluster.nodes[name]?.logTail ?? ""
            return ended.words.contains(word)
        }
        if ended.status != 1 || !ended.words.contains(word) {
            await cluster.incident("\(name) could not write and exited with status \(ended.status): \(ended.words)")
        }
        return "it exited after \(tenths((ContinuousClock.now - began) / .seconds(1))) s (\(ended.words))"
    }
}
