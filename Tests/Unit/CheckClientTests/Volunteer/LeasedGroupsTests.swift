import CheckClient
import Synchronization
import TestConditions
import Testing

import struct Values.AccountGroup

@Suite("A volunteer reads the groups of a lease side by side")
struct LeasedGroupsTests {
    /// The list `slow` gives its page only after `quick` has given its own. Any other list is missing.
    private struct Lists: GroupSource {
        let quickIsRead = AsyncStream<Void>.makeStream()

        func close() {}

        func find(_ group: AccountGroup.Kind) throws -> FoundGroup {
            guard let key = group.key, ["slow", "quick"].contains(key) else { throw GroupRefusal("it is gone") }
            return FoundGroup(source: .list(id: key), title: key, size: 2, lookups: 0, pageSize: 100)
        }

        func page(of group: FoundGroup, at cursor: String?, size: Int, withVerdicts: Bool) async -> GroupPage {
            if group.title == "slow" { for await _ in quickIsRead.stream {} } else { quickIsRead.continuation.finish() }
            let hidden = GroupMember(id: "did:plc:hidden", name: nil, hasOptedOut: true)
            return GroupPage(members: [GroupMember(id: "did:plc:\(group.title)", name: nil), hidden], next: nil)
        }
    }

    private func read(_ keys: [String]) async throws -> (pages: [PrivateResults], end: PrivateResults) {
        let pages = Mutex<[PrivateResults]>([])
        let groups = LeasedGroups(
            addresses: keys.map { "https://bsky.app/profile/did:plc:me/lists/\($0)" }, source: Lists(),
            withMembers: true,
            isLastAttempt: false
        ) { page in pages.withLock { $0.append(page) } }
        let end = try await groups.read()
        return (pages.withLock { $0 }, end)
    }

    @Test(
        "pages are reported in the order of the addresses, also past a missing group", .needsRealNodes,
        .timeLimit(.minutes(1)))
    func order() async throws {
        let (pages, end) = try await read(["slow", "missing", "quick"])
        #expect(pages.map(\.group) == [0, 2])
        #expect(pages.map { $0.members?.map(\.accountID) } == [["did:plc:slow"], ["did:plc:quick"]])
        #expect(end.groups?.map(\.ending) == ["whole", "refused", "whole"])
        #expect(end.groups?.map(\.title) == ["slow", nil, "quick"])
        #expect(end.optedOut == 1)
    }

    @Test("the reports on one group do not number it")
    func lone() async throws {
        let (pages, end) = try await read(["quick"])
        #expect(pages.map(\.group) == [nil])
        #expect(end.groups == nil)
        #expect(end.ending == "whole")
    }
}
