import Foundation
import LocalCluster
import NIOHTTP1
import TestSupport
import Testing

extension RealNodes {
    @Suite("The command line against a running node")
    struct CommandLineTests {
        @Test("every command works with text and JSON output, or gives a one-line error")
        func everyCommand() async throws {
            try await TestCluster.run(nodes: 1, shards: 2) { cluster in
                let scratch = "\(cluster.folder)/commands"
                try FileManager.default.createDirectory(atPath: scratch, withIntermediateDirectories: true)
                let node = try cluster.process("n1")
                for (mark, options) in [("a", []), ("b", ["--json"])] {
                    let lines = CommandLines(data: node.data, url: node.base, scratch: scratch, mark: mark)
                    try Data("screenName\none_\(mark)\ntwo_\(mark)\nthree_\(mark)\n".utf8)
                        .write(to: URL(fileURLWithPath: lines.users))
                    for line in lines.registering { try await isDone(line + options, in: scratch) }
                    let client = try JSON(data: Data(contentsOf: URL(fileURLWithPath: lines.profile)))["id"].string
                    for line in lines.done(client: try #require(client)) {
                        try await isDone(line + options, in: scratch)
                    }
                }
                let lines = CommandLines(data: node.data, url: node.base, scratch: scratch, mark: "a")
                try await forEach(lines.failing) { try await fails($0, in: scratch) }
                try await forEach(lines.wrong) { try await isWrong($0, in: scratch) }
                try await forEach(lines.wrongOnlyLater) { try await isWrong($0, lines: 1, in: scratch) }
            }
        }

        @Test("a list is read from a file or standard input; if it adds no user, the exit status is 1")
        func lists() async throws {
            try await TestCluster.run(nodes: 1, shards: 2) { cluster in
                let node = try cluster.process("n1")
                func add(_ list: String, _ encoding: String.Encoding = .utf8) async throws -> CommandRun {
                    let file = "\(cluster.folder)/list"
                    let bytes = try #require(list.data(using: encoding))
                    try bytes.write(to: URL(fileURLWithPath: file))
                    return try await CommandRun.of(
                        ["users", "add", file, "--json", "--data", node.data], scratch: cluster.folder)
                }
                let added = [
                    try await add("Screen Name\taccountID\r\n@one\t1\r\n", .utf16),
                    try await add("{\"screenName\":\"two\"}\n"), try await add("three\nfour\n"),
                ]
                #expect(added.map(\.status) == [0, 0, 0])
                let counts = try await cluster.api("n1").operate(.GET, "/v1/counts").json
                #expect(counts["unmarked"].int == 4)
                let invalid = try await add("screenName\nno name\n")
                #expect(invalid.status == 1 && invalid.output.contains("invalidScreenName"))
                #expect(invalid.errorOutput.contains("line 2"))
                for list in ["screenName\n", "", "city,year\nParis,2024\n", "[{\"screenName\":\"five\"}"] {
                    let refused = try await add(list)
                    #expect(refused.status == 1 && refused.errorOutput.split(separator: "\n").count == 1, "\(list)")
                }
            }
        }

        @Test("operators are created with a token, or without one on a running or stopped member's machine")
        func operators() async throws {
            try await TestCluster.run(nodes: 2, shards: 2) { cluster in
                let (first, second) = (try cluster.process("n1"), try cluster.process("n2"))
                let far = ["--url", first.base, "--ca", "\(first.data)/certs/ca.pem", "--token-file"]
                func run(_ line: [String]) async throws -> CommandRun {
                    let run = try await CommandRun.of(line, scratch: cluster.folder)
                    #expect(run.status == 0, "\(line): \(run.errorOutput)")
                    return run
                }
                func token(_ run: CommandRun, _ name: String) throws -> String {
                    let file = "\(cluster.folder)/\(name).token"
                    try Data(run.output.utf8).write(to: URL(fileURLWithPath: file))
                    return file
                }
                let near = try token(try await run(["operator", "create", "near", "--data", second.data]), "near")
                let other = try token(try await run(["operator", "create", "other"] + far + [near]), "other")
                _ = try await run(["operator", "revoke", "near"] + far + [other])
                #expect(await second.terminate() == 0)
                let kept = try await run(["operator", "create", "late", "--data", second.data])
                #expect(kept.errorOutput.contains("after its next start"))
                let late = try token(kept, "late")
                try await cluster.start("n2")
                try await eventually("the operator that was queued before the start exists") {
                    let list = try await CommandRun.of(["operator", "list"] + far + [late], scratch: cluster.folder)
                    return list.status == 0 && list.output.contains("late") && !list.output.contains("near")
                }
            }
        }

        @Test("the founding node's own operator removes that node, and gets a confirmation")
        func removesItself() async throws {
            try await TestCluster.run(nodes: 2, shards: 2) { cluster in
                let (first, second) = (try cluster.process("n1"), try cluster.process("n2"))
                let founding = ["--data", first.data, "--url", second.base]
                let remove = ["node", "remove", "n1", "--wait"] + founding
                let refused = try await CommandRun.of(remove, scratch: cluster.folder)
                #expect(refused.status == 1 && refused.errorOutput.contains("dmcheck operator create"))
                _ = try await CommandRun.of(
                    ["operator", "create", "ann", "--data", second.data], scratch: cluster.folder)
                let removed = try await CommandRun.of(remove, scratch: cluster.folder)
                #expect(removed.status == 0, "\(removed.errorOutput)")
                #expect(removed.output == "n1 is removed\n")
                let after = try await CommandRun.of(["counts"] + founding, scratch: cluster.folder)
                #expect(after.status == 1 && after.errorOutput.contains("Not authenticated"))
            }
        }

        @Test("a backup needs the address of one node, whichever leads the shards")
        func backup() async throws {
            try await TestCluster.run(nodes: 3, shards: 4) { cluster in
                let users = (0..<2000).map { JSON.object(["screenName": .string("user\($0)")]) }
                _ = try await cluster.api("n1").operate(.POST, "/v1/users", ["users": .array(users)])
                for name in cluster.names {
                    let node = try cluster.process(name)
                    let line = [
                        "backup", "--out", "\(cluster.folder)/\(name).backup", "--url", node.base, "--data",
                        try cluster.process("n1").data,
                    ]
                    let run = try await CommandRun.of(line, scratch: cluster.folder)
                    #expect(run.status == 0, "\(name): \(run.errorOutput)")
                }
            }
        }

        @Test("a volunteer works until it is stopped or its terminal is closed, and exits successfully")
        func work() async throws {
            try await TestCluster.run(nodes: 1, shards: 2) { cluster in
                let node = try cluster.process("n1")
                let api = try cluster.api("n1")
                let mark: JSON = ["service": "dmcheck"]
                for (number, signal) in [SIGTERM, SIGHUP].enumerated() {
                    let user: JSON = ["screenName": .string("user\(number)")]
                    _ = try await api.operate(.POST, "/v1/users", ["users": [user], "mark": mark])
                    let volunteer = try CommandRun.Started(
                        [
                            "work", "--profile", "\(cluster.folder)/profile\(number)", "--url", node.base, "--ca",
                            "\(node.data)/certs/ca.pem", "--checker", "builtin:demo", "--speed", "100",
                        ], scratch: cluster.folder)
                    try await eventually("the user is checked") {
                        try await api.operate(.GET, "/v1/counts").json["done"].int == number + 1
                    }
                    volunteer.signal(signal)
                    let run = await volunteer.ended()
                    #expect(run.status == 0, "\(run.errorOutput)")
                    #expect(run.errorOutput.contains("registered"))
                }
                node.signal(SIGHUP)
                #expect(await node.ended() == 0)
            }
        }

        /// Runs a few commands in parallel, because starting takes most of their time.
        private func forEach(_ lines: [[String]], _ body: @escaping @Sendable ([String]) async throws -> Void)
            async throws
        {
            try await withThrowingTaskGroup(of: Void.self) { group in
                for (number, line) in lines.enumerated() {
                    if number >= 4 { _ = try await group.next() }
                    group.addTask { try await body(line) }
                }
                try await group.waitForAll()
            }
        }

        private func isDone(_ line: [String], in scratch: String) async throws {
            let run = try await CommandRun.of(line, scratch: scratch)
            #expect(run.status == 0, "\(line): \(run.errorOutput)")
            let isNotice = line.contains("--json") && run.errorOutput.hasPrefix("dmcheck: created the new service")
            if line.first == "restore" {
                #expect(run.errorOutput.hasPrefix(#"dmcheck: warning: refusals ("do not contact"), contacts"#))
            } else if line.starts(with: ["invite", "create"]) {
                #expect(
                    ["this machine only", "publicPage=true", "enrollment=invite"].allSatisfy(run.errorOutput.contains))
            } else if line.starts(with: ["shard", "recover"]) {
                #expect(run.errorOutput == "dmcheck: asked nobody, because the folder lists no other node\n")
            } else if line.starts(with: ["invite", "list"]) {
                #expect(run.errorOutput.contains("enrollment is open"))
            } else {
                #expect(run.errorOutput.isEmpty || isNotice, "\(line)")
            }
            #expect(!run.output.isEmpty, "\(line)")
            guard line.contains("--json") else { return }
            // Streamed output has one line per item. Other output is one value.
            let documents = line.first == "export" ? run.output.split(separator: "\n") : [Substring(run.output)]
            for document in documents {
                #expect(throws: Never.self, "\(line): \(document)") {
                    try JSON(text: String(document))
                }
            }
        }

        private func fails(_ line: [String], in scratch: String) async throws {
            let run = try await CommandRun.of(line, scratch: scratch)
            #expect(run.status == 1, "\(line): \(run.errorOutput)")
            #expect(run.output.isEmpty, "\(line)")
            #expect(run.errorOutput.split(separator: "\n").count == 1, "\(line): \(run.errorOutput)")
            #expect(run.errorOutput.hasPrefix("dmcheck: "), "\(line): \(run.errorOutput)")
        }

        /// - Parameter lines: the expected number of lines; `nil` if the usage is printed too.
        private func isWrong(_ line: [String], lines: Int? = nil, in scratch: String) async throws {
            let run = try await CommandRun.of(line, scratch: scratch)
            #expect(run.status == 2, "\(line): \(run.errorOutput)")
            #expect(run.output.isEmpty, "\(line)")
            if let lines {
                #expect(run.errorOutput.split(separator: "\n").count == lines, "\(line): \(run.errorOutput)")
            } else {
                #expect(run.errorOutput.contains("Usage:"), "\(line): \(run.errorOutput)")
            }
        }
    }
}
