import ShardMessages
import Values

/// Draws more spot checks from a lease in which a vouched client has found a difference. One lease of lies is then caught,
/// although few of its results were drawn at first.
struct FollowUps: UsesLeases, UsesTasks, UsesTrust {
    private static let count: Int = 10

    let stores: Stores

    func finishEntry() throws {
        for id in trust.takeContradicted() {
            guard let lease = try leases.find(id), Pacing(of: tasks.service(of: lease.first), stores: stores) != nil
            else { continue }
            let alone: [LeasedUser] = try WorkReader(stores: stores).users(
                of: lease, in: ClientWork(client: lease.client)
            )
            .filter { $0.current.isOfLatestTask && $0.current.sources.map(\.lease) == [id] }
            let drawn: Set<Int> = Pacing.draw(Self.count, among: alone.count, seed: context.seed(for: lease.first))
            try Redecision(stores: stores).requireConfirmation(of: drawn.sorted().map { alone[$0] }, in: lease)
        }
    }
}
