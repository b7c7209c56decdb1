import CheckClient
import CommandIO
import Dispatch
import Foundation
import Node
import Synchronization
import Values

/// Prints a volunteer's notices, one per line, and a progress line on a terminal.
final class WorkJournal: Sendable {
    private let json: Bool
    private let centsPerUser: Int
    private let latest = Mutex<VolunteerTotals?>(nil)
    /// Whether the volunteer waits for work. The time left is then not shown, because the estimate assumes
    /// that work goes on at the earlier pace.
    private let isIdle = Mutex(false)
    private let isAtLimit: Mutex<Bool> = Mutex(false)
    private let began: ContinuousClock.Instant = .now
    private let stop: @Sendable () -> Void
    /// The `errno` of a failed write to standard output.
    private let fault = Mutex<Int32?>(nil)

    private static let announcedLeases: Int = 10

    /// - Parameter stop: stops the volunteer. Called when standard output cannot be written.
    init(json: Bool, centsPerUser: Int, stop: @escaping @Sendable () -> Void) {
        self.json = json
        self.centsPerUser = centsPerUser
        self.stop = stop
    }

    /// The results that the cluster has accepted; `nil` while the volunteer works.
    var acceptedWhileIdle: Int? { isIdle.withLock { $0 } ? latest.withLock { $0?.accepted } : nil }

    var hasReachedLimit: Bool { isAtLimit.withLock { $0 } }

    /// For a notice that does not come from the volunteer.
    func note(_ notice: VolunteerNotice) { note(notice, latest.withLock { $0 } ?? VolunteerTotals()) }

    func note(_ notice: VolunteerNotice, _ totals: VolunteerTotals) {
        latest.withLock { $0 = totals }
        if case .limitReached = notice { isAtLimit.withLock { $0 = true } }
        if case .waiting(let wait, _) = notice, wait != .window, wait != .ownLimit { isIdle.withLock { $0 = true } }
        if case .reported = notice { isIdle.withLock { $0 = false } }
        if json {
            let line = JSONValue.object([
                "notice": .string("\(notice)"), "warning": .bool(notice.isWarning),
                "leases": .integer(Int64(totals.leases)), "checked": .integer(Int64(totals.checked)),
                "accepted": .integer(Int64(totals.accepted)), "refused": .integer(Int64(totals.refused)),
                "costUSD": .number(cost(of: totals)), "relations": .integer(Int64(totals.relations)),
            ])
            if let text = try? line.line { output(text) }
            return
        }
        // Stop announcing each lease after the first few, because leases of a few seconds would fill the screen.
        if case .granted = notice, totals.leases > Self.announcedLeases { return }
        if case .reported = notice { Terminal.progress(ownWork(totals)) } else { announce("\(notice)") }
    }

    // MARK: The whole job

    /// Prints a line for each percent of the job on a terminal, and for each tenth of it in a log.
    ///
    /// It is not part of the progress line, where it would grow old beside the volunteer's own counts.
    func watchJob(at client: ClusterClient) async {
        let (interval, percentPerLine): (Duration, Int) =
            Terminal.showsProgress ? (.seconds(10), 1) : (.seconds(30), 10)
        var pause: Duration = .seconds(2)
        var printedStep: Int?
        var printedAt = ContinuousClock.now
        while !json, (try? await Task.sleep(for: pause)) != nil {
            pause = interval
            guard latest.withLock({ $0?.leases ?? 0 }) > 0, let job = await Self.readJob(at: client),
                job.percent / percentPerLine != printedStep,
                let sentence = job.sentence(
                    withTimeLeft: !isIdle.withLock { $0 }, isOverdue: .now - printedAt > .seconds(120))
            else { continue }
            printedStep = job.percent / percentPerLine
            printedAt = .now
            announce(sentence)
        }
    }

    /// Gives up a second after it has asked.
    private static func readJob(at client: ClusterClient) async -> DatedProgress? {
        let turn = await client.turns.betweenPolls()
        defer { turn.finish() }
        return try? await withDeadline(seconds: 1) { try await client.datedProgress() }
    }

    // MARK: Lines

    /// Prints a line above the progress line.
    private func announce(_ text: String) {
        Terminal.endProgress()
        Terminal.printError("dmcheck: \(text)".shown())
        if let totals = latest.withLock({ $0 }), totals.checked > 0 { Terminal.progress(ownWork(totals)) }
    }

    /// In US dollars. An upper bound: missing accounts and lost answers count too.
    private func cost(of totals: VolunteerTotals) -> Double { Double(totals.checked * centsPerUser) / 100 }

    private func ownWork(_ totals: VolunteerTotals) -> String {
        var line = "\(totals.leases) leases, \(totals.checked) users checked, \(totals.accepted) reported"
        if totals.relations > 0 { line += ", \(totals.relations) relations" }
        return centsPerUser == 0 ? line : line + String(format: ", cost up to %.2f USD", cost(of: totals))
    }

    private func output(_ line: String) {
        let failed = fault.withLock { fault in
            guard fault == nil else { return false }
            fault = Terminal.writeAll(Array((line.shown() + "\n").utf8), to: 1)
            return fault != nil
        }
        if failed { stop() }
    }

    /// Prints the summary of the run. Exits if a write to standard output has failed.
    func end() {
        Terminal.endProgress()
        if !json, let totals = latest.withLock({ $0 }), totals.accepted + totals.relations > 0 {
            let time: String = Wording.duration(seconds: (ContinuousClock.now - began) / .seconds(1))
            // The job's progress is left out: nodes cache it, so it would lack the last reports.
            Terminal.printError("dmcheck: thank you for \(time) of work")
            Terminal.printError("dmcheck: \(ownWork(totals))")
        }
        if let fault = fault.withLock({ $0 }) { Terminal.leave(after: fault) }
    }
}
