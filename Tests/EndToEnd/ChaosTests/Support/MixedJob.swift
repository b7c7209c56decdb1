import Foundation
import LocalCluster
import NIOHTTP1
import TestSupport
import Testing
import Values

/// A list on Bluesky that grows while the nodes are replaced. Its two old volunteers are not vouched for, and share an
/// address, so only the nodes can confirm them. A third one calls every account suspended.
final class MixedJob {
    private static let accounts = (0..<1500).map {
        SampleWorld.Account("job\($0).example", $0.isMultiple(of: 3) ? "all" : "none", did: "did:plc:job\($0)")
    }
    private static let path = "/v1/datasets/job"

    let bluesky: String
    private let standIn: ChildProcess
    private let file = FileManager.default.temporaryDirectory.appending(path: "dmcheck-job-\(UUID().uuidString).json")

    init() async throws {
        let port = try Ports.freeBase(for: 1) + 10
        try JSONEncoder().encode(Self.accounts).write(to: file)
        let script = ManualPage.root.appending(path: "Tests/Tools/StandIns/bluesky.py").path
        standIn = try ChildProcess(["python3", script, file.path, "\(port)"], output: .file("/dev/null"))
        bluesky = "http://127.0.0.1:\(port)"
        try await eventually("the stand-in listens") { Ports.inUse.contains(port) }
    }

    deinit {
        standIn.kill()
        try? FileManager.default.removeItem(at: file)
    }

    func run(in cluster: MixedCluster) async throws {
        try await cluster.expectSafeDefaults()
        let terms: JSON = ["uses": 3, "expiresInSeconds": 600]
        let invitation = try await cluster.node(1).call(.POST, "/v1/invites", terms, status: [201])
        let invite = try #require(invitation.json["invite"].string)
        for _ in 1...2 { try cluster.startVolunteer(.old, checker: ["bluesky", "--invite=\(invite)"]) }
        let liar = #"exec:sed 's/}$/,"verdict":"suspended"}/'"#
        try cluster.startVolunteer(
            .old, checker: [liar, "--service=dmcheck-bluesky", "--speed=500", "--invite=\(invite)"])
        for number in 1...3 {
            try await list(300 * number, at: cluster.node(1))
            try await cluster.replace(number, with: .new)
        }
        let node = cluster.node(1)
        try await node.eventually("/v1/cluster") { $0["stateVersion"].int == Int(StateVersion.newest) }
        try await cluster.expectSafeDefaults()
        try await list(Self.accounts.count, at: node)

        try await node.eventually(Self.path) { $0["done"].int == Self.accounts.count }
        let rows = try await node.call(.GET, "\(Self.path)/export?format=ndjson").text.split(separator: "\n")
        let verdicts = try rows.map { try JSON(text: String($0))["verdict"].string }
        try #require(verdicts == Self.accounts.map { $0.setting == "all" ? "dm" : "non_dm" })
        try await node.call(.GET, "/v1/clients") { $0["items"].array.contains { $0["screenName"] == "dmcheck_node" } }
        try await node.eventually("/v1/clients?state=quarantined") { $0["items"].array.count == 1 }
        let allWork = cluster.volunteers.allSatisfy(\.isRunning)
        try #require(allWork, "a volunteer has stopped; see volunteers.log")
    }

    private func list(_ count: Int, at node: MixedCluster.Member) async throws {
        let table = (["handle"] + Self.accounts.prefix(count).map(\.handle)).joined(separator: "\n")
        try await node.call(.PUT, "\(Self.path)?replace=true", csv: table, status: [200, 201])
    }
}

extension MixedCluster {
    /// Every node must ask for invites, and make spot checks.
    func expectSafeDefaults() async throws {
        for node in nodes {
            try await node.eventually("/v1/settings") { $0["enrollment"] == "invite" }
            try await node.call(.GET, "/v1/services") { $0["items"].array.allSatisfy { $0["trust"] == "sampled" } }
            let stranger: JSON = ["screenName": "stranger", "secret": .string(Member.secret)]
            try await node.call(.PUT, "/v1/clients/999", stranger, status: [403])
        }
    }
}
