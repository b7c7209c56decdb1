import Coding
import ShardMessages
import Values

extension Registry {
    /// A sign-in link that was opened, or a session that was ended. Those in force are stored nowhere.
    package struct SpentTicket: Hashable, Sendable, NumberedRecord {
        package let id: [UInt8]
        let expiresAt: Timestamp
        /// Random for each request, so that a repeated proposal is not taken for a second use.
        let attempt: UInt64

        package init(id: [UInt8], expiresAt: Timestamp, attempt: UInt64) {
            (self.id, self.expiresAt, self.attempt) = (id, expiresAt, attempt)
        }

        package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
            try Self(
                id: coder.field(1, \.id), expiresAt: coder.time(2, \.expiresAt), attempt: coder.field(3, \.attempt))
        }
    }

    mutating func spend(_ ticket: SpentTicket) -> RegistryOutcome {
        if let known = spentTickets.first(where: { $0.id == ticket.id }) {
            return known == ticket ? .done : .refused(.spentTicket)
        }
        guard ticket.expiresAt > time else { return .refused(.spentTicket) }
        let kept: [SpentTicket] = spentTickets.filter { $0.expiresAt > time }
        guard kept.count < Limits.spentTickets else { return .refused(.tooManyTickets) }
        spentTickets = kept + [ticket]
        changed(configuration: false)
        return .done
    }
}
