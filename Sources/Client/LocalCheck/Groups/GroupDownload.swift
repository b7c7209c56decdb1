import AnswerRules
import CheckClient
import CommandIO
import Datasets
import Foundation
import Node
import ShardMessages
import Synchronization
import Tables
import Values

import enum Values.Platform

/// Reads groups from one platform. After an interruption it goes on with the next page of each.
///
/// All groups are found before any is read, so that a missing one stops the run early, and the price of all is known.
/// Then come the groups of `--except`, and then those that give the rows.
final class GroupDownload {
    /// The failure of a request for a group.
    private struct Failure: Error {
        let part: GroupPart
        let cause: any Error
    }

    private let platform: Platform
    private let source: SourceOptions
    private let purpose: SourceFile.Purpose
    private let kept: KeptWork
    private let senders: Senders?
    private let progress: PageProgress
    private let excepted: [GroupPart]
    /// The groups that give the rows. Once they are found, two addresses of the same group are one part.
    private var parts: [GroupPart]
    private var reading: GroupReading
    private let connection: any GroupSource
    private let form: PageForm

    let roster: GroupRoster
    private(set) var exclusions: Exclusions
    /// The announcement that it goes on with saved pages, if it does.
    private(set) var resumption: String?

    /// What is left of `--limit`, if there is one and the platform charges.
    var limit: Int? { source.limit == nil ? nil : reading.allowance.map { max(0, $0) } }
    /// The files of the saved pages, in the order of the groups.
    var paths: [String] { parts.map(\.path) }

    private var isPaid: Bool { platform.definition.terms.centsPerUser > 0 }

    /// - Parameters:
    ///   - excepted: the groups whose members are added to `exclusions`. Either they or `groups` may be none.
    init(
        _ groups: [AccountGroup], except excepted: [AccountGroup], and exclusions: Exclusions, source: SourceOptions,
        for purpose: SourceFile.Purpose, senders: Senders?, in kept: KeptWork, isQuiet: Bool
    ) async throws {
        let platform: Platform = (groups + excepted)[0].platform
        let progress = PageProgress(isQuiet: isQuiet)
        let parts: [GroupPart] = try groups.enumerated().map { position, group in
            try GroupPart(group, at: "\(kept.path)/rows\(position == 0 ? "" : "-\(position + 1)").ndjson")
        }
        let exceptedParts: [GroupPart] = try excepted.map { group in
            try GroupPart(group, at: "\(kept.path)/except-\(GroupReading.hash(ofID: group.key)).ndjson")
        }
        let form = PageForm(
            withAnswers: purpose != .dataset, withDetails: purpose != .dataset && source.details,
            senders: platform == .x && senders?.on(.x).isEmpty == false ? senders : nil)
        do {
            connection = try Self.connect(to: platform, source, tellsTies: form.senders != nil)
        } catch {
            await Self.remove(kept, unlessSaved: parts + exceptedParts)
            throw error
        }
        reading = GroupReading(
            from: connection, terms: platform.definition.terms, limit: source.limit.map { $0 - form.ownAccountReads }
        ) { seconds in
            let time: String = Wording.duration(seconds: seconds)
            progress.tell("\(platform.definition.title): the rate limit is used up; going on in \(time)")
        }
        roster = try GroupRoster(in: kept.path)
        self.platform = platform
        self.source = source
        self.purpose = purpose
        self.kept = kept
        self.senders = senders
        self.progress = progress
        self.parts = parts
        self.excepted = exceptedParts
        self.exclusions = exclusions
        self.form = form
    }

    private static func connect(to platform: Platform, _ source: SourceOptions, tellsTies: Bool) throws
        -> any GroupSource
    {
        if platform.definition.terms.needsToken {
            guard let file = source.checkerTokenFile else { throw CommandFailure(platform.tokenAdvice) }
            _ = try XTokenFile(path: file).read()
            SecretFile.protect(file)
        }
        let addresses = PlatformAddresses()
        let rate: Int? = try addresses.rate(of: platform)
        return try platform.groupSource(
            api: PlatformConnection(base: addresses[platform], proxies: addresses.proxies),
            tokenFile: source.checkerTokenFile, requestsPerSecond: rate, tellsTies: tellsTies,
            links: addresses.connectToLinks)
    }

    private static func remove(_ kept: KeptWork, unlessSaved parts: [GroupPart]) async {
        for part in parts where await part.hasPages { return }
        kept.remove()
    }

    /// - Parameter accept: sees the titles before any member is read, and may refuse them.
    /// - Returns: `nil` if there are only groups of `--except`.
    /// - Throws: if no member was read, or the platform has failed before any answer was paid for.
    func run(accept: (GroupTitles) throws -> Void) async throws -> GroupReport? {
        for part in excepted + parts where part.wasDamaged {
            progress.tell("the saved pages in \(part.path) are damaged, so the group is read from its beginning")
        }
        let ties: MemberTies? = try memberTies()
        defer { Terminal.endProgress() }
        do {
            var interruption: PlatformFailure?
            do { try await read(ties: ties, accept: accept) } catch let failure as Failure {
                // Answers that were paid for are written, also if the credit ends before the groups do.
                guard let cause = failure.cause as? PlatformFailure, form.withAnswers, isPaid,
                    await Self.progress(of: parts).contains(where: { $0.members > 0 })
                else { throw failure }
                interruption = cause
                await mergeRepeatedParts()
                try await takeExceptedMembers(interruptedBy: cause)
                try await takeSavedMembers()
            }
            let report: GroupReport? = parts.isEmpty ? nil : try await report(interruptedBy: interruption)
            await connection.close()
            return report
        } catch {
            await ties?.cancel()
            await connection.close()
            let failure: Failure? = error as? Failure
            if let failure, failure.cause is GroupRefusal {
                // The other groups' pages are kept only if they have cost money.
                for part in isPaid ? [failure.part] : excepted + parts { try await part.discard() }
            }
            await Self.remove(kept, unlessSaved: excepted + parts)
            guard let failure else { throw error }
            let option: String = excepted.contains { $0 === failure.part } ? "--except " : ""
            let advice: String = failure.cause is GroupRefusal ? "" : "; the same command goes on where it stopped"
            throw CommandFailure("\(option)\(failure.part.group.label): \(failure.cause)\(advice)")
        }
    }

    /// `nil` if the ties are not needed, or if the check's node reads them with the look-ups of an update.
    private func memberTies() throws -> MemberTies? {
        guard let senders, !senders.on(.bluesky).isEmpty, let bluesky = connection as? BlueskyGroups,
            let first = parts.first, purpose == .check || source.questions == [.dm] && !source.details
        else { return nil }
        return try MemberTies(with: senders, from: bluesky, besidePages: first.path)
    }

    // MARK: Reading

    private func read(ties: MemberTies?, accept: (GroupTitles) throws -> Void) async throws {
        let owners: Int = (excepted + parts).count { $0.group.kind.ownerOfFollows != nil }
        guard !isPaid || source.limit ?? .max >= owners else { throw Self.lowLimit }
        try await sideBySide(excepted + parts) { _, part, reading in try await part.find(with: &reading) }
        await mergeRepeatedParts()
        try accept(await titles())
        let start: [GroupProgress] = await Self.progress(of: excepted + parts)
        let saved: Int = start.map(\.members).reduce(0, +)
        if saved > 0 {
            // Only `check` has --fresh. It reads the groups of --except in the form of a dataset.
            let isForCheck = purpose != .dataset || !excepted.isEmpty
            let text = kept.announcement(of: "\(saved) members are read", offersFreshStart: isForCheck)
            progress.tell(text)
            resumption = text
        }
        if let agreed = try await confirmCost() { reading.allowance = agreed }
        progress.begin(at: start)

        let restoreSignals: () -> Void = StopSignal.handle { _ in endAtOnce() }
        defer { restoreSignals() }
        try await sideBySide(excepted) { [progress] _, part, reading in
            try await part.resume(&reading)
            while let page = try await part.readPage(with: &reading, as: PageForm()) { progress.add(page.entries) }
        }
        try await takeExceptedMembers(interruptedBy: nil)
        try await takeSavedMembers()
        for (position, part) in parts.enumerated() {
            guard let found = await part.found else { continue }
            if await ties?.begin(found, at: position, isFirstPage: !part.hasPages) == true { break }
        }
        try await sideBySide(parts) { [progress, form, roster] position, part, reading in
            try await part.resume(&reading)
            while let page = try await part.readPage(with: &reading, as: form) {
                let firstSeen: [Member] = try await roster.add(page.members, of: position)
                try await ties?.add(firstSeen)
                progress.add(page.entries)
            }
        }
        guard let ties else { return }
        let count: Int = await roster.withoutRow
        let known: KnownTies = try await ties.finish(roster) { [progress] in
            progress.show("follows and blocks of \($0) of \(count) members read")
        }
        await roster.take(known)
    }

    /// Does some work for every group. The connection keeps the platform's pace. A platform that charges takes one
    /// request at a time, so there the groups take turns, and share what is left of the limit.
    private func sideBySide(
        _ parts: [GroupPart], _ work: @escaping @Sendable (Int, GroupPart, inout GroupReading) async throws -> Void
    ) async throws {
        @Sendable func attempt(_ position: Int, _ reading: inout GroupReading) async throws {
            do { try await work(position, parts[position], &reading) } catch let cause
                where cause is GroupRefusal || cause is PlatformFailure
            {
                throw Failure(part: parts[position], cause: cause)
            }
        }
        guard !isPaid else {
            for position in parts.indices { try await attempt(position, &reading) }
            return
        }
        try await withThrowingDiscardingTaskGroup { [reading] tasks in
            for position in parts.indices {
                tasks.addTask {
                    var own: GroupReading = reading
                    try await attempt(position, &own)
                }
            }
        }
    }

    /// A group may have been given by its owner's name and by its id, or as a pack and as the pack's list.
    private func mergeRepeatedParts() async {
        var sources: Set<FoundGroup.Source> = []
        var distinct: [GroupPart] = []
        for part in parts {
            let source: FoundGroup.Source? = await part.progress?.group.source
            if source.map({ sources.insert($0).inserted }) ?? true { distinct.append(part) }
        }
        parts = distinct
    }

    private func takeExceptedMembers(interruptedBy failure: PlatformFailure?) async throws {
        for part in excepted {
            let report = GroupReport(part.group, await part.progress, title: "", interruptedBy: failure)
            if let fault = report.fault ?? report.largeGap {
                let refusal = GroupRefusal("nothing is written, because \(fault)")
                if report.isCutShort || report.fault == nil { throw Failure(part: part, cause: refusal) }
                throw CommandFailure("--except \(part.group.label): \(refusal)")
            }
            var members: Exclusions = exchange(&exclusions, with: Exclusions())
            try await part.readSavedMembers { for member in $0 { members.add(member.answer.user) } }
            if report.hidden > 0 { members.add(hashesOfIDs: try await part.hashes()) }
            for omission in report.omissions { members.note("--except \(part.group.label): \(omission)") }
            exclusions = members
            // With old pages, the next run would offer people who have been added to the group since.
            if !isPaid { try await part.discard() }
        }
        await roster.leaveOut(exclusions)
    }

    private func takeSavedMembers() async throws {
        for (position, part) in parts.enumerated() {
            try await part.readSavedMembers { [roster] in try await roster.add($0, of: position) }
        }
    }

    private static func progress(of parts: [GroupPart]) async -> [GroupProgress] {
        var all: [GroupProgress] = []
        for part in parts { if let progress = await part.progress { all.append(progress) } }
        return all
    }

    // MARK: Reporting

    private static var lowLimit: CommandFailure {
        CommandFailure("--limit is reached before the first member; give a higher one")
    }

    private func titles() async -> GroupTitles {
        var groups: [(kind: AccountGroup.Kind, title: String)] = []
        for part in parts {
            let (found, saved): (FoundGroup?, FoundGroup?) = await (part.found, part.progress?.group)
            groups.append((part.group.kind, (found ?? saved)?.title ?? ""))
        }
        return GroupTitles(groups)
    }

    private func report(interruptedBy failure: PlatformFailure?) async throws -> GroupReport {
        let titles: GroupTitles = await titles()
        var reports: [GroupReport] = []
        var entries: Set<UInt64> = []
        for (part, title) in zip(parts, titles.all) {
            let progress: GroupProgress? = await part.progress
            let shown: String = parts.count > 1 ? title : progress?.group.title ?? title
            reports.append(GroupReport(part.group, progress, title: shown, interruptedBy: failure))
            if parts.count > 1 { entries.formUnion(try await part.hashes()) }
        }
        let members: Int = await roster.withoutRow + roster.excepted.count
        let report = GroupReport(of: reports, titles: titles, members: members, entries: entries.count)
        guard report.members == 0 else { return report }
        if report.isAtLimit { throw Self.lowLimit }
        guard let reason = report.fault ?? (purpose == .update ? nil : report.reasonForNoRows) else { return report }
        if parts.count == 1 { throw Failure(part: parts[0], cause: GroupRefusal(reason)) }
        kept.remove()
        throw CommandFailure(reason)
    }

    /// States the cost of all groups. Without `--limit` it asks, and returns the number of members that the user has
    /// agreed to pay for.
    private func confirmCost() async throws -> Int? {
        guard isPaid else { return nil }
        var overhead: Int = form.ownAccountReads
        var unread: [(size: Int?, left: Int?, mayBeOwn: Bool)] = []
        for part in excepted + parts {
            guard let group = await part.found, let progress = await part.progress else { continue }
            overhead += group.lookups
            guard progress.ending == nil else { continue }
            let kind: AccountGroup.Kind = part.group.kind
            let mayBeOwn: Bool =
                kind.ownerOfFollows != nil
                && (form.senders == nil || senders?.position(ofOwnerOf: kind, on: platform) != nil)
            // A group can have more members than the platform's count says.
            let left: Int? = group.size.map { $0 > progress.members ? $0 - progress.members : group.pageSize }
            unread.append((group.size, left, mayBeOwn))
        }
        guard !unread.isEmpty else { return nil }
        let left: Int? = unread.map(\.left).sum
        guard let reads = [source.limit, left.map { $0 + overhead }].compactMap(\.self).min() else {
            throw CommandFailure("\(platform.definition.title) does not tell the size of the group; give --limit N")
        }
        let size: String? = unread.map(\.size).sum.map { " of \($0)" + (unread.count > 1 ? " members" : "") }
        let cost = Cost(
            of: "reading the \(unread.count > 1 ? "\(unread.count) groups" : "group")\(size ?? "")", reads: reads,
            on: platform, inOwnList: min(reads - overhead, unread.filter(\.mayBeOwn).map(\.left).sum ?? .max))
        guard source.limit == nil else {
            progress.tell(cost.text)
            return nil
        }
        try cost.confirm(canAsk: true)
        return left
    }
}

extension PageForm {
    /// X also charges for reading the token's own account: once for the verdicts, and once to confirm a sender.
    fileprivate var ownAccountReads: Int { (withAnswers ? 1 : 0) + (senders != nil ? 1 : 0) }
}

extension AccountGroup {
    /// Names the group's kept work. Released programs have written it in this form.
    var key: String { "group(\(String(reflecting: self)))" }
}

extension [Int?] {
    /// `nil` if any number is unknown.
    fileprivate var sum: Int? { contains(nil) ? nil : compactMap(\.self).reduce(0, +) }
}

/// Tells the user how many members of all groups are read.
private final class PageProgress: Sendable {
    /// The time between progress lines, if the output is not a terminal.
    private static let logInterval: Duration = .seconds(10)

    private let isQuiet: Bool
    private let state: Mutex<(read: Int, size: Int?, logged: ContinuousClock.Instant)> = Mutex((0, nil, .now))

    init(isQuiet: Bool) { self.isQuiet = isQuiet }

    func begin(at groups: [GroupProgress]) {
        let read: Int = groups.map { $0.members + $0.hidden }.reduce(0, +)
        state.withLock { $0 = (read, groups.map(\.group.size).sum, .now) }
    }

    func add(_ entries: Int) {
        let line: String = state.withLock { state in
            state.read += entries
            return "\(state.read)\(state.size.map { " of \($0)" } ?? "") members read"
        }
        show(line)
    }

    func show(_ line: String) {
        state.withLock { state in
            Terminal.progress(line)
            guard !Terminal.showsProgress, .now - state.logged > Self.logInterval else { return }
            state.logged = .now
            tell(line)
        }
    }

    func tell(_ line: String) {
        Terminal.endProgress()
        if !isQuiet { Terminal.printError(line) }
    }
}

/// Handles Ctrl-C. Every page is saved already, and ``StopSignals`` cannot be used here: a process can have it only once.
private func endAtOnce() {
    let message: StaticString = "\ndmcheck: interrupted; the same command goes on where it stopped\n"
    _ = write(STDERR_FILENO, message.utf8Start, message.utf8CodeUnitCount)
    _exit(1)
}
