import Coding
import Values

extension [ClientAgreement] {
    /// Adds comparisons with a partner. A full list drops the partner with the fewest comparisons.
    package mutating func add(_ agreement: Agreement, with partner: ClientID) {
        if let index = firstIndex(where: { $0.client == partner }) { return self[index].agreement += agreement }
        if count >= TrustLimits.partnersPerClient,
            let rarest = indices.min(by: { self[$0].agreement.compared < self[$1].agreement.compared })
        {
            remove(at: rarest)
        }
        append(ClientAgreement(client: partner, agreement: agreement))
    }
}

/// What one report showed about the results of one lease. It goes to the home shard of the lease's client.
package struct Evidence: Hashable, Sendable, PackedRecord {
    package let service: ServiceName
    /// When the lease was granted. Evidence arrives in any order, and this time sorts it.
    package var granted = Timestamp(milliseconds: 0)
    /// How many clients that may confirm each other work for the service, up to ``TrustLimits/countedCrew``.
    package var independentClients = 0
    /// Whether it only confirms a trusted client, so that its delivery can wait.
    package var isRoutine = false
    /// Results that were compared with a verdict of several clients.
    package var withVerdicts = Agreement()
    /// Results that were compared with known answers.
    package var withKnown = Agreement()
    /// The change in the number of results that wait for a third client.
    package var disputes = 0
    /// Comparisons with single clients, regardless of the verdict.
    package var partners: [ClientAgreement] = []
    /// The clients that outvoted it.
    package var accusers: [ClientID] = []

    package init(service: ServiceName) { self.service = service }

    package var total: Agreement {
        var total = withVerdicts
        total += withKnown
        return total
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var evidence = try Self(service: coder.next(\.service))
        evidence.granted = try coder.next(\.granted)
        evidence.independentClients = try coder.next(\.independentClients)
        evidence.isRoutine = try coder.next(\.isRoutine)
        evidence.withVerdicts = try coder.next(\.withVerdicts)
        evidence.withKnown = try coder.next(\.withKnown)
        evidence.disputes = try Int(Int32(clamping: coder.next { Int64($0.disputes) }))
        evidence.partners = try coder.next(\.partners)
        evidence.accusers = try coder.next(\.accusers)
        return evidence
    }
}

extension [ClientID] {
    /// Adds accusers, as long as more of them make a difference.
    package mutating func addAccusers(_ clients: some Sequence<ClientID>) {
        for client in clients where count < TrustLimits.accusers && !contains(client) { append(client) }
    }
}
