import AsyncHTTPClient
import Foundation
import LocalCluster
import NIOHTTP1
import TestSupport
import Testing

/// A dataset with a sender, a source and a note, which a mixed cluster keeps in line with the stand-in `world.py`.
final class MixedFollowers {
    private static let path = "/v1/datasets/fans"
    private static let columns = ["canWrite", "why", "via", "followsYou", "youFollow"]

    private let cluster: MixedCluster
    private let standIn: ChildProcess
    private let base: String
    private var noted: JSON = .null
    /// The table after the last month.
    private var table: [JSON] = []

    /// Adds the dataset with the old program, and has an old volunteer check it.
    init(in cluster: MixedCluster) async throws {
        let port = try Ports.freeBase(for: 1) + 10
        let script = URL(filePath: #filePath).appending(path: "../../../../Tools/StandIns/world.py").standardized.path
        self.cluster = cluster
        standIn = try ChildProcess(["python3", script, "\(port)", "1", "80"])
        base = "http://127.0.0.1:\(port)"
        try await eventually("the stand-in listens") { Ports.inUse.contains(port) }
        let adding = try cluster.start("dataset add --from me.example --name fans", .old, at: 1, bluesky: base)
        try #require(await onThread { adding.wait() } == 0)
        try await work(as: .old, at: 1)
        noted = try #require(table.first)["accountID"]
        let note: JSON = ["contacted": true, "note": "asked"]
        try await cluster.node(1).call(.PUT, "\(Self.path)/notes/\(noted.string ?? "")", note)
        table = try await rows(at: 1)
    }

    deinit { standIn.kill() }

    /// Checks that the table is as the last month has left it, lets a month pass, and has it checked again.
    func nextMonth(by version: MixedCluster.Version, at node: Int) async throws {
        func kept(_ rows: [JSON]) -> [[JSON]] {
            rows.map { row in (Self.columns + ["accountID", "flags", "contactedAt", "note"]).map { row[$0] } }
        }
        try #require(kept(await rows(at: node)) == kept(table))
        try await steer("/month")
        try await cluster.node(node).call(.POST, "\(Self.path)/rechecks", [:])
        try await work(as: version, at: node)
        try #require(table.contains { $0["flags"].string?.contains("new") == true })
        try #require(table.contains { $0["flags"].string?.contains("left") == true })
        try #require(table.filter { $0["note"] == "asked" }.map { $0["accountID"] } == [noted])
    }

    /// Runs a vouched volunteer until the table has every follower, and the right cells in every row.
    private func work(as version: MixedCluster.Version, at node: Int) async throws {
        let volunteer = try cluster.start("work --checker bluesky", version, at: node, bluesky: base)
        defer { volunteer.kill() }
        let accounts = try await steer("/truth?from=did:plc:me")
        let truth = Dictionary(uniqueKeysWithValues: accounts.map { ($0["accountID"], $0) })
        let followers = Set(accounts.filter { $0["isFollower"] == true }.map { $0["accountID"] })
        try await eventually(within: .seconds(240), "the followers are checked") {
            let isDone = try await cluster.node(node).call(.GET, Self.path).json["waiting"] == 0
            table = try await rows(at: node)
            return isDone && followers.isSubset(of: table.map { $0["accountID"] })
                && table.allSatisfy { row in
                    Self.columns.allSatisfy { row[$0].string ?? "" == truth[row["accountID"]]?[$0].string }
                }
        }
    }

    private func rows(at node: Int) async throws -> [JSON] {
        try await cluster.node(node).call(.GET, "\(Self.path)/export?format=ndjson").text.split(separator: "\n")
            .map { try JSON(text: String($0)) }
    }

    @discardableResult
    private func steer(_ path: String) async throws -> [JSON] {
        try await API(http: .shared, base: base, operatorToken: "").call(.POST, path).json.array
    }
}
