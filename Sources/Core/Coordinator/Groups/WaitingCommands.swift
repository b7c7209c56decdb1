import ShardMessages

extension Command {
    /// Whether the command may wait a moment for an urgent one, and share its write. That depends only on the command, so
    /// it holds also for one from another node.
    ///
    /// A client that has reported asks for its next lease at once. Its home then takes the end of the last one along.
    var mayWait: Bool {
        switch self {
        case .granted, .keepSources, .outboxDelivered, .outboxesDelivered: true
        case .inbox(_, _, let events): events.allSatisfy(\.followsEveryReport)
        case .inboxes(let batches): batches.allSatisfy { $0.events.allSatisfy(\.followsEveryReport) }
        default: false
        }
    }
}

extension OutboxEvent {
    /// Whether a client's home gets such an event for each finished lease.
    fileprivate var followsEveryReport: Bool {
        switch self {
        case .leaseEnded, .resultsAccepted: true
        case .graph, .revert, .leaseDead, .compared, .trustChanged, .faults, .datasetDropped, .datasetChanged, .account,
            .measured,
            .rootChanged, .review, .contactsFiled, .recovery:
            false
        }
    }
}
