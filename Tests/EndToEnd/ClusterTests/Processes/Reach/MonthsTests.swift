import Foundation
import LocalCluster
import NIOHTTP1
import Routes
import SeededRandom
import TestConditions
import TestSupport
import Testing

extension RealNodes {
    /// `DMCHECK_WORLDS` is the number of seeds for each kind of group.
    @Suite("check --update and a dataset agree with each other and with the truth, month after month")
    struct MonthsTests {
        struct Part {
            static let list = Part(path: "me.example/lists/members", title: "members", query: "", key: "items")
            static let likes = Part(
                path: "me.example/post/news/liked-by", title: "likes of me.example/news", query: "group=likes",
                key: "likes")

            let path: String, title: String
            /// What names it in the stand-in's calls `/members` and `/end`.
            let query: String, key: String

            static func followers(of owner: String) -> Part {
                Part(path: "\(owner)/followers", title: "followers of \(owner)", query: "of=\(owner)", key: "followers")
            }
        }

        enum Group: CaseIterable {
            case ownFollowers, othersFollowers, list, several

            /// The platform may end the first one early.
            var parts: [Part] {
                switch self {
                case .ownFollowers: [.followers(of: "me.example")]
                case .othersFollowers: [.followers(of: "friend.example")]
                case .list: [.list]
                case .several: [.followers(of: "me.example"), .list, .likes]
                }
            }

            var addresses: [String] { parts.map { "https://bsky.app/profile/\($0.path)" } }
            /// Whether the check reads the ties with the first part's owner anyway.
            var isOfSender: Bool { self == .ownFollowers || self == .several }

            var senders: String { self == .list ? "did:plc:friend,did:plc:me" : "did:plc:me" }
        }

        /// How much of the group the platform gives in a month.
        private enum Ending {
            case whole
            /// It ends too little early for anybody to notice.
            case silent
            case cutShort

            func length(of count: Int) -> Int {
                switch self {
                case .whole: count
                case .silent: count - count / 5
                case .cutShort: count / 3
                }
            }
        }

        /// The facts of one month. Its sets hold the ids of accounts.
        private struct Month {
            let ending: Ending
            let truth: [JSON: JSON]
            let members: Set<JSON>
            /// The members that the pages give and that may be shown, in the groups' order.
            let listed: [JSON]
            /// The members that the pages of the first group give.
            let listedInFirst: Set<JSON>
            /// The title of each group, with its members that may be shown, whether the pages give them or not.
            private let parts: [(title: String, members: [JSON])]

            init(of group: Group, in world: RandomWorld, ending: Ending) async throws {
                var all = try await MonthsTests.members(of: group, in: world)
                let truth = try await world.truth(from: group.senders)
                let length = ending.length(of: all[0].count)
                try await world.steer("/end?after=\(length)&only=\(group.parts[0].key)")
                self.ending = ending
                self.truth = truth
                members = Set(all.joined())
                parts = zip(group.parts, all).map { ($0.title, $1.filter { truth[$0]?["isShown"] == true }) }
                all[0] = Array(all[0].prefix(length))
                listedInFirst = Set(all[0])
                var seen: Set<JSON> = []
                listed = all.joined().filter { truth[$0]?["isShown"] == true && seen.insert($0).inserted }
            }

            /// The rows whose column `groups` is wrong. The first group is the sender's, so ties show all its members.
            ///
            /// - Parameter remembered: those who keep the first group's title if it is cut short; `nil` for all who had it.
            func wrongGroups(in rows: [JSON], after before: [JSON], remembering remembered: Set<JSON>? = nil)
                -> [String]
            {
                rows.enumerated().compactMap { place, row in
                    let earlier = before.dropFirst(place).first?["groups"].string ?? ""
                    let isKept =
                        ending == .cutShort && earlier.hasPrefix(parts[0].title)
                        && remembered?.contains(row["accountID"]) != false
                    let right = parts.enumerated().filter { $1.members.contains(row["accountID"]) || $0 == 0 && isKept }
                        .map(\.element.title).joined(separator: "; ")
                    return row["groups"].string == right ? nil : "\(row) should have the groups '\(right)'"
                }
            }

            /// The flag that a row must get, or an empty text for none.
            ///
            /// - Parameters:
            ///   - before: the row in the month before; `nil` if there was none.
            ///   - readsOwnerTies: whether ties with the group's owner tell who is a member.
            func flag(of id: JSON, after before: JSON?, readsOwnerTies: Bool) -> String {
                guard let before else { return "new" }
                if before.flags.contains("added") { return "added" }
                let isShown = truth[id]?["isShown"] == true
                if listed.contains(id) || readsOwnerTies && isShown && members.contains(id) { return "" }
                if before["checkedAt"].isNull { return "added" }
                return isShown && (ending != .cutShort || MonthsTests.hasLeft(before)) ? "left" : ""
            }
        }

        private static let sharedHeadings =
            ["account", "accountID", "currentName", "verdict", "previousVerdict"] + RandomWorld.columns

        @Test(arguments: Group.allCases)
        func months(group: Group) async throws {
            let failedOnce: [UInt64] = group == .several ? [4_083_659_985] : []
            try await Seeds.each(Int(Seeds.number("DMCHECK_WORLDS") ?? 1), from: 1, failedOnce: failedOnce) {
                try await months(group: group, seed: Int($0))
            }
        }

        private func months(group: Group, seed: Int) async throws {
            try await Self.withNode(seed: seed) { world, node in
                let check = "check \(group.addresses.joined(separator: " ")) --from \(group.senders)"
                try await world.run("\(check) -o ~/people.ndjson")
                try await world.steer("/month")
                try await Self.typeRows(for: group, in: world)
                try await world.run("dataset add ~/people.ndjson --from \(group.senders)")
                let set = try await world.run("dataset set people --source \(group.addresses.joined(separator: "\t"))")
                #expect(set.said.contains("again with --replace") == (group == .several))
                if group == .several {
                    // Only a dataset that has its sources already takes over the file's column `groups`.
                    try await world.run("dataset add ~/people.ndjson --from \(group.senders) --replace")
                }

                var table = world.rows(of: "people.ndjson")
                var dataset = table
                var differing: Set<JSON> = []
                var listedBefore: Set<JSON> = []
                var flagsSeen: Set<String> = []
                var generator = SplitMix64(seed: UInt64(seed))
                // A table must decide about its typed rows at once, and a dataset waits for a whole reading to do so.
                let endings = [Ending.whole] + [Ending.whole, .silent, .cutShort].shuffled(using: &generator)
                for (number, ending) in endings.enumerated() {
                    if number > 0 { try await world.steer("/month") }
                    let place: Comment = "\(group), month \(number + 1), \(ending)"
                    let month = try await Month(of: group, in: world, ending: ending)
                    let before = (table: table, dataset: dataset)
                    try await world.run("\(check) --update ~/people.ndjson", status: ending == .cutShort ? 1 : 0)
                    table = world.rows(of: "people.ndjson")
                    dataset = try await Self.recheckedDataset(in: world, on: node)
                    if ending == .cutShort {
                        let warning = try await node.operate(.GET, "/v1/datasets/people").json["waitingFor"][0].string
                        let effect =
                            group == .ownFollowers ? "new members may be missing" : "nobody counts as having left"
                        #expect(warning?.contains(effect) == true, place)
                    }

                    // A dataset's row shows no departure while its account is gone, but the dataset remembers it.
                    let wereGone = before.dataset.filter { ["gone", "optedOut"].contains($0["why"]) }
                    let forgotten = Set(ending == .cutShort ? wereGone.map { $0["accountID"] } : [])
                    // A table cannot tell these from strangers.
                    let unfollowed = before.table.filter { $0["followsYou"] == "no" && !Self.hasLeft($0) }
                    let strangers = Set(group == .ownFollowers ? unfollowed.map { $0["accountID"] } : [])
                    // Their ties show that these have left, although the reading was cut short.
                    let followed = before.table.filter { $0["followsYou"] == "yes" }.map { $0["accountID"] }
                    let ended = Set(group == .ownFollowers && ending == .cutShort ? followed : []).subtracting(
                        month.members)
                    let confirms = group.isOfSender || group == .othersFollowers && ending != .cutShort
                    let wrongInTable = Self.faults(
                        in: table, after: before.table, month, readsOwnerTies: confirms, ended: ended,
                        strangers: strangers)
                    let wrongInDataset = Self.faults(
                        in: dataset, after: before.dataset, month, readsOwnerTies: group.isOfSender, ended: ended,
                        excusing: forgotten)
                    #expect(wrongInTable == [], place)
                    #expect(wrongInDataset == [], place)
                    if group == .several {
                        #expect(month.wrongGroups(in: table, after: before.table) == [], place)
                        // A dataset knows which titles came from ties alone, and those end with the ties.
                        #expect(
                            month.wrongGroups(in: dataset, after: before.dataset, remembering: listedBefore) == [],
                            place)
                        listedBefore = month.listedInFirst
                    }
                    #expect(try await world.wrongRows(table, from: group.senders) == [], place)

                    // Only `check` reads ties with an owner who is no sender, and so sees through a list that ends early.
                    let unconfirmed = group == .othersFollowers ? month.members.subtracting(month.listed) : []
                    let excused = unconfirmed.union(forgotten).union(strangers)
                        .union(ending == .cutShort ? differing : [])
                    try #require(table.count == dataset.count, place)
                    differing = []
                    for (one, other) in zip(table, dataset) {
                        #expect(Self.sharedCells(of: one) == Self.sharedCells(of: other), place)
                        if one.flags.contains("left") != other.flags.contains("left") {
                            differing.insert(one["accountID"])
                        }
                    }
                    #expect(differing.subtracting(excused) == [], place)
                    flagsSeen.formUnion(table.flatMap(\.flags))
                }
                try Seeds.requireActivity(
                    flagsSeen.isSuperset(of: ["new", "left", "added", "renamed"]), "only \(flagsSeen)")
            }
        }

        /// Runs `body` with a world whose commands reach one node, which has a vouched volunteer.
        private static func withNode(seed: Int, _ body: (RandomWorld, API) async throws -> Void) async throws {
            try await RandomWorld.with(seed: seed, accounts: 120) { world in
                let data = world.path("node")
                try await TestNode.serve(in: data, clock: SystemClock(), shards: 2, seed: UInt64(seed)) { _, api in
                    var world = world
                    world.cluster = ["DMCHECK_DATA": data]
                    let volunteer = try world.start("work --checker bluesky --profile ~/volunteer.json")
                    defer { volunteer.signal(SIGKILL) }
                    try await body(world, api)
                }
            }
        }

        /// The ids in each whole part, in its order.
        private static func members(of group: Group, in world: RandomWorld) async throws -> [[JSON]] {
            var all: [[JSON]] = []
            for part in group.parts { all.append(try await world.steer("/members?\(part.query)")) }
            return all
        }

        /// Appends rows that have only a name: some members that have no row yet, and some others.
        private static func typeRows(for group: Group, in world: RandomWorld) async throws {
            let members = Set(try await Self.members(of: group, in: world).joined())
            let had = Set(world.rows(of: "people.ndjson").map { $0["accountID"] })
            let others = try await world.steer("/truth?from=\(group.senders)").filter {
                $0["isShown"] == true && !had.contains($0["accountID"])
            }
            let typed = [true, false].flatMap { isMember in
                others.filter { members.contains($0["accountID"]) == isMember }.suffix(3)
            }
            let lines = Files.lines(world.path("people.ndjson")) + typed.map { #"{"account":\#($0["handle"])}"# }
            try lines.joined(separator: "\n").write(
                toFile: world.path("people.ndjson"), atomically: true, encoding: .utf8)
        }

        private static func recheckedDataset(in world: RandomWorld, on node: API) async throws -> [JSON] {
            func state() async throws -> JSON { try await node.operate(.GET, "/v1/datasets/people").json }
            let lastReading = try await state()["sourceReadAt"]
            try await world.run("dataset recheck people")
            try await eventually(within: .seconds(120), "the dataset is done") {
                let state = try await state()
                return state["sourceReadAt"] != lastReading && state["waiting"] == 0
                    && state["waitingFor"].array.allSatisfy { $0.description.contains("cut short") }
            }
            return try await world.run("dataset export people --json").rows
        }

        /// What is wrong with the rows, their order, their verdicts and their membership.
        ///
        /// - Parameters:
        ///   - ended: the accounts that must be flagged `left` if they are shown, although the reading was cut short.
        ///   - excused: the accounts that may be flagged `left` although the month does not show it.
        ///   - strangers: the accounts that must not be flagged `left`.
        private static func faults(
            in rows: [JSON], after before: [JSON], _ month: Month, readsOwnerTies: Bool,
            ended: Set<JSON>, excusing excused: Set<JSON> = [], strangers: Set<JSON> = []
        ) -> [String] {
            let kept = rows.prefix(before.count)
            guard kept.map({ $0["account"] }) == before.map({ $0["account"] }) else { return ["the rows have moved"] }
            let had = Set(kept.map { $0["accountID"] })
            guard rows.dropFirst(before.count).map({ $0["accountID"] }) == month.listed.filter({ !had.contains($0) })
            else { return ["the new rows are not the new members"] }
            return rows.enumerated().compactMap { place, row in
                let id = row["accountID"]
                let verdict = month.truth[id]?["verdict"] ?? .null
                var flag = month.flag(of: id, after: before.dropFirst(place).first, readsOwnerTies: readsOwnerTies)
                if flag.isEmpty && ended.contains(id) && month.truth[id]?["isShown"] == true { flag = "left" }
                if flag == "left" && strangers.contains(id) { flag = "" }
                let found = row.flags.filter(["new", "left", "added"].contains).joined(separator: " ")
                let isRight = row["verdict"] == verdict && (found == flag || found == "left" && excused.contains(id))
                return isRight ? nil : "\(row) should have the verdict \(verdict) and the flag '\(flag)'"
            }
        }

        private static func hasLeft(_ row: JSON) -> Bool {
            row.flags.contains("left") || row["leftAt"].string?.isEmpty == false
        }

        /// The cells that both sides must have alike: no times, and all flags but `left`.
        private static func sharedCells(of row: JSON) -> [String] {
            sharedHeadings.map { row[$0].string ?? "" } + row.flags.filter { $0 != "left" }
        }
    }
}
