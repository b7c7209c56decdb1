import enum Values.CommonLimits
import struct Values.PlatformTerms

/// How a volunteer reads lists from a platform.
///
/// The first run for a user looks the account up, and each further run reads one page. Between runs the user is
/// waiting again, and its ``ListProgress`` is saved. So a list survives rate limits, failures and restarts.
extension Volunteer {
    /// - Parameter name: `nil` for the run's only user.
    mutating func take(_ step: ListStep, of name: String?, in run: String) {
        if case .page(_, let read, _, _) = step, configuration.isPaying, let charge = runs.settlePage(of: run) {
            spending.refund(charge - read)
        }
        guard let folded = (name ?? runs[run]?.users.first?.user.screenName)?.lowercased() else { return }
        let id = runs.takeLease(of: folded, from: run)
        guard let user = leases[id]?.beingChecked[folded] else { return }

        runs.noteSuccess(of: run, now: agenda.now)
        switch step {
        case .account(let account, let size, let name, let profile):
            let position = ListProgress.Position(
                accountID: account, size: max(0, size ?? 0), name: name, lacksSize: size == nil ? true : nil,
                profile: leases[id]?.wanted(profile, of: folded))
            beginList(of: user, at: position, in: id)
        case .page(let users, let read, let next, let hidden):
            addPage(users, read: read, next: next, hidden: hidden, of: user, in: id)
        }
        leases.change(id) { $0.retry($0.takeBack([folded]), first: true) }
    }

    mutating func giveUpList(of name: String, in lease: String, because reason: String) {
        leases.change(lease) { $0.giveUp(on: name) }
        agenda.say(.listGivenBack(screenName: name, reason))
    }

    /// Decides from the account's look-up whether to read the pages of its list.
    private mutating func beginList(of user: UserReference, at position: ListProgress.Position, in id: String) {
        if let known = user.accountID, known != position.accountID {
            // The cluster rejects this row, and flags the user as possibly renamed.
            take(position.row(for: user, .unknown), for: id)
        } else if position.size > leases[id]?.listService?.maxConnections ?? 0 {
            take(position.row(for: user, .skipped).sized(position.size), for: id)
        } else if !spending.admitList(of: position.size, beside: leases.all, now: agenda.now) {
            let reason = "its \(position.size) users would exceed your limit; a higher limit is needed to read it"
            giveUpList(of: user.screenName, in: id, because: reason)
        } else {
            var list = leases[id]?.lists[user.screenName] ?? ListProgress()
            list.position = position
            leases.change(id) { $0.setProgress(list, of: user.screenName) }
            counters.outlook.lists += 1
            counters.outlook.pages += position.size / (configuration.platform?.usersPerPage ?? 1) + 1
        }
    }

    private mutating func addPage(
        _ users: [UserReference], read: Int, next: String?, hidden: [String], of user: UserReference, in id: String
    ) {
        guard var list = leases[id]?.lists[user.screenName], var position = list.position else { return }
        position.emptyPages = users.isEmpty ? position.emptyPages + 1 : 0
        let advances = next != position.cursor && position.emptyPages < Limits.emptyPages
        guard next == nil || advances else {
            let reason = "the platform keeps sending pages, and the list never ends"
            return giveUpList(of: user.screenName, in: id, because: reason)
        }

        var reading = position.reading ?? ListProgress.Reading(entries: list.count)
        let isNew = reading.add(users, entries: read)
        if isNew, !hidden.isEmpty {
            position.hidden = position.hidden ?? ListProgress.HiddenEntries()
            position.hidden?.add(hidden)
        }
        position.cursor = next
        position.reading = reading
        list.position = position
        leases.change(id) { $0.setProgress(list, of: user.screenName) }

        let isLast = next == nil || !isNew
        let isShort = isLast && ListLength.isCutShort(shown: reading.entries, counted: position.size)
        let isAffordable = !configuration.isPaying || position.size <= spending.available(now: agenda.now)
        let readsAgain = isShort && !reading.isRepeated && isAffordable
        let part = ListPart(isNew ? users : [], isLast: isLast && !readsAgain)
        let row = position.row(for: user, .listed, part).counted(at: position)
        take(isShort && !readsAgain ? row.flagged(["listShort"]) : row, for: id)
        if readsAgain { readAgain(user, after: position, in: id) }
    }

    /// The second reading adds to the first: the cluster ignores repeated names.
    private mutating func readAgain(_ user: UserReference, after end: ListProgress.Position, in id: String) {
        guard let first = leases[id]?.lists[user.screenName] else { return }
        var second = ListProgress(nextPart: first.nextPart)
        second.position = ListProgress.Position(
            accountID: end.accountID, size: end.size, name: end.name, reading: ListProgress.Reading(isRepeated: true),
            hidden: end.hidden, profile: end.profile)
        second.position?.hidden?.beginSecondReading()
        if let platform = configuration.platform, platform.cacheSeconds > 0 {
            second.position?.notBefore = agenda.now + platform.secondsBeforeSecondReading
        }
        leases.beginSecondReading(second, of: user.screenName, in: id)
    }
}

extension PlatformTerms {
    var secondsBeforeSecondReading: Double { Double(cacheSeconds + 1) }
}

extension ListProgress.Position {
    fileprivate func row(for user: UserReference, _ outcome: Verdict, _ list: ListPart = ListPart()) -> CheckResult {
        let id = accountID.utf8.count <= CommonLimits.accountIDBytes ? accountID : nil
        return CheckResult(screenName: user.screenName, accountID: id, outcome: outcome, list: list).named(name)
            .described(by: profile)
    }
}
