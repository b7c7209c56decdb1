import Foundation
import LocalCluster
import NIOCore
import SeededRandom

/// Measures what relations with handles and DIDs cost in one large shard. An account is in two lists on average, so
/// little repeats.
struct LargeShardRun {
    private static let service = "followings-bluesky"
    /// The default of `--memory`.
    static let budgetMiB = 256.0

    let run: Run

    private var owners: Int { 2 * run.users / Limits.longList }

    func measure() async throws -> [Figure] {
        let settings = #"{"maxDepth":0,"bucketSize":\#(Limits.listsPerBucket)}"#
        return try await NodeUnderLoad.with(
            run, number: 2, options: ["--shards", "1"], service: Self.service, settings: settings
        ) { node in
            try await node.add((0..<owners).map { "owner-\($0).bsky.social" }, markedFor: Self.service)
            try await node.settle()
            let (before, empty) = (node.process.figures(), node.process.diskBytes().shards)
            run.note("the node: \(owners) lists with handles and DIDs, in one shard")
            let seconds = try await node.work(checker, until: owners).seconds
            try await node.settle()
            let (after, stored) = (node.process.figures(), node.process.diskBytes().shards)
            let milliseconds = try await readFollowers(node)
            node.process.kill()
            try FileManager.default.removeItem(atPath: node.process.data)
            let relations = Double(owners * Limits.longList)
            return [
                Figure(
                    "largeShardRate", relations / seconds, "relations/s", "\(plain(relations)) with ids, in one shard"),
                Figure(
                    "largeShardProcessor", 1e6 * (after.processorSeconds - before.processorSeconds) / relations, "us",
                    "processor time of the node for each"),
                Figure(
                    "largeShardWritten", Double(after.writtenBytes - before.writtenBytes) / relations, "bytes",
                    goal: .atMost(1500), "written for each, with the log"),
                Figure(
                    "largeShardKept", Double(stored - empty) / relations, "bytes", goal: .atMost(80), "kept for each"),
                Figure(
                    "largeShardMemory", Double(after.peakResidentBytes) / 1_048_576, "MiB",
                    goal: .atMost(Self.budgetMiB),
                    "peak memory of the node"),
                Figure("largeShardFollowers", milliseconds, "ms", "finding who lists one of these accounts"),
            ]
        }
    }

    /// Asks who lists some accounts of the first list, and returns the mean time.
    private func readFollowers(_ node: NodeUnderLoad) async throws -> Double {
        let names = list(of: 0).prefix(Limits.sampledUsers).map { Self.account($0).handle }
        return try await node.operating { connection in
            let began = ContinuousClock.now
            for name in names {
                let answer = try await connection.call("GET", "/v1/users/\(name)/relations?direction=in")
                struct Page: Decodable { let items: [[String: String?]] }
                guard
                    try run.decode(Page.self, answer).items.contains(where: {
                        $0["screenName"] == "owner-0.bsky.social"
                    })
                else { throw LocalFailure("the first list does not show at \(name)") }
            }
            return 1000 * (ContinuousClock.now - began).seconds / Double(names.count)
        }
    }

    private func list(of owner: Int) -> Set<Int> {
        var random = SplitMix64(seed: UInt64(owner))
        var list: Set<Int> = []
        while list.count < Limits.longList { list.insert(Int.random(in: 0..<run.users, using: &random)) }
        return list
    }

    private var checker: Checker {
        Checker(service: Self.service) { name, body in
            let owner = Int(String(decoding: name.dropFirst(6).prefix { $0 != UInt8(ascii: ".") }, as: UTF8.self)) ?? 0
            body.writeStaticString(#","related":["#)
            for (position, number) in list(of: owner).enumerated() {
                let (handle, did) = Self.account(number)
                body.writeString(#"\#(position == 0 ? "" : ","){"screenName":"\#(handle)","accountID":"\#(did)"}"#)
            }
            body.writeStaticString("]")
        }
    }

    /// The first label has 9 to 14 letters. One handle in eight has a domain of its own.
    static func account(_ number: Int) -> (handle: String, did: String) {
        var random = SplitMix64(seed: ~UInt64(number))
        func text(_ count: Int, of signs: StaticString) -> String {
            String(unsafeUninitializedCapacity: count) { bytes in
                for index in 0..<count {
                    bytes[index] = signs.utf8Start[Int(random.next() % UInt64(signs.utf8CodeUnitCount))]
                }
                return count
            }
        }
        let letters: StaticString = "abcdefghijklmnopqrstuvwxyz"
        let ending = number.isMultiple(of: 8) ? ".\(text(5, of: letters)).org" : ".bsky.social"
        return (
            text(9 + number % 6, of: letters) + ending, "did:plc:" + text(24, of: "abcdefghijklmnopqrstuvwxyz234567")
        )
    }
}
