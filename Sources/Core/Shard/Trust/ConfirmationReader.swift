import ShardMessages
import TrustRules
import Values

/// Counts the results that wait for a confirmation, so that the operator can be told what ends their wait.
struct ConfirmationReader: UsesTrust {
    let stores: Stores

    private var held: HeldUsers { HeldUsers(stores: stores) }

    /// Adds the results that no vouched client is about to confirm.
    func addLeftWaiting(to statistics: inout ShardStatistics) {
        var figures = ConfirmationFigures()
        figures.nodes = trust.statuses.nodeVolunteers
        figures.attended = context.sampledServices.filter { trust.statuses.nodes(in: [$0]) > 0 }
        for service in context.sampledServices {
            let crew: Crew = trust.statuses.crew(of: service)
            let due: Timestamp = context.now.adding(seconds: crew.hasRoot ? -Limits.confirmationSeconds : 1)
            let entries: [ReadyBuckets.Entry] = entries(of: service).filter { $0.epoch <= due.milliseconds }
            if !entries.isEmpty { figures.stalled.append(service) }

            for entry in entries {
                guard let voters = trust.confirmations.voters[entry.first] else { continue }
                let shares: [UnconfirmedShare] = voters.all.filter { !crew.quarantined.contains($0.client) }.map {
                    UnconfirmedShare(client: $0.client, service: service, users: entry.waiting)
                }
                if voters.isDisputed {
                    figures.disputed += shares
                } else {
                    statistics.unconfirmed += shares.filter { !crew.vouched.contains($0.client) }
                }
            }
        }
        statistics.unconfirmed = statistics.unconfirmed.summed
        figures.disputed = figures.disputed.summed
        // A node of the previous release cannot read them.
        if context.version.includes(.endingWaits) { statistics.confirmations = figures }
    }

    func count(into totals: inout ServiceTrust) {
        for entry in entries(of: totals.service) {
            if trust.confirmations.voters[entry.first]?.isDisputed == true {
                totals.awaitingThird += entry.waiting
            } else {
                totals.awaitingSecond += entry.waiting
            }
        }
    }

    private func entries(of service: ServiceName) -> [ReadyBuckets.Entry] {
        Lane.allCases.flatMap { held.entries(of: service, lane: $0) }
    }
}
