/// The numbers in the rules of trust. Replicas must decide alike, so a change needs a new state version.
package enum TrustLimits {
    /// Partners that are remembered for one client, and sent in one event.
    package static let partnersPerClient: Int = 32
    /// A client's latest leases that are weighed one by one. Older ones are summed.
    package static let periodsPerClient: Int = 32
    /// Clients that must have outvoted a client in a crowd before it is quarantined. A wrong known answer counts as one.
    package static let accusers: Int = 6
    /// Agreeing partners that trust needs in a crowd.
    package static let allies: Int = 3
    /// The clients at work are counted up to this number. A client remembers a majority of fewer as its partners.
    package static let countedCrew: Int = 2 * partnersPerClient
    /// From this many independent clients on, a client can be asked for a full number of allies.
    package static let manyIndependent: Int = 12
    /// Newcomers wait this long for a vouched client that fails. A short outage must not let liars confirm each other.
    static let patienceSeconds: Int = 120
}
