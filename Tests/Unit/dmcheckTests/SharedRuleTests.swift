import AnswerRules
import Foundation
import Pages
import Testing
import Values

import struct CheckClient.AccountProfile
import enum CheckClient.ListLength

/// `Tests/Simulation/Tab/rules.test.mjs` puts the same cases to the pages' scripts.
@Suite("Rules that the pages' scripts have too")
struct SharedRuleTests {
    private static let root = URL(filePath: #filePath).appending(path: "../../../..").standardized

    private func cases<Cases: Decodable>(_ name: String, as type: Cases.Type) throws -> Cases {
        try JSONDecoder().decode(
            type, from: Data(contentsOf: Self.root.appending(path: "Tests/Fixtures/Rules/\(name).json")))
    }

    @Test("when a list is cut short")
    func shortLists() throws {
        struct Case: Decodable {
            let shown: Int, counted: Int, isShort: Bool
        }
        for one in try cases("short-lists", as: [Case].self) {
            #expect(ListLength.isCutShort(shown: one.shown, counted: one.counted) == one.isShort, "\(one)")
        }
    }

    @Test("the links to groups")
    func links() throws {
        struct Case: Decodable {
            let text: String, platform: String?, label: String?, address: String?
        }
        for one in try cases("group-links", as: [Case].self) {
            let group = AccountGroup(address: one.text)
            #expect(group?.label == one.label, "\(one.text)")
            #expect(group?.platform.definition.title.lowercased() == one.platform, "\(one.text)")
            if let address = one.address { #expect(group.map { BlueskyPlatform.address(of: $0.kind) } == address) }
        }
    }

    @Test("the titles of groups")
    func titles() throws {
        struct Group: Decodable { let address: String, title: String }
        struct Case: Decodable { let groups: [Group], titles: [String] }
        for one in try cases("group-titles", as: [Case].self) {
            let groups = try one.groups.map { (try #require(AccountGroup(address: $0.address)).kind, $0.title) }
            #expect(GroupTitles(groups).all == one.titles)
        }
    }

    @Test("what an answer means")
    func answers() throws {
        struct Row: Decodable { let accountID: String, verdict: String, flags: String, mayAccept: Bool }
        struct Cases: Decodable { let verdicts: [String: String], reasons: [String], flags: [String], rows: [Row] }
        let all = try cases("answers", as: Cases.self)
        let verdicts = Service.Schema.verdict.verdicts.map { ($0.name, PlainWords.verdict($0.name)) }
        #expect(Dictionary(uniqueKeysWithValues: verdicts) == all.verdicts)
        #expect(Reach.Reason.allCases.map(\.rawValue) == all.reasons)
        #expect(AnswerFlag.allCases.map(\.rawValue) == all.flags)

        for row in all.rows {
            let id = try #require(AccountID(row.accountID))
            let verdict = Verdict(name: row.verdict)
            let flags = Set(row.flags.split(separator: " ").compactMap { AnswerFlag(rawValue: String($0)) })
            // The reader may be somebody whom the account follows. X does not tell a stranger whether that helps.
            let ties = Ties(followsSenders: 1, followedBySenders: 0, acceptsFollowed: id.platform == .x)
            let reach = Reach(
                of: NamedAccount(screenName: ScreenName(id: id), accountID: id), verdict: verdict, flags: flags,
                ties: ties, senders: [(nil, "reader")])
            let mayAccept = AccountAbsence(verdict: verdict, flags: flags) == nil && reach.canWrite != false
            #expect(mayAccept == row.mayAccept, "\(row)")
        }
    }

    @Test("every field of a profile is read from both platforms, has a case for the scripts, and is in the manual")
    func profile() throws {
        struct Cases: Decodable {
            enum CodingKeys: CodingKey { case cells, bluesky, x }
            let cells: [String: String]
            let profiles: [Platform: AccountProfile]

            init(from decoder: any Decoder) throws {
                let parts = try decoder.container(keyedBy: CodingKeys.self)
                cells = try parts.decode([String: String].self, forKey: .cells)
                profiles = try [
                    .bluesky: AccountProfile(from: parts.superDecoder(forKey: .bluesky), on: .bluesky),
                    .x: AccountProfile(from: parts.superDecoder(forKey: .x), on: .x),
                ]
            }
        }
        let all = try cases("profile", as: Cases.self)
        let manual = try String(contentsOf: Self.root.appending(path: "Sources/Manual/Checking.md"), encoding: .utf8)
        #expect(ProfileField.allCases.starts(with: ProfileField.original), "a new field goes last")
        for field in ProfileField.allCases {
            let cell = all.cells[field.rawValue]
            #expect(cell != nil, "profile.json needs a cell for \(field)")
            for (platform, profile) in all.profiles where !field.places(on: platform).isEmpty {
                #expect(profile.bounded?.text(of: field) == cell, "\(field) on \(platform), in profile.json")
            }
            let hasItsKind =
                switch (field.kind, AccountProfile.property(of: field)) {
                case (.text, .text), (.count, .count), (.time, .time): true
                default: false
                }
            #expect(hasItsKind, "the property of \(field) is of another kind than its row says")
            let isInManual = manual.contains("`\(field.rawValue)`")
            #expect(isInManual, "Checking.md must name \(field)")
        }
    }
}
