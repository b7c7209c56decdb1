import Coding
import Values

/// The results of one client that are left waiting for a confirmation.
package struct UnconfirmedShare: Hashable, Sendable, PackedRecord {
    package let client: ClientID
    package let service: ServiceName
    package var users: Int

    package init(client: ClientID, service: ServiceName, users: Int) {
        self.client = client
        self.service = service
        self.users = users
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(client: coder.next(\.client), service: coder.next(\.service), users: coder.next(\.users))
    }
}

extension [UnconfirmedShare] {
    /// Bounds the size of the statistics. With more clients than this, they confirm each other.
    private static let mostReported: Int = 100

    /// One share for each client and service, the largest first.
    package var summed: [UnconfirmedShare] {
        let parts = Dictionary(grouping: self) { UnconfirmedShare(client: $0.client, service: $0.service, users: 0) }
        let sums: [UnconfirmedShare] = parts.map { key, shares in
            UnconfirmedShare(client: key.client, service: key.service, users: shares.reduce(0) { $0 + $1.users })
        }
        let ranked = sums.sorted { ($1.users, $0.client, $0.service) < ($0.users, $1.client, $1.service) }
        return Array(ranked.prefix(Self.mostReported))
    }
}
