import Foundation
import Testing

/// What the stand-in for Bluesky knows, and so what the answers for `cluster/sample-list.csv` must be.
struct SampleWorld {
    struct Account: Encodable {
        let handle: String
        let did: String
        var setting: String
        let follows: [String]

        init(_ handle: String, _ setting: String, follows: [String] = [], did: String? = nil) {
            (self.handle, self.setting, self.follows) = (handle, setting, follows)
            self.did = did ?? "did:plc:" + handle.filter(\.isLetter)
        }
    }

    private(set) var accounts = [
        Account("apnews.com", "all", follows: ["reuters.com", "esa.int", "fan.example"]),
        Account("archive.org", "all", follows: ["eff.org"]),
        Account("eff.org", "following", follows: ["archive.org"]),
        Account("esa.int", "unset", follows: ["nature.com"]),
        Account("nature.com", "none"),
        Account("reuters.com", "all"),
        Account("who.int", "takenDown"),
        Account("fan.example", "all", follows: ["apnews.com"]),
        Account("bsky.app", "all", follows: ["near.example"]),
        Account("near.example", "all", follows: ["far.example"]),
        Account("far.example", "all", follows: ["bsky.app"]),
        Account("you.bsky.social", "unset"),
        Account("ann.example", "unset", follows: ["you.bsky.social"]),
        Account("bo.example", "all", follows: ["you.bsky.social"]),
        Account("cy.example", "none", follows: ["you.bsky.social"]),
    ]

    /// The account of each row of the sample list.
    static let handles = [
        "apnews.com", "archive.org", nil, "eff.org", "esa.int", "nature.com", "reuters.com", "who.int",
    ]

    mutating func set(_ handle: String, to setting: String) {
        for index in accounts.indices where accounts[index].handle == handle { accounts[index].setting = setting }
    }

    /// The follows of some accounts, as `FOLLOWER FOLLOWED`.
    func follows(of handles: [String?] = handles) -> [String] {
        accounts.filter { handles.contains($0.handle) }.flatMap { from in from.follows.map { "\(from.handle) \($0)" } }
            .sorted()
    }

    /// The cells that an answer table must have for the rows of the sample list, by heading.
    func rows(withFollowings: Bool = false) throws -> [[String: String]] {
        let sample = try CSVTable(ManualPage.root.appending(path: "cluster/sample-list.csv"))
        try #require(sample.rows.count == Self.handles.count)
        return zip(sample.rows, Self.handles).map { cells, handle in
            guard let account = accounts.first(where: { $0.handle == handle }) else {
                return cells.merging(["accountID": "", "verdict": "", "flags": "invalid"]) { $1 }
            }
            guard account.setting != "takenDown" else {
                return cells.merging(["verdict": "suspended", "flags": ""]) { $1 }
            }
            var row = cells
            row["accountID"] = account.did
            row["verdict"] = account.setting == "all" ? "dm" : "non_dm"
            row["flags"] = ["following", "unset"].contains(account.setting) ? "followingOnly" : ""
            if withFollowings { row["followings"] = "\(account.follows.count)" }
            return row
        }
    }
}

/// A CSV file whose cells have no line ends and no quotation marks. It does not use the program's own reader.
struct CSVTable {
    let rows: [[String: String]]

    init(_ file: URL) throws {
        let lines = try String(contentsOf: file, encoding: .utf8).split(whereSeparator: \.isNewline).map { line in
            var (cells, isQuoted) = ([""], false)
            for character in line {
                switch character {
                case "\"": isQuoted.toggle()
                case "," where !isQuoted: cells.append("")
                default: cells[cells.count - 1].append(character)
                }
            }
            return cells
        }
        rows = lines.dropFirst().map { Dictionary(zip(lines[0], $0)) { first, _ in first } }
    }
}
