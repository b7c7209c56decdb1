import CheckClient
import Checks
import Foundation
import Node
import Tables

import enum Values.Platform
import enum Values.Verdict

/// Reads a group from its platform into an answer table. After an interruption it goes on with the next page.
struct GroupDownload: Sendable {
    /// The time between progress lines, if the output is not a terminal.
    private static let logInterval: Duration = .seconds(10)

    private let group: AccountGroup
    private let source: DatasetSource
    private let kept: KeptWork
    private let path: String
    private let withAnswers: Bool
    /// Set if the pages say whom the senders can write to. Only X's pages do.
    private let senders: Senders?
    private let isQuiet: Bool

    init(
        of group: AccountGroup, _ source: DatasetSource, into kept: KeptWork, at path: String, withAnswers: Bool,
        senders: Senders?, isQuiet: Bool
    ) {
        self.senders = group.platform == .x && source.hasSender(on: .x) ? senders : nil
        self.group = group
        self.source = source
        self.kept = kept
        self.path = path
        self.withAnswers = withAnswers
        self.isQuiet = isQuiet
    }

    private var platform: Platform { group.platform }

    /// X also charges for reading the token's own account: once for the verdicts, and once to confirm a sender.
    private var ownAccountReads: Int { (withAnswers ? 1 : 0) + (senders == nil ? 0 : 1) }

    /// - Parameter mayBeEmpty: accepts a complete group without members.
    /// - Returns: also what is left of `--limit`, if there is one and the platform charges.
    /// - Throws: if no member was read, or the platform has failed before any answer was paid for.
    func run(mayBeEmpty: Bool) async throws -> (report: GroupReport, limit: Int?) {
        let pages = try GroupPages(at: path)
        if pages.wasDamaged { tell("the saved pages in \(path) are damaged, so the group is read from its beginning") }
        let groups: any GroupSource = try connect(having: pages)
        defer { Terminal.endProgress() }
        var reading = GroupReading(
            from: groups, terms: platform.definition.terms, limit: source.limit.map { $0 - ownAccountReads }
        ) { seconds in
            let time: String = Wording.duration(seconds: seconds)
            tell("\(platform.definition.title): the rate limit is used up; going on in \(time)")
        }
        do {
            let report: GroupReport = try await self.report(of: &reading, into: pages)
            if report.members == 0 {
                if report.isAtLimit {
                    throw CommandFailure("--limit is reached before the first member; give a higher one")
                }
                if let fault = report.fault { throw GroupRefusal(fault) }
                guard mayBeEmpty else { throw GroupRefusal(report.reasonForNoRows) }
            }
            await groups.close()
            return (report, source.limit == nil ? nil : reading.allowance.map { max(0, $0) })
        } catch {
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

    private func connect(having pages: GroupPages) throws -> any GroupSource {
        if platform.definition.terms.needsToken {
            guard let file = source.checkerTokenFile else {
                if pages.progress == nil { kept.remove() }
                throw CommandFailure(platform.tokenAdvice)
            }
            _ = try XTokenFile(path: file).read()
            SecretOutput.warnIfExposed(file)
        }
        let addresses = PlatformAddresses(environment: ProcessInfo.processInfo.environment)
        let rate: Int? = try addresses.rate(of: platform)
        return try platform.groupSource(
            api: PlatformConnection(base: addresses[platform], proxies: addresses.proxies),
            tokenFile: source.checkerTokenFile, requestsPerSecond: rate, tellsTies: senders != nil,
            links: addresses.connectToLinks)
    }

    private func report(of reading: inout GroupReading, into pages: GroupPages) async throws -> GroupReport {
        do { return GroupReport(try await read(&reading, into: pages)) } catch let failure as PlatformFailure {
            // Answers that were paid for are written, also if the credit ends before the group does.
            guard withAnswers, platform.definition.terms.centsPerUser > 0, let paid = pages.progress, paid.members > 0
            else { throw failure }
            return GroupReport(paid, interruptedBy: failure)
        }
    }

    private func read(_ reading: inout GroupReading, into pages: GroupPages) async throws -> GroupProgress {
        // Look the group up even if pages are saved, since it may have been deleted or made private.
        let beginning: GroupProgress = try await reading.begin(group.kind)
        if pages.progress?.group.source != beginning.group.source { try pages.discard() }
        let start: GroupProgress = pages.progress ?? beginning
        if start.members > 0 { tell("going on: \(start.members) members are read already") }
        if start.ending == nil, let agreed = try confirmCost(of: start, in: beginning.group) {
            reading.allowance = agreed
        }
        reading.seen = try pages.memberHashes()
        var progress: GroupProgress = start
        var logged: ContinuousClock.Instant = .now
        let handlers: [sig_t?] = StopSignal.numbers.map { signal($0) { _ in endAtOnce() } }
        defer { for (number, handler) in zip(StopSignal.numbers, handlers) { signal(number, handler) } }
        while let (members, checksums) = try await reading.next(&progress, withVerdicts: withAnswers) {
            try pages.add(lines(of: members), checksums, reaching: progress)
            let line: String =
                "\(progress.members + progress.hidden)\(progress.group.size.map { " of \($0)" } ?? "") members read"
            Terminal.progress(line)
            guard !Terminal.showsProgress, .now - logged > Self.logInterval else { continue }
            logged = .now
            tell(line)
        }
        return progress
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

    // MARK: The table

    /// Without `--details`, the name and the bio are the table's own columns.
    private var ownColumns: [AnswerColumn] { withAnswers && !source.details ? [.displayName, .bio] : [] }

    /// Combines a member's look-up with its page entry, whose verdict is the fallback. If the account has gone or
    /// opted out since, its name and bio are removed.
    static func completed(_ row: AnswerRow, by page: TableRow, asksDM: Bool) -> AnswerRow {
        guard var answer = row.answer, let earlier = page.earlier else { return row }
        if answer.checkedAt != nil, !answer.showsProfile {
            return AnswerRow(
                ownCells: row.ownCells.prefix(1) + row.ownCells.dropFirst().map { _ in Cell("") }, answer: answer)
        }
        guard asksDM, answer.verdict == nil, let verdict = Verdict(name: earlier.verdict) else { return row }
        answer.verdict = verdict
        answer.checkedAt = Timestamp(earlier.checkedAt)
        answer.flags.formUnion(page.earlierFlags)
        return AnswerRow(ownCells: row.ownCells, answer: answer, profile: row.profile ?? KeptAnswers.profile(of: page))
    }

    private func lines(of members: [GroupMember]) -> [UInt8] {
        let table = AnswerTable(
            ownHeadings: [SourceFile.accountHeading] + ownColumns.map(\.rawValue), questions: [.dm],
            hasDetails: withAnswers && source.details, hasSenders: senders != nil)
        let now = Timestamp(Date())
        return members.flatMap { member in
            let texts: [String?] = ownColumns.isEmpty ? [] : [member.profile?.displayName, member.profile?.bio]
            let own: [String] = [member.name.map { AccountCell.text(naming: $0) } ?? member.id] + texts.map { $0 ?? "" }
            var row = AnswerRow(
                ownCells: own.map { Cell($0) }, answer: answer(about: member, at: now), profile: member.profile)
            if let senders, let answer = row.answer, case .integer(let bits) = member.result?.details["ties"] {
                row.reach = Reach(of: answer, ties: Ties(reported: Int(bits)), from: senders)
            }
            return TableWriter.jsonObject(keys: table.headings, cells: table.cells(of: row)) + "\n".utf8
        }
    }

    private func answer(about member: GroupMember, at now: Timestamp) -> AccountAnswer? {
        let id: AccountID? = AccountID(member.id)
        let name: ScreenName? = member.name.flatMap { ScreenName($0) }
        guard let key = name ?? id.map({ ScreenName(id: $0) }) else { return nil }
        var answer = AccountAnswer(user: NamedAccount(screenName: key, accountID: id))
        guard withAnswers, let result = member.result else { return answer }
        answer.currentName = name
        answer.verdict = Verdict(name: result.verdict.rawValue)
        answer.checkedAt = now
        answer.flags = Set(result.flags.compactMap(AnswerFlag.init(rawValue:)))
        if result.followsChecker == true { answer.flags.insert(.conditional) }
        return answer
    }
}

/// Handles Ctrl-C. Every page is saved already, and ``StopSignals`` cannot be used here: a process can have it only once.
private func endAtOnce() {
    let message: StaticString = "\ndmcheck: interrupted; the same command goes on where it stopped\n"
    _ = write(STDERR_FILENO, message.utf8Start, message.utf8CodeUnitCount)
    _exit(1)
}
