import AsyncHTTPClient
import Foundation
import LocalCluster
import NIOCore
import NIOHTTP1
import ShardStore
import TestSupport
import Testing

extension RealNodes {
    @Suite("Backups of real nodes")
    struct BackupTests {
        @Test("a backup of three nodes restores datasets with their rows, cells, answers and counts")
        func datasets() async throws {
            try await TestCluster.run(nodes: 3, shards: 4) { cluster in
                let api = try cluster.api("n2")
                let rows = (0..<600).map { "\"Person, no. \($0)\",\($0 % 50 == 7 ? "no name" : "user\($0 % 400)")" }
                try await api.addDataset("people", ["Person,screenName", "Replaced,user1"])
                try await api.addDataset("people", ["Person,screenName"] + rows)
                try await api.addDataset("gone", ["screenName", "user2"])
                #expect(try await api.operate(.DELETE, "/v1/datasets/gone").status == 204)
                #expect(try await api.operate(.DELETE, "/v1/users/user3").status == 204)
                let volunteer = Volunteer(api, 1)
                try await volunteer.register()
                let lease = try await volunteer.take()
                #expect(try await volunteer.report(lease.id, of: lease.names, verdict: "dm").status == 200)

                let shown = try await api.operate(.GET, "/v1/datasets/people").json.without("waitingFor")
                #expect(["rows", "invalid", "done"].map { shown[$0].int } == [598, 12, lease.names.count])
                let table = try await api.operate(.GET, "/v1/datasets/people/export").text
                let own = rows.filter { !$0.hasSuffix(",user3") }
                let lines = table.split(whereSeparator: \.isNewline).dropFirst()
                #expect(lines.elementsEqual(own) { $0.hasPrefix($1 + ",") } && table.contains(",dm,"))
                let backup = "\(cluster.folder)/backup"
                let run = try await CommandRun.of(
                    ["backup", "--out", backup, "--data", try cluster.process("n1").data], scratch: cluster.folder)
                try #require(run.status == 0, "\(run.errorOutput)")

                try await withRestoredBackup(backup) { restored in
                    let listed = try await restored.operate(.GET, "/v1/datasets").json["items"].array
                    #expect(listed.map { $0.without("waitingFor") } == [shown])
                    #expect(try await restored.operate(.GET, "/v1/datasets/people/export").text == table)
                    // The restored counts follow new results.
                    let volunteer = Volunteer(restored, 1)
                    let next = try await volunteer.take()
                    #expect(try await volunteer.report(next.id, of: next.names).status == 200)
                    let counts = try await restored.operate(.GET, "/v1/datasets/people").json["byVerdict"]
                    #expect([counts["dm"].int, counts["non_dm"].int] == [lease.names.count, next.names.count])
                }
            }
        }

        @Test("a backup goes through pipes into a new volume, and replaces a left-over part that others can read")
        func pipes() async throws {
            try await TestCluster.run(nodes: 1, shards: 2) { cluster in
                let (api, folder) = (try cluster.api("n1"), cluster.folder)
                try await api.addDataset("people", ["screenName", "ada"])
                let run = try await CommandRun.script(
                    """
                    cd \(folder); set -eo pipefail; mkdir -p volume/lost+found
                    dmcheck backup --data n1/data --out - | gzip >night.gz
                    gzip -dc night.gz | dmcheck restore - --data volume
                    if gzip -dc night.gz | head -c 20000 | dmcheck restore - --data short; then exit 3; fi
                    test ! -e ./- -a ! -e short -a -d volume/lost+found -a -f volume/node.db
                    touch whole.part; chmod 666 whole.part; dmcheck backup --data n1/data --out whole
                    umask 022; dmcheck operator create ann --data n1/data --out ann.token
                    dmcheck join-token create --data n1/data --out join.token
                    stat -c %a whole ann.token join.token | xargs
                    chmod 644 ann.token; dmcheck counts --data n1/data --token-file ann.token >/dev/null
                    """, scratch: folder)
                #expect(run.status == 0 && run.output.hasSuffix("600 600 600\n"), "\(run.output)\(run.errorOutput)")
                #expect(
                    run.errorOutput.contains("are back") && run.errorOutput.contains("can read the token in ann.token"))
            }
        }

        @Test("a backup that starts after a deletion does not have the name, even while lists are being erased")
        func afterDeletion() async throws {
            try await TestCluster.run(nodes: 1, shards: 1) { cluster in
                let api = try cluster.api("n1")
                _ = try await api.operate(.PUT, "/v1/services/followings", ["maxDepth": 0, "bucketSize": 500])
                let owners = (0..<6000).map { JSON.object(["screenName": .string("owner\($0)")]) }
                _ = try await api.operate(
                    .POST, "/v1/users", ["users": .array(owners), "mark": ["service": "followings"]])
                let volunteer = Volunteer(api, 1)
                try await volunteer.register(["usersPerWindow": 100_000])
                while let lease = try await volunteer.lease(service: "followings").json["leases"].array.first {
                    let rows: [JSON] = lease.names.map {
                        ["screenName": .string($0), "related": [["screenName": "famous"]]]
                    }
                    try #require(try await volunteer.report(lease.id, rows).status == 200)
                }
                #expect(try await api.operate(.DELETE, "/v1/users/famous").status == 204)
                let snapshot = try await api.operate(.POST, "/v1/backup/shards/1").json
                // Names in lists are packed, so their table is asked.
                var bytes = Data()
                while bytes.count < snapshot["bytes"].int ?? 0 {
                    var request = HTTPClientRequest(
                        url: "\(api.base)/v1/backup/shards/1/\(snapshot["snapshot"].string ?? "")?offset=\(bytes.count)"
                    )
                    request.headers.add(name: "authorization", value: "Bearer \(api.operatorToken)")
                    let piece = try await api.http.execute(request, timeout: .seconds(30)).body.collect(upTo: 1 << 21)
                    bytes += piece.readableBytesView
                }
                try bytes.write(to: URL(filePath: cluster.folder + "/shard"))
                let file = try Connection(path: cluster.folder + "/shard")
                #expect(try file.number("SELECT count(*) FROM lists") == 6000)
                #expect(try file.number("SELECT count(*) FROM related_names") == 0)
            }
        }
    }
}

extension API {
    /// Adds or replaces a dataset.
    func addDataset(_ name: String, query: String = "", _ lines: [String]) async throws {
        let answer = try await raw(
            .PUT, "/v1/datasets/\(name)?replace=true\(query)", token: operatorToken,
            body: ByteBuffer(string: lines.joined(separator: "\n")), headers: [("content-type", "text/csv")])
        try #require([200, 201].contains(answer.status), "\(answer.text)")
    }
}
