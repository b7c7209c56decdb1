import ShardMessages
import Values

/// Draws more spot checks from a lease in which a result has proved wrong. One lease of lies is then caught, although few of
/// its results were drawn at first.
struct FollowUps: UsesLeases, UsesTasks, UsesTrust {
    /// Accounts change, so honest leases have single differences too. After a second one, the whole lease is repeated.
    private static let afterFirstDifference: Int = 10
    /// A lease with more comparisons than this for each difference has shown enough.
    private static let enoughComparisons: Int = 40

    let stores: Stores

    var hasWork: Bool { !trust.contradicted.isEmpty }

    /// It begins in the entry that has found the difference, so that a dataset does not seem to be done meanwhile.
    func finishEntry() throws {
        guard hasWork else { return }
        var left: ArraySlice<LeaseID> = trust.contradicted[...]
        var rows: Int = 0
        while rows < Limits.rowsPerEntry, let id = left.popFirst() {
            guard let lease = try leases.find(id), Pacing(of: tasks.service(of: lease.first), stores: stores) != nil
            else { continue }
            try draw(from: lease)
            rows += lease.count
        }
        try trust.setContradicted(Array(left))
    }

    private func draw(from lease: Lease) throws {
        let decided: [LeasedUser] = try WorkReader(stores: stores)
            .users(of: lease, in: ClientWork(client: lease.client)).filter(\.current.isOfLatestTask)
        let compared: [LeasedUser] = decided.filter {
            $0.observation != nil && $0.current.sources.map(\.lease) != [lease.id]
        }
        let differences: Int = compared.count { $0.observation?.row.verdict != $0.current.verdict }
        guard compared.count <= differences * Self.enoughComparisons else { return }
        let alone: [LeasedUser] = decided.filter { $0.current.sources.map(\.lease) == [lease.id] }
        let drawn: Set<Int> = Pacing.draw(
            differences > 1 ? alone.count : Self.afterFirstDifference, among: alone.count,
            seed: context.seed(for: lease.first))
        try Redecision(stores: stores).requireConfirmation(of: drawn.sorted().map { alone[$0] }, in: lease)
    }
}
