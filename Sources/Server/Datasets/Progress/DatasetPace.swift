import API
import Coordinator
import ShardMessages
import Values

/// The progress of one dataset over time, and the reasons why its remaining accounts wait.
package struct DatasetPace {
    /// The curve of a large dataset is estimated from this many evenly spaced ranges of rows.
    private static let (stretches, rowsPerStretch): (Int, Int) = (32, 256)
    private static let steps: Int64 = 60
    /// A volunteer holds no lease for a moment between two leases. So it still counts as present for this long after a
    /// result.
    private static let presenceSeconds: Int = 15
    /// A dataset is reported as waiting behind other work if that work is this many times larger than its own.
    private static let crowding: Int = 2

    package let record: DatasetRecord
    package let progress: DatasetProgress
    package let access: DatasetAccess

    package init(record: DatasetRecord, progress: DatasetProgress, access: DatasetAccess) {
        self.record = record
        self.progress = progress
        self.access = access
    }

    // MARK: The curve

    package func curve() async throws -> DatasetCurve {
        let asked: Timestamp = record.questions.compactMap { record.terms?.asked($0) }.min() ?? record.createdAt
        let start: Timestamp = max(asked, record.lastRecheck(try await access.figures(of: record)) ?? asked)
        let isSample: Bool = progress.rows > Self.stretches * Self.rowsPerStretch
        let accounts: [[UserAddress]] = try await accounts(sampling: isSample)
        let checks: [UserAddress: [PastCheck]] = try await AccountFinder(access: access).checks(
            of: accounts.flatMap(\.self), since: start)
        let times: [Timestamp] = accounts.flatMap { users in
            let own: [PastCheck] = users.flatMap { checks[$0] ?? [] }.filter { $0.at >= start }
            return record.questions.compactMap { question in own.filter { $0.question == question }.map(\.at).min() }
        }
        guard let last = times.max() else { return DatasetCurve() }
        let end: Timestamp = progress.accounts(where: \.isWaiting) > 0 ? max(last, access.environment.now()) : last
        let scale: Double = isSample ? Double(progress.accounts()) / Double(accounts.count) : 1
        // The curve has no dates from before the clocks were set back.
        let first: Timestamp = ([start] + times).filter { $0.era == end.era }.min() ?? end
        let points: [DatasetCurve.Point] = (0...Self.steps).map { step in
            let at = Timestamp(
                milliseconds: first.milliseconds + (end.milliseconds - first.milliseconds) * step / Self.steps)
            return .with { ($0.at, $0.results) = (at.date, Int(Double(times.count { $0 <= at }) * scale)) }
        }
        return .with { ($0.points, $0.isEstimate) = (points, isSample) }
    }

    /// Returns the users of each distinct account.
    private func accounts(sampling: Bool) async throws -> [[UserAddress]] {
        var found: Set<[UserAddress]> = []
        for stretch in 0..<(sampling ? Self.stretches : 1) {
            var rows = DatasetRows(
                of: record, from: progress.rows * stretch / Self.stretches, contacts: .omitted, with: access)
            while let page = try await rows.next() {
                found.formUnion(page.map { $0.row.users.sorted() }.filter { !$0.isEmpty })
                if sampling { break }
            }
        }
        return Array(found)
    }

    // MARK: Waiting

    package func waits() async throws -> DatasetWaits {
        var answer = DatasetWaits()
        for platform in Platform.allCases {
            let count: Int = progress.accounts { $0.platform == platform }
            if count > 0 { answer.byPlatform[platform.rawValue] = count }
        }
        answer.waits = try await access.privateProgress(of: [record])[0]?.waits(progress, of: record.name) ?? []
        guard progress.accounts(where: \.waitsForQuestion) > 0 else { return answer }
        let reasons = try await WaitingReasons(
            registry: access.run(RegistryReadCall()), totals: access.run(QueryCall.statistics()).totals,
            asking: access)
        answer.waits += Platform.allCases.flatMap { waits(on: $0, reasons) }
        return answer
    }

    private func waits(on platform: Platform, _ reasons: WaitingReasons) -> [DatasetWaits.Wait] {
        var waits: [DatasetWaits.Wait] = []
        func note(
            _ reason: DatasetWaits.Reason, in service: ServiceName? = nil, under restriction: Restriction? = nil,
            where matches: (Standing) -> Bool
        ) {
            var wait = DatasetWaits.Wait()
            wait.reason = reason.rawValue
            wait.platform = platform.rawValue
            wait.service = service?.text
            wait.client = restriction.map { "\($0.client)" }
            wait.text = reason == .network ? reasons.networkLimit : restriction.flatMap(reasons.revertNotice)
            wait.until = restriction?.until.date
            wait.accounts = progress.accounts { $0.platform == platform && matches($0) }
            if wait.accounts > 0 { waits.append(wait) }
        }
        var open: [Question] = []
        for question in record.questions {
            let name: ServiceName = question.service(on: platform)
            switch reasons.registry.service(name).flatMap({ question.isAnswered(by: $0) ? $0.state : nil }) {
            case .active: open.append(question)
            case .paused: note(.paused, in: name) { $0.waits(for: question) }
            case .revoked, nil: note(.noService, in: name) { $0.waits(for: question) }
            }
        }
        func isOpen(_ standing: Standing) -> Bool {
            !standing.needsSecondClient && open.contains(where: standing.waits)
        }
        let counts: [ShardCounts] = open.map { reasons.counts(of: $0.service(on: platform)) }
        // The history of results is not split by platform. Assume that recent results are from the free platform.
        let isPresent: Bool =
            platform.definition.terms.centsPerUser == 0
            && reasons.totals.history.resultsPerSecond(window: Self.presenceSeconds, now: access.environment.now()) > 0
        let own: Int = open.reduce(0) { sum, question in
            sum + progress.accounts { $0.platform == platform && $0.waits(for: question) }
        }
        let isIdle: Bool = counts.allSatisfy { $0.leased == 0 }
        let services: [ServiceName] = open.map { $0.service(on: platform) }
        for restriction in reasons.totals.restrictions(on: services) where isIdle {
            note(restriction.service == nil ? .throttled : .coolDown, under: restriction, where: isOpen)
        }
        if isIdle, reasons.networkLimit != nil { note(.network, where: isOpen) }
        if !isPresent, isIdle {
            let isStarting: Bool = platform == .bluesky && access.environment.ownVolunteer(for: record) == .starting
            if !isStarting { note(.noVolunteer, where: isOpen) }
        } else if counts.reduce(-own, { $0 + $1.pending + $1.bucketed }) > Self.crowding * own {
            note(.behind, where: isOpen)
        }

        let confirmed: [Values.Service] = services.compactMap(reasons.registry.service)
        let steps: [ConfirmationStep] = services.map { ConfirmationStep(for: $0, by: reasons.totals) }
        let obstacle: String? = confirmed.lazy.compactMap(reasons.obstacleOfNodes).first
        for (reason, isDisputed) in [(DatasetWaits.Reason.disputed, true), (.unconfirmed, false)] {
            let before: Int = waits.count
            note(reason) { $0.needsSecondClient && $0.isDisputed == isDisputed }
            guard waits.count > before else { continue }
            waits[before].text = obstacle
            if steps.contains(where: { $0 != .wait }) { waits[before].needsOperator = true }
            for case .vouch(let share) in steps.reversed() where !isDisputed {
                waits[before].client = "\(share.client)"
            }
        }
        if let notice = reasons.quarantineNotice,
            waits.contains(where: { $0.reason != DatasetWaits.Reason.behind.rawValue })
        {
            note(.quarantined, where: \.waitsForQuestion)
            waits[waits.count - 1].text = notice
        }
        return waits
    }
}
