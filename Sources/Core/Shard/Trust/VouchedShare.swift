import ShardMessages
import TrustRules

/// The held users that a vouched client gets, in the order of their ``VouchedPriority``.
struct VouchedShare {
    private var samples: [HeldUsers.Offer] = []
    private var newcomers: [HeldUsers.Offer] = []
    private var rest: [HeldUsers.Offer] = []

    mutating func add(_ users: Int, of bucket: TaskKey, as priority: VouchedPriority) {
        let count: Int = priority == .sample ? min(users, Limits.vouchedSample) : users
        let offer = HeldUsers.Offer(bucket: bucket, count: count, isDue: true)
        switch priority {
        case .sample: samples.append(offer)
        case .newcomer: newcomers.append(offer)
        case .rest: rest.append(offer)
        }
    }

    /// Up to `limit` users.
    func offers(limit: Int) -> [HeldUsers.Offer] {
        var room: Int = limit
        return (samples.isEmpty && newcomers.isEmpty ? rest : samples + newcomers).compactMap { offer in
            let count: Int = min(offer.count, room)
            room -= count
            return count > 0 ? HeldUsers.Offer(bucket: offer.bucket, count: count, isDue: true) : nil
        }
    }
}
