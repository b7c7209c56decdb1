import Cryptography
import Foundation
import LocalCluster
import NIOHTTP1
import Node
import TestSupport
import Testing

extension RealNodes {
    @Suite("Invite links and public certificates")
    struct InvitedVolunteerTests {
        /// Runs commands against a cluster's first node.
        private struct Shell {
            let cluster: TestCluster

            /// The file that stands in for the system's authorities.
            var roots: String { "\(cluster.folder)/roots.pem" }

            func start(_ line: [String], home: String = "ann", roots: String? = nil) throws -> CommandRun.Started {
                try CommandRun.Started(
                    line, scratch: cluster.folder,
                    environment: [
                        "XDG_STATE_HOME": "\(cluster.folder)/\(home)", "SSL_CERT_FILE": roots ?? self.roots,
                        "no_proxy": "*", "DMCHECK_BLUESKY_URL": "http://127.0.0.1:9",
                    ])
            }

            /// Repeats an operator's command until it succeeds, and returns its output.
            @discardableResult
            func operate(_ line: String) async throws -> String {
                let words = try line.components(separatedBy: " ") + ["--data", cluster.process("n1").data]
                var output = ""
                try await eventually(within: .seconds(120), "\(line) succeeds") {
                    let run = try await start(words).ended()
                    output = run.output
                    return run.status == 0
                }
                return output.trimmingCharacters(in: .newlines)
            }

            /// Runs `dmcheck work LINK` until it has checked a new user.
            func work(_ link: String, checking user: String) async throws {
                try await operate("users add --user \(user) --mark")
                let volunteer = try start(["work", link, "--checker", "builtin:demo"])
                do {
                    defer { volunteer.signal(SIGTERM) }
                    try await eventually(within: .seconds(120), "\(user) is checked") {
                        try await operate("users list --state done").contains(user)
                    }
                }
                let run = await volunteer.ended()
                #expect(run.status == 0, "\(run.errorOutput)")
            }

            /// Writes a certificate for `localhost` from a new public authority. Returns the options that serve it.
            func issuePublicCertificate() throws -> [String] {
                let authority = try CertificateAuthority.found(cluster: "public", now: Date())
                let pair = try authority.issue(node: "public", hosts: [], now: Date())
                let (chain, key) = ("\(cluster.folder)/chain.pem", "\(cluster.folder)/key.pem")
                for (path, text) in [
                    (roots, authority.certificate.pem), (chain, pair.certificate.pem), (key, pair.key.pem),
                ] { try text.write(toFile: path, atomically: true, encoding: .utf8) }
                return ["--http-certificate", chain, "--http-key", key]
            }

            func restart(_ name: String, _ options: [String]) async throws {
                let node = try cluster.process(name)
                _ = await node.terminate()
                try node.launch(options)
                try await cluster.waitUntilReady(name)
            }
        }

        @Test("the link is enough, also with a used-up invite and a new authority behind public certificates")
        func link() async throws {
            try await TestCluster.run(nodes: 3, shards: 1) { cluster in
                let shell = Shell(cluster: cluster)
                let options = try shell.issuePublicCertificate() + ["--advertise", "localhost"]
                for name in ["n1", "n2"] { try await shell.restart(name, options) }
                try await cluster.waitUntilSettled()
                try await shell.operate("settings set enrollment=invite")
                let link = try await shell.operate("invite create")
                let needsNoQuotes = link.allSatisfy { $0.isLetter || $0.isNumber || ":/#=,.-_".contains($0) }
                #expect(needsNoQuotes, "\(link)")
                try await shell.work(link, checking: "first")
                let unasked = try await shell.start(["work", link, "--service", "dmcheck"]).ended()
                #expect(unasked.status == 1 && unasked.errorOutput.contains("--checker bluesky cannot serve"))
                let second = try await shell.start(["work", link], home: "bob").ended()
                #expect(second.status == 1 && second.errorOutput.contains("invit"), "\(second.errorOutput)")

                let files = try ["n1", "n2"].map { try cluster.process($0).data + "/certs/ca.pem" }
                let old = FileManager.default.contents(atPath: files[0])
                try cluster.process("n3").kill()
                try await shell.operate("node remove n3 --compromised")
                try await eventually(within: .seconds(120), "the authority is replaced") {
                    files.allSatisfy { FileManager.default.contents(atPath: $0) != old }
                }
                try await shell.work(link, checking: "second")
                let late = try await shell.start(["work", link], home: "eve").ended()
                #expect(late.status == 1 && late.errorOutput.contains("fingerprint"), "\(late.errorOutput)")
            }
        }

        @Test("a host with a public certificate gets no secret by a link with another cluster's fingerprint")
        func forgedLink() async throws {
            try await TestCluster.run(nodes: 1, shards: 1) { cluster in
                let shell = Shell(cluster: cluster)
                let link = try await shell.operate("invite create")
                try await shell.work(link, checking: "first")
                // Another cluster takes the node's place.
                let node = try cluster.process("n1")
                node.kill()
                try node.wipe()
                try node.launch(shell.issuePublicCertificate() + ["--shards", "1"])
                let before = try await shell.operate("client list --json")
                for home in ["ann", "bob"] {
                    let forged = link.replacing("127.0.0.1", with: "localhost")
                    let run = try await shell.start(["work", forged], home: home).ended()
                    #expect(run.status == 1 && run.errorOutput.contains("authority"), "\(run.errorOutput)")
                }
                let after = try await shell.operate("client list --json")
                #expect(after == before)
            }
        }

        @Test("a public certificate is shown for its names only, accepted by the system's roots, and reloaded")
        func publicCertificate() async throws {
            try await TestCluster.run(nodes: 1, shards: 1) { cluster in
                let shell = Shell(cluster: cluster)
                let node = try cluster.process("n1")
                try await shell.restart("n1", shell.issuePublicCertificate())
                let byName = "https://localhost:\(node.port)"
                let authority = "\(node.data)/certs/ca.pem"
                let cases: [(url: String, roots: String, status: Int32)] = [
                    (byName, shell.roots, 0), (byName, authority, 1), (node.base, shell.roots, 1),
                    (node.base, authority, 0),
                ]
                for (url, roots, status) in cases {
                    let line = ["counts", "--url", url, "--token-file", "\(node.data)/operator.token"]
                    let run = try await shell.start(line, roots: roots).ended()
                    #expect(run.status == status, "\(url) with \(roots): \(run.errorOutput)")
                }
                let metrics = try await cluster.api("n1").call(.GET, "/metrics").text
                #expect(metrics.contains(#/certificate_expiry_timestamp_seconds\{shown_to="browsers"\} [1-9]/#))
                #expect(metrics.contains(#/dmcheck_authority_expiry_timestamp_seconds [1-9]/#))
                _ = try shell.issuePublicCertificate()
                try await shell.operate("counts --url \(byName)")
            }
        }
    }
}
