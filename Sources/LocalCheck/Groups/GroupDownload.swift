import CheckClient
import CommandIO
import Datasets
import Foundation
import Node
import ShardMessages
import Synchronization
import Tables

import enum Values.Platform
import enum Values.Verdict

/// Reads a group from its platform. After an interruption it goes on with the next page.
///
/// The pages are saved as an answer table. That is what a dataset is made from, and what an interrupted check reads again.
struct GroupDownload: Sendable {
    /// The time between progress lines, if the output is not a terminal.
    private static let logInterval: Duration = .seconds(10)

    let group: AccountGroup
    let source: SourceOptions
    let purpose: SourceFile.Purpose
    let kept: KeptWork
    let path: String
    /// Takes the members of a check.
    let roster: GroupRoster?
    let senders: Senders?
    let isQuiet: Bool

    private var withAnswers: Bool { purpose != .dataset }
    /// Whether the pages say whom the sender can write to. Only X's pages do.
    private var pagesTellTies: Bool { platform == .x && senders?.on(.x).isEmpty == false }
    private var platform: Platform { group.platform }

    /// X also charges for reading the token's own account: once for the verdicts, and once to confirm a sender.
    private var ownAccountReads: Int { (withAnswers ? 1 : 0) + (pagesTellTies ? 1 : 0) }

    /// - Returns: also what is left of `--limit`, if there is one and the platform charges.
    /// - Throws: if no member was read, or the platform has failed before any answer was paid for.
    func run() async throws -> (report: GroupReport, limit: Int?) {
        let pages = try SavedPages<GroupProgress>(at: path)
        if pages.wasDamaged { tell("the saved pages in \(path) are damaged, so the group is read from its beginning") }
        let groups: any GroupSource = try connect(having: pages)
        let ties: MemberTies? = try memberTies(from: groups)
        defer { Terminal.endProgress() }
        var reading = GroupReading(
            from: groups, terms: platform.definition.terms, limit: source.limit.map { $0 - ownAccountReads }
        ) { seconds in
            let time: String = Wording.duration(seconds: seconds)
            tell("\(platform.definition.title): the rate limit is used up; going on in \(time)")
        }
        do {
            let report: GroupReport = try await self.report(of: &reading, into: pages, ties: ties)
            if report.members == 0 {
                if report.isAtLimit {
                    throw CommandFailure("--limit is reached before the first member; give a higher one")
                }
                if let fault = report.fault { throw GroupRefusal(fault) }
                guard purpose == .update else { throw GroupRefusal(report.reasonForNoRows) }
            }
            await groups.close()
            return (report, source.limit == nil ? nil : reading.allowance.map { max(0, $0) })
        } catch {
            await ties?.cancel()
            await groups.close()
            if error is GroupRefusal || pages.progress == nil { kept.remove() }
            switch error {
            case let refusal as GroupRefusal: throw CommandFailure("\(group.label): \(refusal)")
            case let failure as PlatformFailure:
                throw CommandFailure("\(group.label): \(failure); the same command goes on where it stopped")
            default: throw error
            }
        }
    }

    private func connect(having pages: SavedPages<GroupProgress>) throws -> any GroupSource {
        if platform.definition.terms.needsToken {
            guard let file = source.checkerTokenFile else {
                if pages.progress == nil { kept.remove() }
                throw CommandFailure(platform.tokenAdvice)
            }
            _ = try XTokenFile(path: file).read()
            SecretFile.warnIfExposed(file)
        }
        let addresses = PlatformAddresses()
        let rate: Int? = try addresses.rate(of: platform)
        return try platform.groupSource(
            api: PlatformConnection(base: addresses[platform], proxies: addresses.proxies),
            tokenFile: source.checkerTokenFile, requestsPerSecond: rate, tellsTies: pagesTellTies,
            links: addresses.connectToLinks)
    }

    /// `nil` if the ties are not needed, or if the check's node reads them with the look-ups of an update.
    private func memberTies(from groups: any GroupSource) throws -> MemberTies? {
        guard let senders, !senders.on(.bluesky).isEmpty, let bluesky = groups as? BlueskyGroups,
            purpose == .check || source.questions == [.dm] && !source.details
        else { return nil }
        return try MemberTies(with: senders, from: bluesky, besidePages: path)
    }

    private func report(of reading: inout GroupReading, into pages: SavedPages<GroupProgress>, ties: MemberTies?)
        async throws -> GroupReport
    {
        do { return GroupReport(try await read(&reading, into: pages, ties: ties)) } catch let failure
            as PlatformFailure
        {
            // Answers that were paid for are written, also if the credit ends before the group does.
            guard withAnswers, platform.definition.terms.centsPerUser > 0, let paid = pages.progress, paid.members > 0
            else { throw failure }
            return GroupReport(paid, interruptedBy: failure)
        }
    }

    private func read(_ reading: inout GroupReading, into pages: SavedPages<GroupProgress>, ties: MemberTies?)
        async throws -> GroupProgress
    {
        // Look the group up even if pages are saved, since it may have been deleted or made private.
        let beginning: GroupProgress = try await reading.begin(group.kind)
        if pages.progress?.group.source != beginning.group.source { try pages.discard() }
        let start: GroupProgress = pages.progress ?? beginning
        if start.members > 0 {
            tell("going on: \(start.members) members are read already")
            try await readSavedMembers()
        }
        if start.ending == nil, let agreed = try confirmCost(of: start, in: beginning.group) {
            reading.allowance = agreed
        }
        reading.seen = Set(try pages.numbers())
        var progress: GroupProgress = start
        let logged = Mutex<ContinuousClock.Instant>(.now)
        @Sendable func show(_ line: String) {
            Terminal.progress(line)
            guard !Terminal.showsProgress, logged.withLock({ .now - $0 > Self.logInterval }) else { return }
            logged.withLock { $0 = .now }
            tell(line)
        }
        let handlers: [sig_t?] = StopSignal.numbers.map { signal($0) { _ in endAtOnce() } }
        defer { for (number, handler) in zip(StopSignal.numbers, handlers) { signal(number, handler) } }
        await ties?.begin(beginning.group, isFirstPage: pages.progress == nil)
        while let (entries, checksums) = try await reading.next(&progress, withVerdicts: withAnswers) {
            let now = Timestamp(Date())
            let members: [Member] = entries.compactMap { Member($0, readAt: now, withVerdict: withAnswers) }
            try pages.add(lines(of: members), checksums, reaching: progress)
            try await roster?.add(members)
            try await ties?.add(members)
            show("\(progress.members + progress.hidden)\(progress.group.size.map { " of \($0)" } ?? "") members read")
        }
        guard let ties, let roster else { return progress }
        let count: Int = progress.members
        await roster.take(try ties.finish(roster) { show("follows and blocks of \($0) of \(count) members read") })
        return progress
    }

    private func readSavedMembers() async throws {
        guard let roster else { return }
        let choices = ReadingChoices(column: SourceFile.accountHeading, idColumn: AnswerColumn.accountID.rawValue)
        let options = ReadingOptions(purpose: .dataset, choices: choices, scratchFolder: kept.path)
        _ = try await TableReader.read(FileChunks(at: path), options) { _, rows in
            try await roster.add(rows.compactMap(Member.init(saved:)))
        }
    }

    private func tell(_ line: String) {
        Terminal.endProgress()
        if !isQuiet { Terminal.printError(line) }
    }

    /// States the cost. Without `--limit` it asks, and returns the number of members that the user has agreed to pay for.
    private func confirmCost(of progress: GroupProgress, in group: FoundGroup) throws -> Int? {
        guard platform.definition.terms.centsPerUser > 0 else { return nil }
        // A group can have more members than the platform's count says.
        let left: Int? = group.size.map { $0 > progress.members ? $0 - progress.members : group.pageSize }
        let needed: Int? = left.map { $0 + group.lookups + ownAccountReads }
        let reads: Int? = [source.limit, needed].compactMap(\.self).min()
        guard let reads else {
            throw CommandFailure("\(platform.definition.title) does not tell the size of the group; give --limit N")
        }
        let cost = Cost(of: "reading the group\(group.size.map { " of \($0)" } ?? "")", reads: reads, on: platform)
        guard source.limit == nil else {
            tell(cost.text)
            return nil
        }
        try cost.confirm(canAsk: true)
        return left
    }

    private func lines(of members: [Member]) -> [UInt8] {
        let own: [String] = Member.headings(withTexts: withAnswers && !source.details)
        let table = AnswerTable(
            ownHeadings: own, questions: [.dm], hasDetails: withAnswers && source.details, hasSenders: pagesTellTies)
        return members.flatMap { member in
            var row = AnswerRow(
                ownCells: member.cells(under: own, accountColumn: 0), answer: member.answer, profile: member.profile)
            if let senders, let ties = member.ties { row.reach = Reach(of: member.answer, ties: ties, from: senders) }
            return TableWriter.jsonObject(keys: table.headings, cells: table.cells(of: row)) + "\n".utf8
        }
    }
}

/// Handles Ctrl-C. Every page is saved already, and ``StopSignals`` cannot be used here: a process can have it only once.
private func endAtOnce() {
    let message: StaticString = "\ndmcheck: interrupted; the same command goes on where it stopped\n"
    _ = write(STDERR_FILENO, message.utf8Start, message.utf8CodeUnitCount)
    _exit(1)
}
