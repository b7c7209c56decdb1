import Coding

/// The totals of sampling and known answers, of one shard or of all.
package struct TrustTotals: Hashable, Sendable, Codable, PackedRecord {
    /// The sums over all clients.
    package var compared: Int = 0
    package var agreed: Int = 0
    /// The services that use sampling or known answers, by name.
    package var services: [ServiceTrust] = []
    /// The clients with the lowest agreement, lowest first.
    package var leastReliable: [ClientAgreement] = []

    /// Clients whose reliability is shown, also in the metrics.
    package static let leastReliableClients: Int = 20

    package var agreement: Agreement {
        get { Agreement(compared: compared, agreed: agreed) }
        set { (compared, agreed) = (newValue.compared, newValue.agreed) }
    }

    package init() {}

    /// Adds another shard's.
    package mutating func add(_ other: TrustTotals) {
        for part in other.services {
            guard let index = services.firstIndex(where: { $0.service == part.service }) else {
                services.append(part)
                continue
            }
            // Every shard knows all trusted clients.
            services[index].trustedClients = max(services[index].trustedClients, part.trustedClients)
            services[index].knownUsers += part.knownUsers
            services[index].awaitingSecond += part.awaitingSecond
            services[index].awaitingThird += part.awaitingThird
        }
        services.sort { $0.service < $1.service }
        agreement += other.agreement
        let ranked = (leastReliable + other.leastReliable).sorted {
            ($0.agreement.share, $0.client) < ($1.agreement.share, $1.client)
        }
        leastReliable = Array(ranked.prefix(Self.leastReliableClients))
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var totals = Self()
        totals.services = try coder.next(\.services)
        totals.agreement = try coder.next(\.agreement)
        totals.leastReliable = try coder.next(\.leastReliable)
        return totals
    }
}

/// The state of sampling in one service.
package struct ServiceTrust: Hashable, Sendable, Codable, PackedRecord {
    package var service: ServiceName
    package var trustedClients = 0
    package var knownUsers = 0
    /// Users that wait for a confirmation.
    package var awaitingSecond = 0
    /// Users on which clients disagree.
    package var awaitingThird = 0

    package init(service: ServiceName) { self.service = service }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var totals = try Self(service: coder.next(\.service))
        totals.trustedClients = try coder.next(\.trustedClients)
        totals.knownUsers = try coder.next(\.knownUsers)
        totals.awaitingSecond = try coder.next(\.awaitingSecond)
        totals.awaitingThird = try coder.next(\.awaitingThird)
        return totals
    }
}

/// How many results were compared, and how many of them agreed.
package struct Agreement: Hashable, Sendable, PackedRecord {
    package var compared: Int
    package var agreed: Int

    package init(compared: Int = 0, agreed: Int = 0) {
        self.compared = compared
        self.agreed = agreed
    }

    /// The share that agreed, for display; 1 until a result was compared.
    package var share: Double { compared == 0 ? 1 : Double(agreed) / Double(compared) }

    package var disagreed: Int { compared - agreed }

    package mutating func count(agrees: Bool) { self += Agreement(compared: 1, agreed: agrees ? 1 : 0) }

    package static func += (sum: inout Agreement, part: Agreement) {
        sum.compared += part.compared
        sum.agreed += part.agreed
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        let agreed = try coder.next(\.agreed)
        return try Self(compared: agreed + coder.next(\.disagreed), agreed: agreed)
    }
}

/// An agreement that belongs to one client.
package struct ClientAgreement: Hashable, Sendable, Codable, PackedRecord {
    package var client: ClientID
    package var compared: Int
    package var agreed: Int

    package var agreement: Agreement {
        get { Agreement(compared: compared, agreed: agreed) }
        set { (compared, agreed) = (newValue.compared, newValue.agreed) }
    }

    package init(client: ClientID, agreement: Agreement) {
        (self.client, compared, agreed) = (client, agreement.compared, agreement.agreed)
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(client: coder.next(\.client), agreement: coder.next(\.agreement))
    }
}
