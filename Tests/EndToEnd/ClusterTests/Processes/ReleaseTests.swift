import AsyncHTTPClient
import Foundation
import LocalCluster
import NIOHTTP1
import Node
import PeerNetwork
import ShardMessages
import Synchronization
import TestConditions
import TestSupport
import Testing
import Values

extension RealNodes {
    /// `Tests/Fixtures/Releases/README.md` describes the recordings.
    @Suite("What each release stored and offered")
    final class ReleaseTests: Sendable {
        static let recordings = URL(filePath: #filePath).deletingLastPathComponent()
            .appending(path: "../../../Fixtures/Releases").standardized.path
        /// Oldest first.
        static let releases =
            beforeContacts + ["3a332fa", "f487807", "38b482a", "8072633", "25915c2", "a1fddce", "c7d22c1", "a7cf783"]
        /// Those in which a dataset knew nothing of marks, of several groups, and of the ticks in other datasets.
        private static let beforeContacts = ["b5d8cf4", "1b3b64f", "84331f4", "2122aee", "655db8a"]
        private static let withContacts = releases.filter { !beforeContacts.contains($0) }
        private static let withEras = withContacts.filter { $0 != "3a332fa" }
        private static let shiftedClock = URL(filePath: recordings).appending(path: "../../Tools/ShiftedClock/run")
            .standardized.path
        static let secret = "recording-recording-recording-recording-recording"

        /// For what a release does after it has opened: the oldest one, the newest, and one that the seed draws.
        private static func sample(_ releases: [String]) -> [String] {
            Seeds.sample(releases, drawing: 1, keeping: Array(releases.prefix(1) + releases.suffix(1)))
        }

        let folder = URL.temporaryDirectory.appending(path: "dmcheck-\(UUID())").path
        private let basePort: Int
        private let node: NodeProcess
        /// The seconds from now to the time at which a recording is opened.
        private let shift = Mutex(0)

        /// The command for the program at that time.
        var program: [String] { [Self.shiftedClock, "\(shift.withLock { $0 })", NodeProcess.program] }

        init() throws {
            // A range of its own, because `Scripts/test` runs this suite at the same time as others with real nodes.
            basePort = try Ports.freeBase(for: 2, in: 31_000..<32_000)
            node = NodeProcess(1, in: folder, basePort: basePort)
            try FileManager.default.createDirectory(atPath: node.data, withIntermediateDirectories: true)
        }

        deinit {
            node.kill()
            try? FileManager.default.removeItem(atPath: folder)
        }

        @Test("all releases are recorded")
        func recorded() throws {
            let folders = try FileManager.default.contentsOfDirectory(atPath: Self.recordings)
                .filter { FileManager.default.fileExists(atPath: "\(Self.recordings)/\($0)/answers.tsv") }
            #expect(Set(folders) == Set(Self.releases))
        }

        /// A month later, the user `renamed` and those of the service `sampled` would have waited too long if the time between
        /// counted.
        @Test(
            "its folder and its backup open whole, on the day of the recording and a month later", arguments: releases,
            [("folder.tar.gz", 0), ("backup.gz", 0), ("folder.tar.gz", 31), ("backup.gz", 31)])
        func whole(release: String, opened: (file: String, daysLater: Int)) async throws {
            try await unpack(opened.file, of: release, daysLater: opened.daysLater)
            try await serve { api in
                for row in try Self.table("answers.tsv", of: release) {
                    // Several lines of JSON were recorded as an array.
                    let lines = try await api.operate(.GET, row[0]).text.split(separator: "\n")
                    var values = try lines.map { try JSON(text: String($0)) }
                    if row[0] == "/v1/export?what=do-not-contact&format=ndjson" {
                        // Up to 0.11.0, this format lacked the person whose mark has no id.
                        let last: JSON? = values.popLast()
                        #expect(last?["account"] == "ewa.example.org" && last?["accountID"] == "")
                    }
                    let found = values.count == 1 ? values[0] : .array(values)
                    let isWhole = try found.extends(
                        JSON(text: row[1]), mayAddTicks: Self.beforeContacts.contains(release))
                    #expect(isWhole, "\(row[0]) gives \(found)")
                }
                if release == "655db8a" {
                    let rows = try await api.operate(.GET, "/v1/datasets/replaced/rows").json["items"].array
                    #expect(rows.map { $0["flags"].string?.contains("contactedElsewhere") } == [true, true, false])
                }
                if Self.releases.drop(while: { $0 != "8072633" }).contains(release) {
                    let service = try await api.operate(.GET, "/v1/services/own").json
                    #expect(service["ownChecker"] == true)
                }
                try await expectStoppedService(of: release, at: api)
                if Self.releases.drop(while: { $0 != "c7d22c1" }).contains(release) {
                    try await expectForgottenSeed(at: api)
                    try await expectAgreementAndPersonalData(at: api)
                }
                #expect(try await api.operate(.GET, "/v1/counts").json["possiblyRenamed"].int == 1)
                #expect(try await api.operate(.GET, "/v1/settings").json["unreportedUsersPerSource"].int == 2000)
                try await expectDataset(api, hasBluesky: release != "b5d8cf4")
                // The lease was granted for a year.
                let lease = try Self.table("lease.tsv", of: release)[0]
                #expect(try await Self.client(4, at: api).report(lease[0], of: ["holder"]).json["accepted"].int == 1)
                let clients = try await api.operate(.GET, "/v1/clients").json["items"].array.count
                #expect(clients == (["b5d8cf4", "1b3b64f"].contains(release) ? 4 : 5))
                let work = try await shell(
                    """
                    cp \(Self.recordings)/\(release)/profile.json .; chmod 600 profile.json
                    dmcheck work --url \(api.base) --profile profile.json --checker builtin:demo --limit 1 --speed 1000
                    """)
                #expect(work.status == 0, "\(work.errorOutput)")
                #expect(try await api.operate(.GET, "/v1/clients").json["items"].array.count == clients)
            }
        }

        private func expectAgreementAndPersonalData(at api: API) async throws {
            let agreed = try await api.operate(.GET, "/v1/users/una").json["verdicts"][0]
            #expect([agreed["verdict"], agreed["clients"]] == ["unknown", ["4", "5"]])
            let contacts = try await api.operate(.GET, "/v1/users/uma.example.org/all").json["contacts"].array
            #expect(contacts.map { $0["note"] } == ["zweite Grüße", "pitched"])
        }

        private func expectDataset(_ api: API, hasBluesky: Bool) async throws {
            try await api.addDataset(
                "people", query: "&maxAgeSeconds=\(60 * 86_400)", ["screenName", "ada", "bob", "cy.example.org", "dee"])
            let cells = try await api.operate(.GET, "/v1/datasets/people/rows").json["items"].array.map { row in
                ["verdict", "previousVerdict", "flags"].map { row[$0].string ?? "" }
            }
            let unchecked = ["", "", "notChecked"]
            #expect(
                cells == [
                    ["dm", "non_dm", ""], ["protected", "", ""], hasBluesky ? ["dm", "", ""] : unchecked, unchecked,
                ])
        }

        @Test(
            "its dataset's schedule of 90 days starts a recheck",
            arguments: sample(releases.filter { !["b5d8cf4", "1b3b64f", "84331f4"].contains($0) }),
            ["folder.tar.gz", "backup.gz"])
        func schedule(release: String, file: String) async throws {
            try await unpack(file, of: release, daysLater: 91)
            try await serve { api in
                try await eventually("both accounts wait again") {
                    try await api.operate(.GET, "/v1/datasets/job").json["waiting"].int == 2
                }
            }
        }

        @Test(
            "its dataset's next month goes on with the senders, the source and the notes",
            arguments: sample(releases.filter { !["b5d8cf4", "1b3b64f", "84331f4", "2122aee"].contains($0) }),
            ["folder.tar.gz", "backup.gz"])
        func nextMonth(release: String, file: String) async throws {
            try await unpack(file, of: release, daysLater: 31)
            try await serve { api in
                #expect(try await api.operate(.POST, "/v1/datasets/followers/rechecks", [:]).status == 200)
                var leases: [String: JSON] = [:]
                try await eventually("the vouched volunteer is to read the senders and the source") {
                    let lease = try await Self.client(5, at: api).call(.POST, "/v1/private-leases", [:]).json["lease"]
                    if let kind = lease["kind"].string { leases[kind] = lease }
                    return leases["senders"] != nil && leases["members"] != nil
                }
                #expect(leases["senders"]?["senders"] == [.string(id("s")), .string(id("t"))])
                #expect(leases["members"]?["source"].string == "https://bsky.app/profile/\(id("s"))/followers")
                let note = try await api.operate(.PUT, "/v1/datasets/followers/notes/\(id("n"))", ["contacted": true])
                #expect(note.json["note"] == "not yet")
            }
        }

        @Test(
            "its marks, and the ticks and notes of two datasets, hold a month later and in a new dataset",
            arguments: sample(withContacts), ["folder.tar.gz", "backup.gz"])
        func contacts(release: String, file: String) async throws {
            try await unpack(file, of: release, daysLater: 31)
            try await serve { api in
                let marks = try await Self.cells(["accountID", "markedBy"], of: "do-not-contact", at: api)
                #expect(marks == [[id("y"), "admin"], [id("v"), "anna"]])
                // The last row has no id.
                let spring = try await Self.cells(
                    ["flags", "contactedAt", "note"], of: "datasets/spring/rows", at: api)
                #expect(
                    spring == [
                        ["contactedElsewhere", "2026-03-04T05:06:07.000Z", "pitched"], ["doNotContact", "", ""],
                        ["contactedElsewhere", "", ""], ["doNotContact", "2026-03-05T00:00:00.000Z", "no id"],
                    ])
                let rest = try await Self.cells(["accountID"], of: "datasets/autumn/rows?notContacted=true", at: api)
                #expect(rest == [[id("x")]])

                let path = "/v1/datasets/autumn/notes/\(id("u"))"
                let note = try await api.operate(.GET, path).json
                #expect([note["note"], note["revision"], note["contactedBy"]] == ["zweite Grüße", 2, "admin"])
                let other: JSON = [
                    "dataset": "spring", "contactedAt": "2026-03-04T05:06:07.000Z", "contactedBy": "anna",
                    "note": "pitched",
                ]
                #expect(note["elsewhere"].extends([other], mayAddTicks: false))
                #expect(try await api.operate(.PUT, path, ["note": "unseen", "revision": 1]).status == 409)
                #expect(try await api.operate(.PUT, path, ["note": "third", "revision": 2]).json["revision"] == 3)

                try await api.addDataset(
                    "later", query: "&maxAgeSeconds=\(60 * 86_400)",
                    ["handle"] + ["uma", "vic", "wes", "xan", "yan"].map { "\($0).example.org" })
                let flags = try await Self.cells(["flags"], of: "datasets/later/rows", at: api).map { $0[0] }
                #expect(flags == ["contactedElsewhere", "doNotContact", "contactedElsewhere", "", "doNotContact"])
            }
        }

        @Test(
            "its datasets of several groups know who is in which, and their next month reads them all",
            arguments: sample(withContacts), ["folder.tar.gz", "backup.gz"])
        func severalGroups(release: String, file: String) async throws {
            let (owner, likes) = ("https://bsky.app/profile/\(id("z"))", "likes of zoe.example.org/news")
            try await unpack(file, of: release, daysLater: 31)
            try await serve { api in
                let field = try await Self.cells(["groups", "flags", "why"], of: "datasets/field/rows", at: api)
                #expect(
                    field == [
                        ["Energy; \(likes)", "", "open"], ["", "left", "open"],
                        [likes, "doNotContact", "doNotContact"],
                        ["Energy; \(likes)", "new", "open"],
                    ])
                // The pack was cut short, so its member is the file's, and nobody has left.
                let echo = try await Self.cells(["groups", "flags"], of: "datasets/echo/rows", at: api)
                #expect(echo == [["", ""], ["Climate", ""], ["reposts of zoe.example.org/news", "new"]])

                #expect(try await api.operate(.POST, "/v1/datasets/field/rechecks", [:]).status == 200)
                var lease: JSON = .null
                try await eventually("the vouched volunteer is to read the groups") {
                    let grant = try await Self.client(5, at: api).call(.POST, "/v1/private-leases?allGroups=true", [:])
                    lease = grant.json["lease"]
                    return lease["kind"] == "members"
                }
                #expect(
                    lease["sources"].array.map(\.string) == ["\(owner)/lists/energy", "\(owner)/post/news/liked-by"])
            }
        }

        /// The second result is from a clock that was 400 days ahead.
        @Test(
            "its results keep their order across an era, and a new one follows them", arguments: sample(withEras),
            ["folder.tar.gz", "backup.gz"])
        func era(release: String, file: String) async throws {
            try await unpack(file, of: release, daysLater: 31)
            try await serve { api in
                let history = try await api.operate(.GET, "/v1/users/eon").json["verdicts"].array
                try #require(history.map { $0["verdict"] } == ["dm", "suspended", "non_dm"])
                // The last date occurs in both eras. In the first one, its verdict was still `dm`.
                for entry in [history[0], history[2]] {
                    let then = try await api.operate(.GET, "/v1/users/eon?asOf=\(entry["validFrom"].string ?? "")")
                    #expect(then.json["verdicts"].array.map { $0["verdict"] } == [entry["verdict"]])
                }

                _ = try await api.operate(.POST, "/v1/rechecks", ["service": "dated", "users": ["eon"]])
                let volunteer = Self.client(1, at: api)
                let grant = try await volunteer.call(.POST, "/v1/leases", ["service": "dated", "waitSeconds": 20])
                let lease = try #require(grant.json["leases"].array.first)
                let results: JSON = ["results": [["screenName": "eon", "verdict": "protected"]]]
                #expect(try await volunteer.call(.POST, "/v1/leases/\(lease.id)/results", results).status == 200)
                let events = try await Self.cells(["verdict"], of: "users/eon/events", at: api).map { $0[0] }
                #expect(events.filter { $0 != "(none)" } == ["dm", "suspended", "non_dm", "protected"])
            }
        }

        @Test("its follower who left during a reading that was cut short stays flagged", arguments: withEras)
        func cutReading(release: String) async throws {
            try await unpack("folder.tar.gz", of: release, daysLater: 31)
            try await serve { api in
                let rows = try await Self.cells(["accountID", "flags"], of: "datasets/cut/rows", at: api)
                #expect(rows == [[id("i"), ""], [id("r"), ""], [id("e"), "left"]])
            }
        }

        @Test(
            "its recovered folder is whole without the lost node, and reuses no revision of a note", arguments: withEras
        )
        func recovered(release: String) async throws {
            try await unpack("recovered.tar.gz", of: release)
            try await serve(beforeRise: { try await self.removeLostNode(of: release, at: $0) }) { api in
                let rows = try await Self.cells(["verdict", "note"], of: "datasets/saved/rows", at: api)
                #expect(rows == [["dm", "before"], ["dm", ""], ["dm", ""]])
                let note = try await api.operate(.PUT, "/v1/datasets/saved/notes/\(id("u"))", ["note": "after"])
                #expect(try #require(note.json["revision"].int) >= 1 << 20)
            }
        }

        /// It is still a member, so the state version stays that of the recording. Below the floor, a backup still works.
        private func removeLostNode(of release: String, at api: API) async throws {
            try await eventually("the recovered groups have leaders") {
                (try? await api.operate(.GET, "/v1/cluster"))?.json["healthy"] == true
            }
            let isBelowFloor = release != Self.releases.last
            let rows = try await api.withoutRetries.operate(.GET, "/v1/datasets/saved/rows")
            #expect(rows.status == (isBelowFloor ? 503 : 200))
            #expect(rows.text.contains("upgrade waits for n7") == isBelowFloor, "\(rows.text)")
            #expect(try await api.call(.GET, "/readyz").status == rows.status)
            let version = try #require(try await api.operate(.GET, "/v1/cluster").json["stateVersion"].int)
            let isHeldBack = version < Int(StateVersion.newest)
            let run = try await shell(
                """
                operate() { \(NodeProcess.program) "$@" --url \(api.base) --token-file n1/data/operator.token; }
                operate node list; operate backup --out saved.backup; operate node remove n7 --wait --timeout 1m
                """)
            try #require(run.status == 0, "\(run.errorOutput)")
            #expect(run.output.contains("until you upgrade or remove n7") == isHeldBack, "\(run.output)")
        }

        @Test("a new node joins its folder's node and gets the same contents", arguments: sample(releases))
        func join(release: String) async throws {
            try await unpack("folder.tar.gz", of: release)
            try await serve { api in
                let token = try await api.operate(.POST, "/v1/join-tokens", ["uses": 1, "expiresInSeconds": 600])
                let second = NodeProcess(2, in: folder, basePort: basePort)
                defer { second.kill() }
                try second.launch(
                    NodeProcess.joinOptions(
                        peers: [node.peer], token: token.json["token"].string ?? "", file: folder + "/join"),
                    command: program)
                try await eventually("both have equal digests") {
                    let shards = try await api.operate(.GET, "/v1/cluster?digest=true").json["shards"].array
                    let digests = shards.map { $0["replicas"].array.compactMap { $0["digest"].string } }
                    return !digests.isEmpty && digests.allSatisfy { $0.count == 2 && $0[0] == $0[1] }
                }
            }
        }

        @Test("events that were on their way in a backup arrive", arguments: releases)
        func busyBackup(release: String) async throws {
            try await unpack("busy.backup.gz", of: release)
            try await serve { api in
                _ = try await api.operate(
                    .POST, "/v1/users", ["users": [["screenName": "eve"]], "mark": ["service": "dmcheck"]])
                let volunteer = Self.client(1, at: api)
                let before = try await volunteer.record()["statistics"]["usersByVerdict"]
                #expect(before["dm"].int ?? 0 > 0)
                let lease = try #require(try await volunteer.lease(wait: 5).json["leases"].array.first)
                #expect(try await volunteer.report(lease.id, of: lease.names).status == 200)
                #expect(try await volunteer.record()["statistics"]["usersByVerdict"]["non_dm"].int == lease.names.count)
            }
        }

        @Test("a folder that was killed has every acknowledged result", arguments: releases.filter { $0 != "b5d8cf4" })
        func killed(release: String) async throws {
            try await unpack("killed.tar.gz", of: release)
            try await serve { api in
                let verdict = try await api.operate(.GET, "/v1/users/bob").json["verdicts"][0]["verdict"]
                #expect(verdict == "dm")
            }
        }

        @Test("the founder of two nodes starts again", arguments: releases.filter { $0 != "b5d8cf4" })
        func member(release: String) async throws {
            try await unpack("member.tar.gz", of: release)
            try node.launch(["--insecure-http"], command: program)
            try await node.wait(until: "serving", within: .seconds(30)) {
                Files.lines(node.log).contains { $0.contains("serving") }
            }
        }

        @Test(
            "its folder knows a peer's address without a name server", arguments: withEras.filter { $0 != "f487807" })
        func addresses(release: String) async throws {
            try await unpack("member.tar.gz", of: release)
            let book = AddressBook(lookUp: { _ in .failure(.noNameServer) })
            _ = try await MajorityProbe.ask(around: node.data, addressBook: book)
            #expect(book.contents.contains { $0.key.hasPrefix("localhost:") && $0.value.contains("127.0.0.1") })
        }

        @Test("one shard is not recovered while another member may run the release")
        func recoveryBeforeUpgrade() async throws {
            try await unpack("member.tar.gz", of: "3a332fa")
            let run = try await shell(
                "\(NodeProcess.program) shard recover --accept-data-loss --data n1/data --shard 1")
            #expect(run.status == 1)
            #expect(run.errorOutput.contains("needs this release on every node"), "\(run.errorOutput)")
        }

        @Test(
            "a folder of b5d8cf4 that cannot be converted says what to do, and stays untouched",
            arguments: [("member.tar.gz", "through a backup"), ("killed.tar.gz", "not stopped cleanly")])
        func untouched(file: String, remedy: String) async throws {
            try await unpack(file, of: "b5d8cf4")
            let run = try await shell(
                """
                look() { find n1/data -type f -printf '%p %m %T@ ' -exec sha256sum {} ';' | sort; }
                look >before
                timeout 20 \(NodeProcess.program) start --data n1/data --http 127.0.0.1:0 --peer 127.0.0.1:0 || echo "exit $?"
                look | diff before -
                """)
            #expect(run.output == "exit 1\n" && run.errorOutput.contains(remedy), "\(run.output)\(run.errorOutput)")
        }

        @Test("a killed folder of b5d8cf4 is refused even after a tool has deleted its write-ahead files")
        func killedAndOpened() async throws {
            try await unpack("killed.tar.gz", of: "b5d8cf4")
            let run = try await shell(
                """
                find n1/data/shards -name '*-wal' -empty -delete
                timeout 20 \(NodeProcess.program) start --data n1/data --http 127.0.0.1:0 --peer 127.0.0.1:0
                """)
            #expect(run.status == 1 && run.errorOutput.contains("not stopped cleanly"), "\(run.errorOutput)")
        }

        @Test("an invite's whole link registers a client")
        func firstReleaseCalls() async throws {
            try await serve { api in
                _ = try await api.operate(.PATCH, "/v1/settings", ["enrollment": "invite"])
                let link = try await api.operate(.POST, "/v1/invites", ["uses": 1, "expiresInSeconds": 600]).json[
                    "link"]
                let body: JSON = ["screenName": "ann", "secret": .string(Self.secret), "invite": link]
                #expect(try await api.operate(.PUT, "/v1/clients/7", body).status == 201)
                #expect(try await api.operate(.PUT, "/v1/clients/8", body).slug == "invite-required")
            }
        }

        /// A recorded client. The ids of the tests' volunteers begin at a million.
        static func client(_ id: Int, at api: API) -> Volunteer {
            Volunteer(api, id - 1_000_000, secret: secret)
        }

        /// The id of the recorded account whose name begins with this letter.
        private func id(_ letter: Character) -> String { "did:plc:" + String(repeating: letter, count: 24) }

        /// These fields of each item of a page.
        static func cells(_ fields: [String], of path: String, at api: API) async throws -> [[String]] {
            try await api.operate(.GET, "/v1/\(path)").json["items"].array.map { item in
                fields.map { item[$0].string ?? "(none)" }
            }
        }

        static func table(_ file: String, of release: String) throws -> [[String]] {
            let rows = Files.lines("\(recordings)/\(release)/\(file)").map { $0.components(separatedBy: "\t") }
            try #require(!rows.isEmpty)
            return rows
        }

        func shell(_ text: String) async throws -> CommandRun {
            try await CommandRun.script("set -eo pipefail; cd \(folder)\n" + text, scratch: folder)
        }

        /// Sets the program's clock by the recording's time.
        func setClock(to release: String, daysLater: Int) throws {
            // The recording began with this lease of a year, and took less than five minutes.
            let deadline = try #require(Int(try Self.table("lease.tsv", of: release)[0][1]))
            let time = deadline + 300 + (daysLater - 365) * 86_400
            shift.withLock { $0 = time - Int(Date().timeIntervalSince1970) }
        }

        /// Makes the node's folder from a recorded folder or backup, and sets the clock.
        func unpack(_ file: String, of release: String, daysLater: Int = 0) async throws {
            try setClock(to: release, daysLater: daysLater)
            let path = "\(Self.recordings)/\(release)/\(file)"
            let run = try await shell(
                file.hasSuffix(".tar.gz")
                    ? "tar --no-same-owner -xzf \(path) -C n1/data"
                    : "gzip -dc \(path) | \(program.joined(separator: " ")) restore - --data n1/data")
            try #require(run.status == 0, "\(run.errorOutput)")
        }

        /// Starts the node. It speaks plain HTTP, because its certificate is not valid by this process's clock.
        func serve(
            options: [String] = [], keepsDefaults: Bool = false, beforeRise: ((API) async throws -> Void)? = nil,
            _ body: (API) async throws -> Void
        ) async throws {
            try node.launch(["--insecure-http", "--no-work"] + options, command: program)
            try await node.waitUntilFounded(within: .seconds(30))
            let api = API(http: .shared, base: "http://127.0.0.1:\(node.port)", operatorToken: try node.token())
            try await beforeRise?(api)
            try await node.wait(until: "upgraded", within: .seconds(30)) {
                (try? await api.operate(.GET, "/v1/jobs/1"))?.status == 404
            }
            try await node.wait(until: "of the newest state version", within: .seconds(30)) {
                try await api.operate(.GET, "/v1/cluster").json["stateVersion"].int == Int(StateVersion.newest)
            }
            if !keepsDefaults { try await undoSafeDefaults(at: api) }
            // That is only the registry's version. A shard logs its new version before it logs this digest.
            try await eventually("every shard has that version") {
                let shards = try await api.operate(.GET, "/v1/cluster?digest=true").json["shards"].array
                let digests = shards.map { $0["replicas"].array.compactMap { $0["digest"].string } }
                return !digests.isEmpty && !digests.contains([])
            }
            try await body(api)
        }

        /// The upgrade must have turned invites and spot checks on. The recordings were made without them, or on a
        /// playground.
        private func undoSafeDefaults(at api: API) async throws {
            guard try await api.operate(.GET, "/v1/cluster").json["playground"] != true else { return }
            #expect(try await api.operate(.GET, "/v1/settings").json["enrollment"] == "invite")
            _ = try await api.operate(.PATCH, "/v1/settings", ["enrollment": "open"])
            for service in try await api.operate(.GET, "/v1/services").json["items"].array {
                #expect(service["trust"] == "sampled")
                guard let name = service["name"].string, !["sampled", "agreed"].contains(name) else { continue }
                _ = try await api.operate(.PUT, "/v1/services/\(name)", ["trust": "off", "trustAfter": 100])
            }
        }
    }
}
