import API
import Coordinator
import Datasets
import HTTPServer
import HashRing
import NIOHTTP1
import Pages
import ShardMessages
import Values

/// The routes of the module `Pages`.
extension Endpoints {
    /// - Parameter operations: what the pages may ask.
    func dashboard(reading operations: RouteTable) -> [Route] {
        let setup = ConsoleSetup(
            bluesky: environment.bluesky, shortLinks: environment.shortLinks,
            hasOwnVolunteer: environment.hasOwnVolunteer, dataFolder: environment.operatorsFolder,
            otherNodes: { [environment] in environment.otherNodes })
        let pages: [Route] = Dashboard.pages(setup).map { page in
            Route(page, access: .operatorUnlessLoopback, problems: [.unauthenticated, .forbidden, .notFound]) { call in
                // A token must be an operator's, also on loopback. After that the node reads as `Caller.node`.
                if call.caller != .nobody { try await call.run(AuthenticationCall(as: .operator)) }
                return try await render(
                    page, for: call.made(by: environment.ownCaller ?? call.caller), operations,
                    visitor: call.caller)
            }
        }
        let files: WebPage = Assets.page(at: "/assets/{name}", "A file of the console")
        return pages + [
            Route(files, access: .anyone, problems: [.notFound]) { try await render(files, for: $0, operations) }
        ]
    }

    /// The public pages answer `404` unless the setting `publicPage` is on.
    func publicPages(reading operations: RouteTable) -> [Route] {
        func route(_ page: WebPage) -> Route {
            var route: Route = Route(page, access: .anyone, problems: [.notFound]) { call in
                try await publicAnswer { try await render(page, for: call.made(by: .nobody), operations) }
            }
            route.summary += "; only while publicPage is on"
            return route
        }
        let files: WebPage = Assets.page(at: "/volunteer/assets/{name}", "A file of the public pages")
        return site.pages(settings: environment.settings).map(route) + [publicProgress, route(files)]
    }

    private var site: PublicSite {
        PublicSite(bluesky: environment.bluesky) { [environment] in environment.otherOrigins }
    }

    func publicAnswer(_ answer: () async throws -> Answer) async throws -> Answer {
        guard environment.settings().publicPage else {
            throw HTTPProblem.notFound(
                "The public pages are off. An operator turns them on with the setting publicPage. If you were invited, "
                    + "please tell the person who has sent you the link.")
        }
        return site.secured(try await answer())
    }

    private func render(_ page: WebPage, for call: Call, _ operations: RouteTable, visitor: Caller = .nobody)
        async throws -> Answer
    {
        let source: LocalAPI = LocalAPI(endpoints: self, operations: operations, call: call, visitor: visitor)
        do {
            return try await page.render(
                Visit(parameters: call.parameters, query: call.query, now: environment.now(), source: source))
        } catch let invalid as InvalidFieldText {
            throw MalformedCall.invalidPath(invalid.format)
        }
    }
}

extension Route {
    fileprivate init(
        _ page: WebPage, access: Audience, problems: [ProblemKind],
        perform: @escaping @Sendable (Call) async throws -> Answer
    ) {
        self.init(
            method: .GET, path: page.path, summary: page.summary, access: access, query: page.query,
            replies: [page.reply], problems: problems, perform: perform)
    }
}

/// Runs the handlers of operations for a page, with the rights of its call.
private struct LocalAPI: PageSource {
    let endpoints: Endpoints
    let operations: RouteTable
    let call: Call
    /// Who has asked for the page. `call` may have the node's own rights instead.
    let visitor: Caller

    var isSignedIn: Bool { visitor != .nobody }
    var operatorName: String? { if case .operator(let name, _) = visitor { name } else { nil } }
    var isOperator: Bool { call.caller != .nobody }
    var isPlayground: Bool { endpoints.environment.isPlayground }
    var nodeCount: Int { endpoints.environment.registry()?.members.count ?? 1 }

    func get(_ text: String) async throws -> [UInt8] {
        let target: RequestTarget = try RequestTarget(text)
        guard case .route(let position, let parameters) = operations.match(.GET, target.segments) else {
            throw HTTPProblem.notFound()
        }
        let route: Route = operations.routes[position]
        var inner: Call = call
        (inner.parameters, inner.query) = (parameters, try QueryValues(target.query, for: route.query))
        return try await asProblem { try await route.perform(inner).bytes }
    }

    func totals(oldestLeases: Int) async throws -> WorkTotals {
        let report: StatisticsReport = try await asProblem { try await endpoints.statistics(call) }
        let totals: ShardStatistics = report.statistics.totals
        let reasons: WaitingReasons? = await endpoints.waitingReasons(by: totals)
        let services: [(name: ServiceName, counts: Counts)] = totals.services.map { part in
            var counts: Counts = endpoints.answer(with: part.counts, of: part.service)
            counts.waitingFor = reasons?.sentences(for: part.service)
            return (part.service, counts)
        }
        let late: [LateLeases] = try await asProblem {
            try await endpoints.lateLeases(report, oldest: oldestLeases, call)
        }
        let shards: [ShardWork] = report.statistics.shards.enumerated().map { index, tasks in
            ShardWork(
                id: ShardID(index: index).description, waiting: tasks.pending + tasks.bucketed, leased: tasks.leased,
                slow: late[index].slow)
        }
        let oldest: [LiveLeaseRecord] = late.flatMap(\.oldest).sorted { $0.timing.grantedAt < $1.timing.grantedAt }
        return WorkTotals(
            stats: Stats(report, late: late), services: services, shards: shards,
            oldestLeases: oldest.prefix(oldestLeases).map { LiveLease($0, at: report.now) },
            servicesOfDM: endpoints.targetServices(nil).all, rowsPerUser: report.perUser(report.store.rows),
            knowsGrantRate: report.grantsPerSecond != nil)
    }

    func clients(pages: Int) async throws -> API.Page<Client> {
        var all: Listing<ClientRecord> = Listing(items: [], next: nil)
        for _ in 0..<pages {
            let request = PageRequest(cursor: all.next, limit: CommonLimits.pageItems)
            let part: Listing<ClientRecord> = try await asProblem { try await call.run(ListingCall(.clients, request)) }
            all.items += part.items
            all.next = part.next
            if part.next == nil { break }
        }
        return API.Page(all) { Client($0, isOwn: false) }
    }

    func observations(of user: String, in service: String) async throws -> [Detailed<ClientObservation>] {
        guard let name = ScreenName(user), let service = ServiceName(service) else { throw HTTPProblem.notFound() }
        return try await asProblem {
            try await call.run(QueryCall.origin(of: name, in: service, asOf: nil)).observations.map(Detailed.init)
        }
    }

    private func asProblem<Value>(_ read: () async throws -> Value) async throws -> Value {
        do {
            return try await read()
        } catch let malformed as MalformedCall {
            throw malformed.problem
        } catch Refusal.internalError(let cause) {
            // The responder logs the cause.
            throw Refusal.internalError(cause)
        } catch let refusal as Refusal {
            throw HTTPProblem(refusal, trace: call.trace.traceID)
        }
    }
}
