import Datasets
import Foundation
import SeededRandom
import ShardMessages
import ShardStore
import Testing
import Values

@Suite("The names under which a graph shows its accounts")
struct AccountDirectoryTests {
    private static func mention(_ name: String?, _ id: Int64?, at: Int64) -> Mention {
        Mention(
            name: name.flatMap { ScreenName($0) }, account: id.flatMap { AccountID(number: $0) },
            at: Timestamp(milliseconds: at))
    }

    private func labels(of mentions: [Mention], capacity: Int) async throws -> [String] {
        let directory = try AccountDirectory(in: NSTemporaryDirectory(), tables: "", capacity: capacity)
        let numbers = try mentions.map { try directory.add($0) }
        try await directory.assignLabels()
        let labels: [String] = try directory.sql.all("SELECT label FROM mentions ORDER BY id") { try $0[0] }
        return numbers.map { labels[$0 - 1] }
    }

    @Test("an account has its last name, unless another one has taken that since", arguments: [1, 100])
    func renames(capacity: Int) async throws {
        let mentions = [
            Self.mention("ann", 1, at: 1), Self.mention("bo", 2, at: 1), Self.mention("anna", 1, at: 2),
            Self.mention("bo", 3, at: 3), Self.mention("ann", nil, at: 1), Self.mention("bo", nil, at: 1),
        ]
        #expect(try await labels(of: mentions, capacity: capacity) == ["anna", "id:2", "anna", "bo", "anna", "bo"])
    }

    @Test("they do not depend on how many accounts fit into memory", arguments: 1...20 as ClosedRange<UInt64>)
    func capacity(seed: UInt64) async throws {
        var random = SplitMix64(seed: seed)
        let mentions = (0..<60).map { _ in
            let (name, id) = ("user\(Int.random(in: 1...12, using: &random))", Int64.random(in: 1...12, using: &random))
            let form = Int.random(in: 0..<6, using: &random)
            return Self.mention(form == 0 ? nil : name, form == 1 ? nil : id, at: .random(in: 1...5, using: &random))
        }
        let expected = try await labels(of: mentions, capacity: AccountDirectory.accountsInMemory)
        for capacity in [1, 5] { #expect(try await labels(of: mentions, capacity: capacity) == expected) }
    }
}
