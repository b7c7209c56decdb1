import AsyncHTTPClient
import Foundation
import LocalCluster
import NIOHTTP1
import TestSupport
import Testing

/// Runs `body` with a real node that is restored from the backup. Afterwards, that node must take a new dataset.
///
/// - Parameter limit: how long the node may take to start.
func withRestoredBackup(_ backup: String, within limit: Duration = .seconds(30), _ body: (API) async throws -> Void)
    async throws
{
    let folder = URL.temporaryDirectory.appending(path: "dmcheck-\(UUID())").path
    let node = NodeProcess(1, in: folder, basePort: try Ports.freeBase(for: 1))
    try FileManager.default.createDirectory(atPath: node.folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: folder) }
    let run = try await CommandRun.of(["restore", backup, "--data", node.data], scratch: folder)
    try #require(run.status == 0, "\(run.errorOutput)")
    try node.launch()
    defer { node.kill() }
    try await node.waitUntilFounded(within: limit)
    let http = HTTPClient(configuration: try HTTPClient.Configuration(authority: node.authority))
    defer { http.shutdown { _ in } }
    let api = API(http: http, base: node.base, operatorToken: try node.token())
    try await node.wait(until: "ready", within: limit) {
        (try? await api.call(.GET, "/readyz"))?.status == 200
    }
    try await body(api)

    let lines: [String] = (0..<30).map { "fresh\($0),cell \($0)" }
    try await api.addDataset("fresh", ["screenName,own"] + lines)
    let table: String = try await api.operate(.GET, "/v1/datasets/fresh/export?format=csv").text
    let rows: [Substring] = table.split(whereSeparator: \.isNewline)
    #expect(rows.dropFirst().map { $0.split(separator: ",").prefix(2).joined(separator: ",") } == lines)
}
