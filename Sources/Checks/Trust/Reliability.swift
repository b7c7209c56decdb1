import Coding

/// A client's reliability, with the evidence. Only operators see it.
package struct Reliability: Hashable, Sendable, PackedRecord {
    /// Results that were compared with a verdict of several clients or with a known answer.
    package var agreement = Agreement()
    /// Of these, the known answers.
    package var known = Agreement()
    /// Results that wait for a third client.
    package var disputes = 0
    package var trustedFor: [ServiceName] = []
    /// The clients that it was compared with most often.
    package var partners: [ClientAgreement] = []
    /// The invite that it first registered with.
    package var invite: InviteID?

    package init() {}

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var record = Self()
        record.agreement = try coder.next(\.agreement)
        record.known = try coder.next(\.known)
        record.disputes = try coder.next(\.disputes)
        record.trustedFor = try coder.next(\.trustedFor)
        record.partners = try coder.next(\.partners)
        record.invite = try coder.next(\.invite)
        return record
    }
}

/// Names an invite without revealing it: the first four bytes of its digest.
package struct InviteID: Hashable, Sendable, CustomStringConvertible, CodedByProxy {
    let rawValue: UInt32

    init(rawValue: UInt32) { self.rawValue = rawValue }

    package init(digest: [UInt8]) { rawValue = digest.prefix(4).reduce(0) { $0 << 8 | UInt32($1) } }

    /// Eight hexadecimal digits.
    package var description: String { String(String(1 << 32 | UInt64(rawValue), radix: 16).dropFirst()) }

    package var proxy: UInt32 { rawValue }
    package init?(proxy: UInt32) { self.init(rawValue: proxy) }
}

/// The totals of sampling and known answers, of one shard or of all.
package struct TrustTotals: Hashable, Sendable, PackedRecord {
    package struct OfService: Hashable, Sendable, PackedRecord {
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

    /// The services that use sampling or known answers, by name.
    package var services: [OfService] = []
    /// The sum over all clients.
    package var agreement = Agreement()
    /// The clients with the lowest agreement, lowest first.
    package var leastReliable: [ClientAgreement] = []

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
        leastReliable = Array(ranked.prefix(Limits.leastReliableClients))
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var totals = Self()
        totals.services = try coder.next(\.services)
        totals.agreement = try coder.next(\.agreement)
        totals.leastReliable = try coder.next(\.leastReliable)
        return totals
    }
}
