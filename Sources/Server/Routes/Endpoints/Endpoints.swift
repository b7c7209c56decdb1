import API
import Coordinator
import Cryptography
import Datasets
import HTTPServer
import HashRing
import ShardMessages
import Tables
import Values

/// The handlers of the operations that the module `API` describes, in files of the same names. A handler gets a
/// validated operation, runs calls of the coordinator and fills the answer. The coordinator makes all decisions.
package struct Endpoints: Sendable {
    package let environment: HTTPEnvironment
    let gauges: StateGauges
    let clusterGauges: ClusterGauges
    let publicFigures: PublicFiguresCache
    let jobs: NodeJobs
    let answerCopies = AnswerCopies()
    let authorityAnswer: LatestAnswer<AuthorityFacts> = LatestAnswer()

    package init(_ environment: HTTPEnvironment) {
        self.environment = environment
        jobs = NodeJobs(scratchFolder: environment.scratchFolder)
        gauges = StateGauges(registry: environment.metrics)
        clusterGauges = ClusterGauges(registry: environment.metrics)
        publicFigures = PublicFiguresCache(environment)
    }

    /// The table that feeds both the router and the OpenAPI document.
    package func table() -> RouteTable {
        let first: [[Route]] = [
            clients, leases, results, imports, users, marks, services, settings, invites, reverts, operators, cluster,
            figures, liveLeases,
            exports, backups, health,
        ]
        let last: [[Route]] = [trust, datasets, datasetViews, notes, privateLeases, signIn, personalData]
        let operations: RouteTable = RouteTable(Array((first + last).joined()))
        let pages: [[Route]] = [dashboard(reading: operations), signInPages, publicPages(reading: operations)]
        let routes: [Route] = Array((first + pages + last).joined())
        return RouteTable(routes + [OpenAPIDocument.route(describing: routes)])
    }
}

// MARK: Fields that several operations share

extension MalformedCall {
    static func invalidPath(_ format: String) -> Self { Self(.notFound("That name or id is invalid: \(format).")) }
    static let tooManyUsers = Self(.tooLarge("One request may carry at most \(CommonLimits.usersPerRequest) users."))
}

// MARK: Pages

extension Call {
    /// The requested page of a listing.
    var page: PageRequest {
        PageRequest(
            cursor: query["cursor"].flatMap { Base64URL.decode($0) },
            limit: query["limit"].flatMap { Int($0) } ?? CommonLimits.usualPageItems)
    }
}

extension API.Page {
    /// A page that the coordinator has read.
    init<Record>(_ listing: Listing<Record>, _ item: (Record) -> Item) {
        self.init(items: listing.items.map(item), nextCursor: listing.next.map { Base64URL.encode($0) })
    }

    /// One page of a list in memory. The cursor is an offset.
    init<Record>(_ page: PageRequest, of records: [Record], _ item: (Record) -> Item) throws(HTTPProblem) {
        var first = 0
        if let cursor = page.cursor {
            guard let text = String(validating: cursor, as: UTF8.self), let position = Int(text), position >= 0 else {
                throw .invalidRequest("cursor must be a nextCursor of this listing.", field: "cursor")
            }
            first = min(position, records.count)
        }
        let last = min(first + page.limit, records.count)
        self.init(
            items: records[first..<last].map(item),
            nextCursor: last < records.count ? Base64URL.encode(String(last).utf8) : nil)
    }
}
