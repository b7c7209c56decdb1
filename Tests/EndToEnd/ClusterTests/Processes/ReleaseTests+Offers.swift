import Foundation
import NIOHTTP1
import TestSupport
import Testing

extension RealNodes.ReleaseTests {
    /// The changelog names these.
    private static let removed = ["get /v1/backup/shards/{}", "keepSource", "--keep-source"]

    @Test("its routes, parameters, metrics, limits, commands and flags remain", arguments: releases.suffix(1))
    func offers(release: String) async throws {
        // One metric exists only for a day after the authority was replaced, as it was in this recording.
        try await unpack("folder.tar.gz", of: "8072633")
        try await serve { api in
            // Some metrics have a series only for each sampled service.
            _ = try await api.operate(
                .PUT, "/v1/services/sampled", ["trust": "sampled", "distinctNetworks": false])
            _ = try await api.operate(
                .POST, "/v1/users", ["users": [["screenName": "ada"]], "mark": ["service": "sampled"]])
            // Others need a comparison, so the vouched client repeats the recorded result that waits.
            let vouched = Self.client(5, at: api)
            try await eventually("the metrics of trust appear") {
                for lease in try await vouched.lease(service: "sampled").json["leases"].array {
                    _ = try await vouched.report(lease.id, of: lease.names)
                }
                let metrics = try await api.operate(.GET, "/metrics").text
                return metrics.contains("dmcheck_known_users") && metrics.contains("dmcheck_client_reliability")
            }
            var offered: [String: String] = [:]
            guard case .object(let paths) = try await api.call(.GET, "/openapi.json").json["paths"] else { return }
            for case (let path, .object(let methods)) in paths {
                for (method, operation) in methods {
                    offered["route \(method) \(path.replacing(/\{[^}]*\}/, with: "{}"))"] =
                        operation["parameters"].array.compactMap { $0["name"].string }.joined(separator: " ")
                }
            }
            for match in try await api.operate(.GET, "/metrics").text.matches(of: /# TYPE (\S+)/) {
                offered["metric \(match.1)"] = ""
            }
            for limit in try await api.operate(.GET, "/v1/limits?limit=1000").json["items"].array {
                offered["limit \(limit["name"].string ?? "")"] = ""
            }
            for row in try Self.table("offers.tsv", of: release) where !Self.removed.contains(row[1]) {
                var names = offered["\(row[0]) \(row[1])"]
                if row[0] == "command" {
                    let text = try await shell(row[1] + " --help").output
                    names = text.contains("USAGE: \(row[1])") ? text : nil
                }
                let words = names?.split { $0.isWhitespace || $0 == "," || $0 == "/" }.map(String.init)
                let wanted = row.dropFirst(2).flatMap { $0.components(separatedBy: " ") }.filter {
                    !Self.removed.contains($0)
                }
                #expect(words.map(Set.init)?.isSuperset(of: wanted) == true, "\(row)")
            }
        }
    }
}
