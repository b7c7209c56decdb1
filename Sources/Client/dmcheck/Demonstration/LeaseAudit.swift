import CheckClient

/// Checks that the users of a finished job were leased exclusively. The job must have asked one question.
package struct LeaseAudit: Sendable {
    /// The number of users that were leased at all.
    package private(set) var users: Int = 0
    /// The names that have a result.
    private(set) var answered: Set<String> = []
    /// The users that were leased while an earlier lease held them, or had answered them. That breaks a guarantee.
    package private(set) var leasedTwice: [String] = []
    /// The number of users that were leased after an earlier lease had ended without their verdict, as they should be.
    package private(set) var leasedAgain: Int = 0

    /// The events with which a user returns to the queue.
    private static let returns: Set<String> = ["requeued", "givenBack", "leaseCancelled", "leaseExpired"]
    /// One for each connection of the client.
    private static let readsAtOnce: Int = 8

    /// Whether a user may be leased again after its result, as for a spot check.
    private let allowsRechecks: Bool

    package init(allowsRechecks: Bool = false) { self.allowsRechecks = allowsRechecks }

    /// - Parameter history: the kinds of the user's events, in order.
    package mutating func add(_ name: String, history: [String]) {
        let steps: [String] = history.filter {
            $0 == "leased" || Self.returns.contains($0) || allowsRechecks && $0 == "reported"
        }
        if steps.contains("leased") { users += 1 }
        if zip(steps, steps.dropFirst()).contains(where: { $0 == "leased" && $1 == "leased" }) {
            leasedTwice.append(name)
        } else if steps.count(where: { $0 == "leased" }) > 1 {
            leasedAgain += 1
        }
    }

    /// The users that may have been in two leases. If every lease has a result for each of its users, those are the ones with
    /// two results. Otherwise it may be any.
    ///
    /// - Parameters:
    ///   - sizes: the number of users in each lease that was granted.
    ///   - reported: the names that were reported under each lease.
    package static func suspects(sizes: [String: Int], reported: [String: [String]]) -> Set<String> {
        let results: [String: Int] = Dictionary(reported.values.joined().map { ($0, 1) }, uniquingKeysWith: +)
        return Set(sizes == reported.mapValues(\.count) ? results.filter { $0.value > 1 }.keys : results.keys)
    }

    /// Compares the clients' leases with their results. The histories of the suspects decide, which takes a call for each.
    init(askingWith connection: ClusterClient, allowsRechecks: Bool) async throws {
        var sizes: [String: Int] = [:]
        var reported: [String: [String]] = [:]
        for try await client in connection.items(of: .clients) {
            for try await event in connection.items(of: .clientActivity(client.id)) where event.kind == "leaseGranted" {
                sizes[event.fields["lease"]?.text ?? ""] = event.fields["users"].flatMap { Int($0.text) }
            }
            for try await result in connection.items(of: .observations(of: client.id)) {
                reported[result.base.lease, default: []].append(result.base.screenName)
            }
        }
        self.init(allowsRechecks: allowsRechecks)
        answered = Set(reported.values.joined())
        let suspects: Set<String> = Self.suspects(sizes: sizes, reported: reported)
        users = answered.count - suspects.count
        self = try await addingHistories(of: suspects, with: connection)
    }

    private func addingHistories(of names: Set<String>, with connection: ClusterClient) async throws -> Self {
        try await withThrowingTaskGroup(of: (name: String, history: [String]).self) { reads -> LeaseAudit in
            var audit: LeaseAudit = self
            for (index, name) in names.enumerated() {
                if index >= Self.readsAtOnce, let read = try await reads.next() {
                    audit.add(read.name, history: read.history)
                }
                reads.addTask {
                    var history: [String] = []
                    for try await event in connection.items(of: .userEvents(name)) { history.append(event.kind) }
                    return (name, history)
                }
            }
            for try await read in reads { audit.add(read.name, history: read.history) }
            return audit
        }
    }
}
