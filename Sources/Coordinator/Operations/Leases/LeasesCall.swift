import Checks
import HashRing

/// Lists a client's live leases. The home shard lists the open slots, and each lease's shard says whether it is live.
/// So the list is correct even if the home shard has not yet recorded a grant or an end.
struct LeasesCall: Operation {
    let request: RequestID
    let client: ClientID
    let secret: SecretHash
    private var outstanding = 0
    private var found: [LeaseRecord] = []

    init(request: RequestID, client: ClientID, secret: SecretHash) {
        self.request = request
        self.client = client
        self.secret = secret
    }

    var delivery: DeliveryOutcome { .notApplied }

    mutating func advance(_ event: Event, in node: inout NodeState) -> Progress {
        let home = node.home(of: client)
        switch event {
        case .begin: node.ask(.authenticate(client, secret), of: home, step: 0)
        case .answer(_, .success(.authenticated)):
            node.touch(client)
            node.ask(.slots(client), of: home, step: 0)
        case .answer(_, .success(.slots(let slots))):
            for (shard, leases) in slots.map(\.lease).grouped(by: \.shard) {
                outstanding += 1
                node.ask(.leases(leases, client), of: shard, step: 0)
            }
            if outstanding == 0 { return finish(in: &node) }
        case .answer(_, .success(.leases(let leases))):
            outstanding -= 1
            found += leases
            if outstanding == 0 { return finish(in: &node) }
        case .answer(_, .success(.refused(let refusal))):
            node.refuse(request, Refusal(refusal))
            return .finished
        case .answer(_, .success):
            node.refuse(request, .unexpectedReply)
            return .finished
        case .answer(_, .failure(let loss)):
            node.refuse(request, loss)
            return .finished
        default: break
        }
        return .running
    }

    private func finish(in node: inout NodeState) -> Progress {
        node.reply(request, .leases(found.sorted { ($0.grantedAt, $0.id) < ($1.grantedAt, $1.id) }))
        return .finished
    }
}

extension Array {
    /// Groups the elements by sorted key and keeps their order within a group. O(n log n).
    func grouped<Key: Hashable & Comparable>(
        by key: (Element) -> Key
    ) -> [(key: Key, elements: [Element])] {
        Dictionary(grouping: self, by: key).sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }
}
