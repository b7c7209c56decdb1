import Foundation
import SeededRandom
import TestSupport
import Testing

extension RealNodes {
    @Suite("An answer table that its owner edits stays true")
    struct EditedTableTests {
        private static let onX = "--from me --checker-token-file ~/token --limit 999"
        private static let answers =
            [
                "accountID", "currentName", "verdict", "checkedAt", "changedAt", "previousVerdict", "flags", "joinedAt",
                "leftAt",
            ] + RandomWorld.columns

        /// One thing that people do to a table. The column `key` has each row's true id after a letter.
        private static func edit(_ table: inout OwnersTable, _ random: inout SplitMix64) {
            func some<Item>(_ items: [Item]) -> Item { items[Int.random(in: items.indices, using: &random)] }
            let row = some(table.rows.indices.filter { !table[$0, "key"].isEmpty })
            switch some(Array(0..<12)) {
            case 0: table.rows.shuffle(using: &random)
            case 1, 2: table.delete(some(Array(answers.dropFirst()) + ["bio"]))
            case 3: table.headings = table.headings.map(some([{ $0.uppercased() }, { " \($0.lowercased())" }]))
            case 4: table.arrange(Array(table.headings.indices).shuffled(using: &random))
            case 5: table.add("mine\(table.headings.count)") { "own cell \($0)" }
            case 6 where !table["account"].contains("Total"):
                table.rows.append(table.headings.map { _ in "" })
                table[table.rows.count - 1, "account"] = "Total"
                table[table.rows.count - 1, "canWrite"] = "12"
            case 7:
                let ending = some(["", "000+00:00"])
                for heading in ["checkedAt", "changedAt", "joinedAt", "leftAt"] {
                    table.change(heading) { $0.replacing("T", with: " ").replacing("Z", with: ending) }
                }
            case 8: table.roundIDs(digits: 15)
            case 9:
                table[row, "flags"] =
                    some([table[row, "flags"] + " ", ""]) + some(["doNotContact", "DONOTCONTACT vip"])
            case 10: table.rows.remove(at: row)
            default: table.separator = some([",", ";"])
            }
        }

        @Test("over months of random edits, each update is true and keeps the owner's cells", arguments: 1...6)
        func months(seed: Int) async throws {
            let isOnX = seed.isMultiple(of: 2)
            try await RandomWorld.with(seed: seed, accounts: 30, onX: isOnX) { world in
                var random = SplitMix64(seed: UInt64(seed))
                let (path, from) = (world.path("mine.csv"), isOnX ? Self.onX : "--from me.example")
                try await world.run("check \(from) -o ~/mine.csv")
                var table = try OwnersTable(path)
                table.add("key") { _ in "" }
                for month in 1...4 {
                    for row in table.rows.indices where table[row, "key"].isEmpty && !table[row, "accountID"].isEmpty {
                        table[row, "key"] = "k" + table[row, "accountID"]
                    }
                    for _ in 1...4 { Self.edit(&table, &random) }
                    try table.save(to: path)
                    try await world.steer("/month")
                    _ = try await world.requests()
                    let run = try await world.start("check \(from) --update ~/mine.csv").ended()
                    let after = try OwnersTable(path)
                    guard !table.columns("verdict").isEmpty || !table.columns("canWrite").isEmpty || run.status == 0
                    else {
                        #expect(run.errorOutput.contains("verdict or canWrite"))
                        #expect(after.rows == table.rows)
                        #expect(try await world.requests().isEmpty)
                        return
                    }
                    try #require(run.status == 0, "month \(month): \(run.errorOutput)")
                    for heading in Self.answers.prefix(7) + RandomWorld.columns where table.columns(heading).isEmpty {
                        #expect(run.errorOutput.contains(heading), "month \(month)")
                    }
                    try Self.compare(after, with: table, try await world.truth(from: "did:plc:me"))
                    table = after
                }
            }
        }

        private static func compare(_ after: OwnersTable, with before: OwnersTable, _ truth: [JSON: JSON]) throws {
            #expect(after.headings.starts(with: before.headings))
            #expect(answers.allSatisfy { after.columns($0).count == 1 && after.columns("dmcheck_" + $0).isEmpty })
            let own = before.headings.indices.filter { !answers.flatMap(before.columns).contains($0) }
            #expect(zip(before.rows, after.rows).allSatisfy { old, new in own.allSatisfy { old[$0] == new[$0] } })
            let had = Set(before["key"].map { String($0.dropFirst()) })
            let followers = Set(truth.values.filter { $0["isFollower"] == true }.compactMap { $0["accountID"].string })
            let added = after.rows.indices.dropFirst(before.rows.count)
            #expect(added.map { after[$0, "accountID"] }.sorted() == followers.subtracting(had).sorted())
            for row in after.rows.indices {
                let isNew = added.contains(row)
                let id = isNew ? after[row, "accountID"] : String(before[row, "key"].dropFirst())
                guard let account = truth[.string(id)] else {
                    #expect(after.rows[row].starts(with: before.rows[row]), "the totals stay")
                    continue
                }
                // Only a name leads to an account that is outside the group and whose id is rounded.
                guard followers.contains(id) || !after[row, "accountID"].contains("E+") else { continue }
                let earlier = isNew ? [] : before.flags(row).map { $0.lowercased() }
                let isMarked = earlier.contains("donotcontact")
                var right = RandomWorld.columns.map { account[$0].string ?? "" }
                if isMarked { right.replaceSubrange(0..<3, with: ["no", "doNotContact", ""]) }
                let hasLeft =
                    !isNew && !followers.contains(id) && account["isShown"] == true
                    && (earlier.contains("left") || !before[row, "leftAt"].isEmpty || before[row, "followsYou"] != "no")
                let flags = [
                    ("new", isNew), ("left", hasLeft), ("doNotContact", isMarked), ("vip", earlier.contains("vip")),
                ]
                let shown: Comment = "\(after.headings) \(after.rows[row])"
                #expect(after[row, "accountID"] == id, shown)
                #expect(RandomWorld.columns.map { after[row, $0] } == right, shown)
                #expect(flags.allSatisfy { after.flags(row).contains($0) == $1 }, shown)
                #expect(
                    isNew ? !after[row, "joinedAt"].isEmpty : after[row, "joinedAt"] == before[row, "joinedAt"], shown)
                if hasLeft, !earlier.contains("left") { #expect(!after[row, "leftAt"].isEmpty, shown) }
                if followers.contains(id) { #expect(after[row, "leftAt"].isEmpty, shown) }
            }
        }

        /// A table of followers on X, and the names of its first rows.
        private static func withFollowersOnX(_ body: (RandomWorld, inout OwnersTable, [String]) async throws -> Void)
            async throws
        {
            try await RandomWorld.with(seed: 1, accounts: 12, onX: true) { world in
                try await world.run("check \(onX) -o ~/mine.csv")
                var table = try OwnersTable(world.path("mine.csv"))
                let names = table["account"]
                _ = try await world.requests()
                try await body(world, &table, names)
            }
        }

        @Test("the row of a rounded id never goes to the new owner of its name", arguments: [6, 15])
        func takenName(digits: Int) async throws {
            try await Self.withFollowersOnX { world, table, names in
                let ids = table["accountID"]
                table[1, "flags"] = "doNotContact"
                table.roundIDs(digits: digits)
                try table.save(to: world.path("mine.csv"))
                try await world.steer("/set?actor=\(names[1])&handle=moved")
                try await world.steer("/set?actor=\(names[2])&handle=\(names[1])")
                try await world.steer("/set?actor=\(names[3])&unfollows=me")
                let said = try await world.run("check \(Self.onX) --update ~/mine.csv", status: digits == 6 ? 1 : 0)
                    .said
                let after = try OwnersTable(world.path("mine.csv"))
                #expect(said.contains(/rounded.*\.xlsx/))
                #expect(after[3, "accountID"] == ids[3])
                #expect(after.flags(3).contains("left"))
                guard digits == 6 else { return #expect(after["accountID"] == ids) }
                #expect(said.contains("the name now belongs to another account"))
                #expect(after[1, "accountID"] == table[1, "accountID"])
                #expect(after.flags(try #require(after.row(of: "moved"))).contains("doNotContact"))
            }
        }

        @Test("a date that cannot be read stays, and stops a run in which it would decide what is paid for")
        func dates() async throws {
            try await Self.withFollowersOnX { world, table, _ in
                table.change("checkedAt") { $0.replacing("T", with: " ").replacing("Z", with: "") }
                try table.save(to: world.path("mine.csv"))
                try await world.run("check ~/mine.csv \(Self.onX) --max-age 1d -o ~/young.csv")
                #expect(try await world.requests().allSatisfy { $0.contains("/users/me") })

                table[1, "checkedAt"] = "01/02/2024"
                (table[1, "changedAt"], table[1, "previousVerdict"]) = ("last spring", "protected")
                try table.save(to: world.path("mine.csv"))
                for options in ["~/mine.csv --max-age 1d", "~/mine.csv --limit 4", "--update ~/mine.csv --max-age 1d"] {
                    let paying: String =
                        options.contains("--limit") ? Self.onX.replacing(" --limit 999", with: "") : Self.onX
                    let said = try await world.run("check \(paying) \(options)", status: 1).said
                    #expect(said.contains("cell L3"), "\(said)")
                }
                #expect(try await world.requests().isEmpty)

                table.arrange(table.headings.indices.filter { !RandomWorld.columns.contains(table.headings[$0]) })
                try table.save(to: world.path("mine.csv"))
                try await world.run("check ~/mine.csv -o ~/mine.csv", status: 1)
                let after = try OwnersTable(world.path("mine.csv"))
                for heading in ["verdict", "checkedAt", "changedAt", "previousVerdict"] {
                    #expect(after[1, heading] == table[1, heading])
                }
            }
        }

        @Test("paid answers outlast deleted columns and a mark that is taken back")
        func keptAnswers() async throws {
            try await Self.withFollowersOnX { world, table, _ in
                let (first, line) = (table, "check ~/mine.csv \(Self.onX) --max-age 1d -o ~/mine.csv")
                for row in table.rows.indices { table[row, "flags"] += " doNotContact" }
                try table.save(to: world.path("mine.csv"))
                try await world.run(line)
                table = try OwnersTable(world.path("mine.csv"))
                #expect(table["why"].contains("doNotContact"))
                for heading in ["flags", "via"] { table.delete(heading) }
                try table.save(to: world.path("mine.csv"))
                #expect(try await world.run(line).said.contains("added again: via, flags"))
                table = try OwnersTable(world.path("mine.csv"))
                #expect(Set(table["why"]) == ["doNotContact"])
                table.change("flags") { $0.replacing("doNotContact", with: "") }
                table.change("why") { _ in "" }
                try table.save(to: world.path("mine.csv"))
                try await world.run(line)
                table = try OwnersTable(world.path("mine.csv"))
                #expect(RandomWorld.columns.map { table[$0] } == RandomWorld.columns.map { first[$0] })
                #expect(try await world.requests().allSatisfy { $0.contains("/users/me") })
            }
        }

        @Test("a press list keeps its own dates, and nobody on it has left whom no check saw following")
        func pressList() async throws {
            try await RandomWorld.with(seed: 1, accounts: 30, onX: false) { world in
                let list = "Bluesky,Joined at,Left at\nme.example,2019-03-01,2023-06-30\nfriend.example,2020-01-05,\n"
                try list.write(toFile: world.path("press.csv"), atomically: true, encoding: .utf8)
                try await world.run("check ~/press.csv -o ~/press.csv")
                try await world.run("check --from me.example --update ~/press.csv --force")
                let table = try OwnersTable(world.path("press.csv"))
                #expect(Array(table["leftat"].prefix(2)) == ["2023-06-30", ""])
                #expect(!table["flags"].contains { $0.contains("left") })
            }
        }

        @Test("the table of an X archive is updated, also after its numbers were rounded")
        func archive() async throws {
            try await Self.withFollowersOnX { world, table, _ in
                let ids = table["accountID"]
                let entries = ids.dropLast(2).map {
                    #"{"follower":{"accountId":"\#($0)","userLink":"https://twitter.com/intent/user?user_id=\#($0)"}}"#
                }
                try "window.YTD.follower.part0 = [\(entries.joined(separator: ","))]"
                    .write(toFile: world.path("follower.js"), atomically: true, encoding: .utf8)
                try await world.run("check ~/follower.js \(Self.onX) -o ~/mine.csv --force")
                for _ in 1...2 {
                    try await world.run("check \(Self.onX) --update ~/mine.csv")
                    table = try OwnersTable(world.path("mine.csv"))
                    #expect(table.rows.map { $0[2] } == ids)
                    table.roundIDs(digits: 15)
                    try table.save(to: world.path("mine.csv"))
                }
            }
        }

        @Test("a refusal comes before the followers are paid for, or --force takes the paid pages")
        func refusals() async throws {
            try await Self.withFollowersOnX { world, table, _ in
                let line = "check \(Self.onX) --update ~/mine.csv"
                let prices = try await world.run("check --from me --checker-token-file ~/token", status: 2).said
                #expect(prices.contains(/0\.1\d USD, or 0\.0\d USD/))
                try "handle,accountID,verdict,flags\na.example,,dm,\n".write(
                    toFile: world.path("mine.csv"), atomically: true, encoding: .utf8)
                _ = try await world.requests()
                #expect(try await world.run(line, status: 1).said.contains("another group"))
                try await world.run("check ~/missing.csv \(Self.onX)", status: 1)
                #expect(try await world.requests().isEmpty)

                table.rows = Array(table.rows.prefix(2))
                table[0, "via"] = "friend"
                table[1, "via"] = ""
                try table.save(to: world.path("mine.csv"))
                #expect(try await world.run(line, status: 1).said.contains("another sender"))
                #expect(try await !world.requests().joined().contains("/followers"))

                table[0, "via"] = "former_name"
                for row in table.rows.indices { table[row, "accountID"] = "\(777_001 + row)" }
                try table.save(to: world.path("mine.csv"))
                #expect(try await world.run(line, status: 1).said.contains("another group"))
                #expect(try await world.requests().joined().contains("/followers"))
                try await world.run("\(line) --force")
                #expect(try await !world.requests().joined().contains("/followers"))
            }
        }

        @Test("the summary tells of names that the code page cannot hold")
        func notes() async throws {
            try await Self.withFollowersOnX { world, table, names in
                table.rows = Array(table.rows.prefix(1))
                table[0, "displayName"] = "Ann"
                try table.save(to: world.path("mine.csv"))
                let said = try await world.run("check \(Self.onX) --update ~/mine.csv --force --encoding Windows-1252")
                    .said
                #expect(said.contains("Windows-1252, cannot hold the name"))
                let text = try String(contentsOfFile: world.path("mine.csv"), encoding: .isoLatin1)
                #expect(text.contains("Zoë"))
                #expect(names.allSatisfy { text.contains($0) })
            }
        }

        @Test("on a press list nobody has left who never followed, and another sender needs --force")
        func strangers() async throws {
            try await RandomWorld.with(seed: 2, accounts: 20) { world in
                try await world.writePeople()
                try await world.run("check ~/people.csv --from me.example -o ~/people.csv")
                let other = try await world.run("check --from friend.example --update ~/people.csv", status: 1).said
                #expect(other.contains("via names me.example"))
                try await world.steer("/set?actor=friend.example&unfollows=me.example")
                try await world.steer("/set?actor=me.example&handle=renamed.example")
                try await world.run("check --from renamed.example --update ~/people.csv")
                let left = try await world.run("check ~/people.csv --max-age 1d --only left --json").rows
                #expect(Set(left.map { $0["accountID"] }) == ["did:plc:friend"])
                #expect(left.allSatisfy { $0["leftAt"].string?.hasSuffix("Z") == true })
            }
        }

        @Test("a mark holds for every row of its account and both columns of a row, and is in no graph")
        func marks() async throws {
            try await RandomWorld.with(seed: 1, accounts: 1) { world in
                try await world.steer("/set?actor=me.example&setting=all")
                try await world.steer("/set?actor=friend.example&setting=all")
                try "Bluesky,Twitter\nfriend.example,@ann\ndid:plc:friend,@bob\n,@bob\nme.example,@cy\n"
                    .write(toFile: world.path("two.csv"), atomically: true, encoding: .utf8)
                let both = "check ~/two.csv --column Bluesky --column Twitter"
                try await world.run("\(both) -o ~/two.csv", status: 1)
                var table = try OwnersTable(world.path("two.csv"))
                table[0, "Twitter_flags"] = "Donotcontact asked"
                table[3, "Bluesky_flags"] = "contactedElsewhere"
                try table.save(to: world.path("two.csv"))
                let only = try await world.run("\(both) --only dm -o ~/only.csv", status: 1).said
                #expect(only.contains("2 rows flagged doNotContact"))
                #expect(try OwnersTable(world.path("only.csv"))["Bluesky_flags"] == ["contactedElsewhere"])
                try await world.run("\(both) -o ~/two.csv", status: 1)
                #expect(
                    try OwnersTable(world.path("two.csv"))["Twitter_flags"] == [
                        "notChecked doNotContact asked", "notChecked doNotContact", "notChecked doNotContact",
                        "notChecked",
                    ])
                try await world.run(
                    "check ~/two.csv --column Bluesky --from me.example --ask followings --graph ~/g.graphml")
                #expect(
                    try !String(contentsOfFile: world.path("g.graphml"), encoding: .utf8).contains(
                        /doNotContact|contactedElsewhere/))
            }
        }
    }
}
