import CheckClient
import Testing

import struct Values.AccountGroup
import enum Values.Platform

@Suite("Reading a group, whatever the platform does")
struct GroupReadingTests {
    /// Gives its answers in turn, and the last one for ever.
    private actor Script: GroupSource {
        private var answers: [Result<GroupPage, any Error>]
        private(set) var sizes: [Int] = []

        init(_ answers: [Result<GroupPage, any Error>]) { self.answers = answers }

        func close() {}
        func find(_ group: AccountGroup.Kind) -> FoundGroup {
            FoundGroup(source: .list(id: "1"), title: "", size: 2, lookups: 0, pageSize: 100)
        }

        func page(of group: FoundGroup, at cursor: String?, size: Int, withVerdicts: Bool) throws -> GroupPage {
            sizes.append(size)
            var page = try (answers.count > 1 ? answers.removeFirst() : answers[0]).get()
            page.next = page.next.map { $0 + String(sizes.count) }
            return page
        }
    }

    private func page(_ id: String, isLast: Bool = false) -> Result<GroupPage, any Error> {
        .success(GroupPage(members: [GroupMember(id: id, name: nil)], next: isLast ? nil : "page"))
    }

    private func read(_ script: Script, on platform: Platform = .bluesky, limit: Int? = nil) async throws
        -> GroupProgress
    {
        var reading = GroupReading(
            from: script, terms: platform.definition.terms, limit: limit, clock: VirtualTime().stopwatch
        ) { _ in }
        var progress = try await reading.begin(.shortLink("a"))
        while try await reading.next(&progress, withVerdicts: true) != nil {}
        return progress
    }

    @Test("failures and rate limits are waited out")
    func waiting() async throws {
        let script = Script([
            page("a"), .failure(PlatformFailure.temporary("502")), .failure(PlatformFailure.wait(seconds: 900)),
            page("b", isLast: true),
        ])
        let progress = try await read(script)
        #expect(progress.members == 2 && progress.ending == .lastPage && !progress.isCutShort)
    }

    @Test("short waits go on for the platform's whole window")
    func window() async throws {
        let refusals = [Result<GroupPage, any Error>](repeating: .failure(PlatformFailure.wait(seconds: 10)), count: 31)
        #expect(try await read(Script(refusals + [page("a", isLast: true)])).members == 1)
    }

    @Test("a failure that does not end is thrown", arguments: [PlatformFailure.temporary("502"), .wait(seconds: 60)])
    func failing(failure: PlatformFailure) async {
        await #expect(throws: failure) { try await read(Script([page("a"), .failure(failure)])) }
    }

    @Test("pages that bring nobody new for ever make it cut short")
    func circle() async throws {
        let progress = try await read(Script([page("a"), page("b")]))
        #expect(progress.members == 2 && progress.isCutShort)
    }

    @Test("a later page that is refused cuts it short, and loses no member")
    func refused() async throws {
        let progress = try await read(Script([page("a"), .failure(GroupRefusal("expired"))]))
        #expect(progress.members == 1 && progress.ending == .refused("expired") && progress.isCutShort)
    }

    @Test("the limit keeps room to look up the members that came without a verdict")
    func roomForLookups() async throws {
        let script = Script([page("a"), page("b"), page("c"), page("d")])
        #expect(try await read(script, on: .x, limit: 4).members == 2)
    }

    @Test("a page that may have been charged counts against the limit")
    func charged() async {
        let failure = PlatformFailure.temporary("no answer", mayBeCharged: true)
        let script = Script([.failure(failure)])
        await #expect(throws: failure) { try await read(script, on: .x, limit: 150) }
        #expect(await script.sizes == [100, 50])
    }
}
