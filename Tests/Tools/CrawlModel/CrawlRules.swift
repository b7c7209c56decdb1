/// Compares what the cluster shows with the ledger.
package struct CrawlRules {
    private let ledger: Ledger

    package init(_ ledger: Ledger) { self.ledger = ledger }

    /// Checks all accounts of a cluster that has no work left.
    package func check(atRest accounts: [String: Account]) -> [CrawlViolation] {
        let sorted = accounts.sorted { $0.key < $1.key }
        var found = sorted.flatMap { checkDeletions($0.key, $0.value) }
        for (name, account) in sorted where !ledger.possiblyDeleted.contains(name) {
            found += checkVerdicts(name, account, known: ledger.reports[name] ?? [])
            found += checkRequeued(name, account)
            found += checkRelations(name, account)
            found += checkDirections(name, account, accounts)
            found += checkDiscovery(name, account, accounts)
        }
        return found
    }

    // MARK: Answers during the run

    /// Every row is accepted, replayed or discarded, and none is accepted twice.
    ///
    /// - Parameter repeated: How many of the rows were acknowledged before.
    package func checkReceipt(
        _ user: String, rows: Int, repeated: Int, accepted: Int, replayed: Int, discarded: Int
    ) -> [CrawlViolation] {
        let taken = accepted + replayed + (ledger.possiblyDeleted.contains(user) ? discarded : 0)
        return expect(
            taken == rows && accepted <= rows - repeated, .exactlyOnce,
            "of \(rows) rows about \(user), \(repeated) of them repeated, \(accepted) were accepted, "
                + "\(replayed) replayed and \(discarded) discarded")
    }

    /// At any moment, a user's open relations are one whole list, without the names that were deleted.
    package func checkOpenRelations(_ user: String, _ outgoing: [Account.Relation]) -> [CrawlViolation] {
        let open = certain(outgoing.filter { $0.validTo == nil }.map(\.other))
        let isWhole = open.isEmpty || ledger.reports(about: user, .lists).contains { certain($0.related) == open }
        return expect(
            isWhole || ledger.possiblyDeleted.contains(user), .wholeLists,
            "\(user) is related to \(open), but no client sent that list")
            + expect(
                ledger.deleted.isDisjoint(with: outgoing.map(\.other)), .deletion,
                "\(user) is related to a name whose deletion was acknowledged: \(outgoing.map(\.other))")
    }

    // MARK: Verdicts and reverts

    /// Checks a user's verdicts while no revert or undo is running.
    ///
    /// - Parameter known: The ledger's reports about the user when the read began.
    package func checkVerdicts(_ name: String, _ account: Account, known: [Ledger.Report]) -> [CrawlViolation] {
        guard !ledger.possiblyDeleted.contains(name) else { return [] }
        return CrawlService.allCases.flatMap { service in
            let history = account.history(service)
            let acknowledged = known.filter { $0.service == service && $0.isAcknowledged }
            return history.flatMap { checkOrigin(name, $0, service) } + checkSuccession(name, history)
                + (service.redundancy == 1 ? checkNewest(name, history, service, acknowledged) : [])
        }
    }

    /// A verdict rests on enough complete reports that say so. A current one rests on no reverted client.
    private func checkOrigin(_ name: String, _ verdict: Account.Verdict, _ service: CrawlService) -> [CrawlViolation] {
        let reports = verdict.leases.compactMap { ledger.report(about: name, under: $0) }
        let clients = Set(reports.filter { $0.verdict == verdict.verdict }.map(\.client))
        return expect(
            clients.count >= service.redundancy, service == .lists ? .wholeLists : .exactlyOnce,
            "\(name) has a verdict without complete reports: \(verdict)")
            + expect(
                verdict.validTo != nil || clients.isDisjoint(with: ledger.reverted), .revert,
                "the current verdict of \(name) rests on a reverted client: \(verdict)")
    }

    /// Verdicts never overlap. After an honest one there is no gap, because a revert brings it back.
    private func checkSuccession(_ name: String, _ history: [Account.Verdict]) -> [CrawlViolation] {
        var found: [CrawlViolation] = []
        var hasHonestVerdict = false
        for (position, verdict) in history.enumerated() {
            if isHonest(name, verdict) { hasHonestVerdict = true }
            let (end, next) = (verdict.validTo ?? .max, history.dropFirst(position + 1).first?.validFrom ?? .max)
            let hasSuccessor: Bool = end != .max && next != .max
            if hasSuccessor, ledger.isWrong(end) || ledger.isWrong(next) { continue }
            found += expect(end <= next, .exactlyOnce, "\(name) has two verdicts of \(verdict.service) at \(next)")
            found += expect(
                end >= next || !hasHonestVerdict, .revert,
                "no earlier verdict of \(name) came back after \(verdict)")
        }
        return found
    }

    /// Every acknowledged report is in the history. The current verdict is the newest one that was not reverted.
    private func checkNewest(
        _ name: String, _ history: [Account.Verdict], _ service: CrawlService, _ acknowledged: [Ledger.Report]
    ) -> [CrawlViolation] {
        let stored = Set(history.flatMap(\.leases))
        let lost = acknowledged.map(\.lease).filter { !stored.contains($0) }
        let candidates = ledger.reports(about: name, service).filter {
            stored.contains($0.lease) && !ledger.reverted.contains($0.client)
        }
        let newest = candidates.lastIndex { !ledger.possiblyReverted.contains($0.client) }
        let allowed = newest.map { candidates[$0...].map(\.lease) } ?? []
        let current = history.last { $0.validTo == nil }?.leases.last ?? "no lease"
        return expect(lost.isEmpty, .exactlyOnce, "acknowledged reports about \(name) are not there: \(lost)")
            + expect(
                allowed.isEmpty || allowed.contains(current), .revert,
                "\(name) has the verdict of \(current) instead of \(allowed.joined(separator: " or "))")
    }

    /// A user that lost its verdict to a revert was checked again, unless a revert has withdrawn its task.
    private func checkRequeued(_ name: String, _ account: Account) -> [CrawlViolation] {
        CrawlService.allCases.flatMap { service -> [CrawlViolation] in
            if account.tasks?[service.rawValue] == "unmarked", mayBeWithdrawn(name) { return [] }
            let history = account.history(service)
            let stored = Set(history.flatMap(\.leases))
            guard let last = ledger.reports(about: name, service).last(where: { stored.contains($0.lease) }) else {
                return []
            }
            let current = history.last { $0.validTo == nil }
            // A report whose revert was undone may belong to the same task, which is then still decided.
            let isOutdated = ledger.reverted.contains(last.client) && current.map { isHonest(name, $0) } == true
            return expect(
                current != nil && !isOutdated, .revert,
                "\(name) was not checked again for \(service.rawValue) after \(last.lease)")
        }
    }

    /// Whether a reverted list may have brought the user. If a current list names it too, `checkDiscovery` wants it checked.
    private func mayBeWithdrawn(_ name: String) -> Bool {
        let reverted: Set<Int> = ledger.reverted.union(ledger.possiblyReverted)
        return Island.depth(of: name) > 0
            && ledger.reports.values.joined().contains { reverted.contains($0.client) && $0.related.contains(name) }
    }

    private func isHonest(_ name: String, _ verdict: Account.Verdict) -> Bool {
        ledger.liars.isDisjoint(with: verdict.leases.compactMap { ledger.report(about: name, under: $0)?.client })
    }

    // MARK: Relations

    /// At every moment, the relations are exactly the list of the verdict that was valid then. If one of the user's
    /// times is wrong, its periods may overlap, and only the present is compared.
    private func checkRelations(_ name: String, _ account: Account) -> [CrawlViolation] {
        let history = account.history(.lists)
        let relations = account.outgoing.filter { !ledger.possiblyDeleted.contains($0.other) }
        let starts: [Int64] = history.map(\.validFrom) + relations.map(\.validFrom)
        let ends: [Int64] = history.compactMap(\.validTo) + relations.compactMap(\.validTo)
        var found: [CrawlViolation] = []
        let moments: [Int64] = Set(starts + ends).sorted()
        for time in moments.suffix(moments.contains(where: ledger.isWrong) ? 1 : moments.count) {
            let verdict = history.last { $0.validFrom <= time && time < $0.validTo ?? .max }
            let list = certain(ledger.report(about: name, under: verdict?.leases.last)?.related ?? [])
            let shown = relations.filter { $0.validFrom <= time && time < $0.validTo ?? .max }.map(\.other).sorted()
            found += expect(
                shown == list, Set(shown) == Set(list) ? .exactlyOnce : .wholeLists,
                "\(name) is related to \(shown) at \(time), but its list is \(list)")
        }
        for relation in relations {
            found += expect(
                ledger.report(about: name, under: relation.lease)?.related.contains(relation.other) == true,
                .exactlyOnce, "\(name) has a relation that its lease did not report: \(relation)")
        }
        return found
    }

    /// Each relation is shown equally often from both ends, with the same times and lease.
    private func checkDirections(_ name: String, _ account: Account, _ all: [String: Account]) -> [CrawlViolation] {
        func compare(_ own: [Account.Relation], with side: (Account) -> [Account.Relation]) -> [CrawlViolation] {
            own.filter { !ledger.possiblyDeleted.contains($0.other) }.flatMap { relation in
                var mirrored = relation
                mirrored.other = name
                let there = all[relation.other].map(side)?.count { $0 == mirrored } ?? 0
                return expect(
                    there == own.count { $0 == relation }, .bothDirections,
                    "the other end shows a relation of \(name) \(there) times: \(relation)")
            }
        }
        return compare(account.outgoing, with: \.incoming) + compare(account.incoming, with: \.outgoing)
    }

    /// Nothing is left of a deleted name, although lists keep naming it.
    private func checkDeletions(_ name: String, _ account: Account) -> [CrawlViolation] {
        let others = (account.outgoing + account.incoming).map(\.other)
        let gone = ledger.deleted.intersection(others).sorted()
        return expect(gone.isEmpty, .deletion, "\(name) has relations with the deleted \(gone)")
            + expect(
                !ledger.deleted.contains(name) || account.tasks == nil && others.isEmpty, .deletion,
                "\(name) was deleted and is there")
    }

    /// Everyone in a current list was checked for every service, and nobody beyond the greatest depth was marked. The list of
    /// a user that a revert has withdrawn leads nowhere, until another list names that user.
    private func checkDiscovery(_ name: String, _ account: Account, _ all: [String: Account]) -> [CrawlViolation] {
        let leadsOn = account.incoming.contains { $0.validTo == nil } || !mayBeWithdrawn(name)
        let listed = leadsOn ? certain(account.outgoing.filter { $0.validTo == nil }.map(\.other)) : []
        let missed = listed.filter { other in
            (1...Island.maxDepth).contains(Island.depth(of: other))
                && !CrawlService.allCases.allSatisfy { isChecked(other, all[other] ?? Account(), for: $0) }
        }
        let isMarked = account.tasks?.values.contains { $0 != "unmarked" } ?? false
        return expect(missed.isEmpty, .discovery, "\(name) lists \(missed), who were not checked")
            + expect(
                !isMarked || Island.depth(of: name) <= Island.maxDepth, .discovery,
                "\(name) was marked beyond maxDepth")
    }

    /// A user that a revert has withdrawn gets a new task when a list names it again. That task is withdrawn too if an
    /// undo brings the user's verdict back first.
    private func isChecked(_ name: String, _ account: Account, for service: CrawlService) -> Bool {
        let state: String? = account.tasks?[service.rawValue]
        guard state == "unmarked", mayBeWithdrawn(name) else { return state == "done" }
        let leases: [String] = account.history(service).last { $0.validTo == nil }?.leases ?? []
        return !ledger.possiblyReverted.isDisjoint(
            with: leases.compactMap { ledger.report(about: name, under: $0)?.client })
    }

    /// The names that nobody tried to delete, sorted.
    private func certain(_ names: some Sequence<String>) -> [String] {
        names.filter { !ledger.possiblyDeleted.contains($0) }.sorted()
    }

    private func expect(
        _ holds: Bool, _ rule: CrawlViolation.Rule, _ text: @autoclosure () -> String
    ) -> [CrawlViolation] {
        holds ? [] : [CrawlViolation(rule, text())]
    }
}
