import API
import HTTPServer
import Values

/// A page or a file for browsers. The node gives it a route, and checks who may see it.
package struct WebPage: Sendable {
    package let path: RoutePath
    package let summary: String
    package var query: [QueryParameter] = []
    package var reply: Success = .text("text/html", "A page")
    package let render: @Sendable (Visit) async throws -> Answer
}

/// One request for a page. A page learns about the cluster as any client does: from the operations of the API.
package struct Visit: Sendable {
    /// The values of the path's parameters.
    let parameters: [String]
    let query: QueryValues
    let now: Timestamp
    let source: any PageSource

    package init(parameters: [String], query: QueryValues, now: Timestamp, source: any PageSource) {
        (self.parameters, self.query, self.now, self.source) = (parameters, query, now, source)
    }

    /// - Throws: an `HTTPProblem` if the operation is refused.
    func ask<Value>(_ call: Call<Value>) async throws -> Value {
        try JSONCoding.decode(Value.self, from: await source.get(call.target))
    }

    /// The value in a path that has one parameter.
    func path<Value: FieldText>() throws(InvalidFieldText) -> Value {
        guard let value = Value(fieldText: parameters[0]) else { throw InvalidFieldText(for: Value.self) }
        return value
    }
}

/// The node as a visitor may read it.
package protocol PageSource: Sendable {
    /// Whether the visitor has an operator's rights.
    var isOperator: Bool { get }
    /// Whether it has shown a token or a session. Loopback alone allows no change.
    var isSignedIn: Bool { get }
    /// The operator that it has signed in as.
    var operatorName: String? { get }
    var isPlayground: Bool { get }
    /// The cluster's nodes, as far as this one knows.
    var nodeCount: Int { get }

    /// The body of the answer to a `GET` with this path and query.
    ///
    /// - Throws: an `HTTPProblem`.
    func get(_ target: String) async throws -> [UInt8]

    // The API has what follows only in forms that are too slow for a page.

    /// The figures of the overview, which would take a call for each service, and a list of all leases.
    func totals(oldestLeases: Int) async throws -> WorkTotals

    /// The first clients of `GET /v1/clients`, in at most so many of its largest pages. It has a cursor if there are more.
    func clients(pages: Int) async throws -> Page<Client>

    /// What clients reported about a user. The origin of a verdict also counts all their other work.
    func observations(of user: String, in service: String) async throws -> [Detailed<ClientObservation>]
}

extension PageSource {
    /// Whether the page may name accounts, datasets and clients. Loopback is not enough: other users of the machine come from
    /// there, and so do the visitors of a proxy.
    var maySeeNames: Bool { isSignedIn || isPlayground }
}

/// The cluster's statistics, with the counts of every service that has tasks.
package struct WorkTotals: Sendable {
    let stats: Stats
    let services: [(name: ServiceName, counts: Counts)]
    let shards: [ShardWork]
    /// The oldest first.
    let oldestLeases: [LiveLease]
    /// Those that answer the question `dm`.
    let servicesOfDM: [ServiceName]
    /// Rows written, changed and deleted for each user checked.
    let rowsPerUser: Double
    /// A page does not wait for the second sample that this rate needs.
    let knowsGrantRate: Bool

    package init(
        stats: Stats, services: [(name: ServiceName, counts: Counts)], shards: [ShardWork],
        oldestLeases: [LiveLease], servicesOfDM: [ServiceName], rowsPerUser: Double, knowsGrantRate: Bool
    ) {
        (self.stats, self.services, self.servicesOfDM, self.rowsPerUser) = (stats, services, servicesOfDM, rowsPerUser)
        (self.shards, self.oldestLeases, self.knowsGrantRate) = (shards, oldestLeases, knowsGrantRate)
    }
}

/// The unfinished tasks of one shard, in all services.
package struct ShardWork: Sendable {
    let id: String
    let waiting: Int
    let leased: Int
    /// A number of leases, not of tasks.
    let slow: Int

    package init(id: String, waiting: Int, leased: Int, slow: Int) {
        (self.id, self.waiting, self.leased, self.slow) = (id, waiting, leased, slow)
    }
}
