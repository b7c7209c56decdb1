/// How far a client can be believed, with the evidence. Only operators see it.
package struct Reliability: Hashable, Sendable {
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
}

/// Names an invite without revealing it: the first four bytes of its digest.
package struct InviteID: Hashable, Sendable, CustomStringConvertible {
    let rawValue: UInt32

    init(rawValue: UInt32) { self.rawValue = rawValue }

    package init(digest: [UInt8]) { rawValue = digest.prefix(4).reduce(0) { $0 << 8 | UInt32($1) } }

    /// Eight hexadecimal digits.
    package var description: String { String(String(1 << 32 | UInt64(rawValue), radix: 16).dropFirst()) }
}

/// The totals of sampling and known answers, of one shard or of all.
package struct TrustTotals: Hashable, Sendable {
    package struct OfService: Hashable, Sendable {
        package var service: ServiceName
        package var trustedClients = 0
        package var knownUsers = 0
        /// Users that wait for a confirmation.
        package var awaitingSecond = 0
        /// Users on which clients disagree.
        package var awaitingThird = 0

        package init(service: ServiceName) { self.service = service }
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
}

extension Reliability: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        agreement.pack(into: &writer)
        known.pack(into: &writer)
        writer.count(disputes)
        trustedFor.pack(into: &writer)
        partners.pack(into: &writer)
        writer.flag(invite != nil)
        if let invite { writer.varint(UInt64(invite.rawValue)) }
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        agreement = try Agreement(from: &reader)
        known = try Agreement(from: &reader)
        disputes = try reader.tally()
        trustedFor = try [ServiceName](from: &reader)
        partners = try [ClientAgreement](from: &reader)
        invite = reader.flag() ? InviteID(rawValue: UInt32(clamping: reader.varint())) : nil
    }
}

extension TrustTotals: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        services.pack(into: &writer)
        agreement.pack(into: &writer)
        leastReliable.pack(into: &writer)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        services = try [OfService](from: &reader)
        agreement = try Agreement(from: &reader)
        leastReliable = try [ClientAgreement](from: &reader)
    }
}

extension TrustTotals.OfService: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        service.pack(into: &writer)
        for count in [trustedClients, knownUsers, awaitingSecond, awaitingThird] { writer.count(count) }
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        service = try reader.service()
        (trustedClients, knownUsers) = (try reader.tally(), try reader.tally())
        (awaitingSecond, awaitingThird) = (try reader.tally(), try reader.tally())
    }
}
