import Coding
import TrustRules
import Values

/// The volunteer in a node's process.
package struct NodeVolunteer: Hashable, Sendable, NumberedRecord {
    /// A node can change its name, and a later one can take it.
    package struct Host: Hashable, Sendable, PackedRecord {
        package let id: String
        package let name: String

        package init(id: String, name: String) {
            self.id = id
            self.name = name
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(id: coder.next(\.id), name: coder.next(\.name))
        }
    }

    package let client: ClientID
    package let node: Host
    /// Those in which the other volunteers wait for it. There are none once it stands aside, or its node is gone.
    package let services: [ServiceName]

    package init(client: ClientID, node: Host, services: [ServiceName]) {
        self.client = client
        self.node = node
        self.services = services
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            client: coder.field(1, \.client), node: coder.field(2, \.node), services: coder.repeated(3, \.services))
    }
}

/// Who confirms results, and where nobody does. From state version 17 on.
package struct ConfirmationFigures: Hashable, Sendable, NumberedRecord {
    /// The same in every shard.
    package var nodes: [NodeVolunteer] = []
    /// The services that one of them confirms: it is present, vouched for, and not quarantined.
    package var attended: [ServiceName] = []
    /// The services with results that no vouched client is about to confirm.
    package var stalled: [ServiceName] = []
    /// The parties to the disputes among those.
    package var disputed: [UnconfirmedShare] = []

    package init() {}

    package mutating func add(_ other: ConfirmationFigures) {
        if nodes.isEmpty { (nodes, attended) = (other.nodes, other.attended) }
        stalled = Set(stalled + other.stalled).sorted()
        disputed = (disputed + other.disputed).summed
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var figures = Self()
        figures.nodes = try coder.repeated(1, \.nodes)
        figures.stalled = try coder.repeated(2, \.stalled)
        figures.disputed = try coder.rows(3, \.disputed)
        figures.attended = try coder.repeated(4, \.attended)
        return figures
    }
}

/// The step that ends the wait of a service's unconfirmed results (I30).
package enum ConfirmationStep: Hashable, Sendable {
    /// A vouched client is about to confirm them.
    case wait
    /// Vouching for this client makes the most of them count.
    case vouch(UnconfirmedShare)
    /// The operator's own volunteer, or another one, has to look them up.
    case lookUp

    /// No party to a dispute is proposed for vouching, because it may be the one that is wrong.
    package init(for service: ServiceName, by totals: ShardStatistics) {
        let parties: [ClientID] = totals.parties(toDisputesIn: service)
        let shares: [UnconfirmedShare] = totals.unconfirmed.filter { $0.service == service }
        if let share = shares.first(where: { !parties.contains($0.client) }) {
            self = .vouch(share)
        } else {
            self = totals.confirmations.stalled.contains(service) ? .lookUp : .wait
        }
    }
}

extension ShardStatistics {
    /// The clients whose disputes nobody is about to settle, those with the most first.
    package func parties(toDisputesIn service: ServiceName) -> [ClientID] {
        confirmations.disputed.filter { $0.service == service }.map(\.client)
    }
}

extension Reliability {
    /// Whether several partners often differ from the client, and fewer agree with it.
    package func isOutvoted(leavingOut dismissed: Set<ClientID> = []) -> Bool {
        let rivalry = Rivalry(among: partners, quarantined: dismissed, majority: [])
        return rivalry.opponents > max(1, rivalry.allies)
    }
}

extension Service {
    /// Whether a platform's checker answers this service's question. Any other service of the organiser's own may ask something
    /// else, whatever its name is.
    package var isConfirmedByNodes: Bool {
        !settings.ownChecker && (name.isBuiltIn || schema == .users && settings.direction != nil)
    }
}
