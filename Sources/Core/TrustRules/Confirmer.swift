import Coding
import Values

/// The clients that a shard relies on in one service, at one time.
package struct Crew: Sendable {
    /// Whether a vouched client is at work. Then no verdict is made without a trusted client.
    package let hasRoot: Bool
    package let vouched: Set<ClientID>
    /// With the vouched ones. While one is at work, only trust that was earned against the roots counts.
    package let trusted: Set<ClientID>
    package let quarantined: Set<ClientID>
    /// The vouched clients that are volunteers of nodes, and do not work for this service now.
    package let away: Set<ClientID>

    package init(
        hasRoot: Bool, vouched: Set<ClientID>, trusted: Set<ClientID>, quarantined: Set<ClientID>,
        away: Set<ClientID> = []
    ) {
        (self.hasRoot, self.vouched, self.trusted, self.quarantined) = (hasRoot, vouched, trusted, quarantined)
        self.away = away
    }
}

/// The clients that have reported on some users which wait for a confirmation.
package struct Voters: Hashable, Sendable, PackedRecord {
    package struct Voter: Hashable, Sendable, PackedRecord {
        package var client: ClientID
        /// Where it asked from; `nil` if that is unknown, or if its result needs no confirmation.
        package var network: Source?

        package init(client: ClientID, network: Source? = nil) { (self.client, self.network) = (client, network) }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(client: coder.next(\.client), network: coder.next(\.network))
        }
    }

    package var all: [Voter]
    /// Whether they disagree, or several of their results are conditional.
    package var isDisputed: Bool
    /// Whether the results wait although one of them is trusted. For lists, that needs a vouched client at work.
    package var isSpotCheck: Bool
    /// Whether another client has taken a sample of this newcomer's results, and has not reported yet.
    package var hasOpenSample: Bool = false

    package init(all: [Voter], isDisputed: Bool, isSpotCheck: Bool = false) {
        (self.all, self.isDisputed, self.isSpotCheck) = (all, isDisputed, isSpotCheck)
    }

    package func includeAny(of clients: Set<ClientID>) -> Bool { all.contains { clients.contains($0.client) } }

    /// Whether one client has reported, which may yet earn trust with these results.
    package func areOneNewcomer(in crew: Crew) -> Bool {
        all.count == 1 && all[0].network != nil && !includeAny(of: crew.trusted) && !includeAny(of: crew.quarantined)
    }

    func include(_ client: ClientID) -> Bool { all.contains { $0.client == client } }

    /// Whether it tells about a client that others rely on. Once a voter is quarantined, there is nothing more to learn.
    func areForRoot(in crew: Crew) -> Bool { (isDisputed || isSpotCheck) && !includeAny(of: crew.quarantined) }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var voters = try Self(
            all: coder.next(\.all), isDisputed: coder.next(\.isDisputed),
            isSpotCheck: coder.trailing { $0.isSpotCheck || $0.hasOpenSample ? $0.isSpotCheck : nil } ?? false)
        voters.hasOpenSample = try coder.trailing { $0.hasOpenSample ? true : nil } ?? false
        return voters
    }
}

/// A client that asks for work and is not vouched for, and the rules for which results it may confirm.
package struct Confirmer {
    private let client: ClientID
    private let network: Source?
    private let crew: Crew
    private let settings: ServiceSettings
    /// Whether a crowd is at work, and no camps. A trusted client is then likely to turn up.
    private let isInCalmCrowd: Bool
    /// Whether any trusted client may take a spot check at once. That suits lists: one vouched client could not read those
    /// of a crew in time, and each goes out on its own, so a liar cannot hope that its allies get them all.
    private let sharesSpotChecks: Bool
    /// Whether it may confirm a vouched client in its own network, which is no ally of anybody. Not in old logs.
    package var confirmsVouchedNeighbours: Bool = true

    package init(
        _ client: ClientID, network: Source?, crew: Crew, settings: ServiceSettings, isInCalmCrowd: Bool,
        sharesSpotChecks: Bool
    ) {
        (self.client, self.network, self.crew) = (client, network, crew)
        (self.settings, self.isInCalmCrowd, self.sharesSpotChecks) = (settings, isInCalmCrowd, sharesSpotChecks)
    }

    /// - Parameter seconds: how long the results have waited.
    package func mayConfirm(_ voters: Voters, after seconds: Int, root: RootProspect = .expected) -> Bool {
        // After sampling was turned off, one client may finish what it began.
        guard settings.trust == .sampled else { return !voters.include(client) || settings.redundancy == 1 }
        guard isIndependent(of: voters) else { return false }
        // Results are kept for better clients for one lease duration. Then they go out, so that no user starves.
        let mayBeKept: Bool = seconds < min(settings.leaseSeconds, settings.maxWaitSeconds / 2)
        guard crew.hasRoot else { return !(mayBeKept && isKeptForTrusted(voters)) }
        switch root {
        case .expected: return mayConfirmBesideRoot(voters, mayBeKept: mayBeKept)
        // A newcomer's second result counts once the root is given up. A third one could not decide before that.
        case .uncertain: return voters.all.count == 1 || mayConfirmBesideRoot(voters, mayBeKept: false)
        case .none: return true
        }
    }

    /// Nobody confirms itself, nor with `distinctNetworks` a neighbour whose result counts.
    private func isIndependent(of voters: Voters) -> Bool {
        let isNeighbour: Bool = voters.all.contains {
            $0.network == network && !crew.quarantined.contains($0.client)
                && !(confirmsVouchedNeighbours && crew.vouched.contains($0.client))
        }
        return !voters.include(client) && !(isNeighbour && settings.distinctNetworks)
    }

    /// While a vouched client is at work, only trusted ones confirm. Disputes and spot checks are kept for the vouched.
    private func mayConfirmBesideRoot(_ voters: Voters, mayBeKept: Bool) -> Bool {
        let needsConfirmation: Bool = voters.all.contains { $0.network != nil && !crew.quarantined.contains($0.client) }
        let isKept: Bool = mayBeKept && voters.areForRoot(in: crew) && (voters.isDisputed || !sharesSpotChecks)
        return !needsConfirmation || crew.trusted.contains(client) && !isKept
    }

    /// A dispute is kept from newcomers, if a trusted client could settle it.
    private func isKeptForTrusted(_ voters: Voters) -> Bool {
        guard voters.isDisputed, !voters.includeAny(of: crew.quarantined), !crew.trusted.contains(client) else {
            return false
        }
        return isInCalmCrowd
            || crew.trusted.subtracting(crew.away).count > voters.all.count { crew.trusted.contains($0.client) }
    }
}

/// What a vouched client's look-ups would tell about waiting results. They are scarce, so it gets what tells most.
package enum VouchedPriority: Hashable, Sendable {
    /// A dispute or a spot check. A sample of its users is enough.
    case sample
    /// The results of newcomers, who earn their trust with them.
    case newcomer
    /// These go out only if nothing else waits.
    case rest

    /// `nil` for the client's own results.
    package init?(of voters: Voters, for client: ClientID, in crew: Crew) {
        guard !voters.include(client) else { return nil }
        if voters.areForRoot(in: crew) {
            self = .sample
        } else {
            self = voters.includeAny(of: crew.trusted) || voters.includeAny(of: crew.quarantined) ? .rest : .newcomer
        }
    }
}
