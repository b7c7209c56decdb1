import API
import Coordinator
import Datasets
import HTTPServer
import ShardMessages
import Values

/// The figures of the public pages.
extension Endpoints {
    var publicProgress: Route {
        Route(custom: ShowPublicProgress.self) { _, _ in
            try await publicAnswer {
                await publicFigures.progress().map { Answer(200, $0) } ?? Answer(PublicFiguresCache.failure)
            }
        }
    }

    func progress(_ operation: ShowProgress, _ call: Call) async throws -> PublicProgress {
        guard case .client = call.caller else {
            let services: [Values.Service] = try await call.run(RegistryReadCall()).services
            let totals: ShardStatistics = try await call.run(QueryCall.statistics()).totals
            return PublicFigures(
                totals, services: services, now: environment.now(), isExact: true, since: operation.since
            ).progress
        }
        try await call.run(AuthenticationCall(as: .client))
        guard var progress = await publicFigures.progress() else { throw PublicFiguresCache.failure }
        progress.volunteers = []
        return progress
    }
}

extension PublicFigures {
    /// Reads the figures as `Caller.node`. Any replica may answer, so the leaders have no extra work.
    fileprivate init(reading environment: HTTPEnvironment) async throws {
        func read<Value>(_ call: some CoordinatorCall<Value>) async throws -> Value {
            try await environment.performer.run(call, for: environment.ownCaller ?? .nobody, stale: StaleRead())
        }
        let services: [Values.Service] = try await read(RegistryReadCall()).services
        self.init(try await read(QueryCall.statistics()).totals, services: services, now: environment.now())
        var next: PageRequest = PageRequest(limit: PublicFigures.clientsPerPage)
        repeat {
            var page: Listing<ClientRecord> = try await read(ListingCall(.clients, next))
            // A client that was reset cannot be quarantined, so nothing else could hide its name.
            page.items.removeAll(where: \.isReset)
            add(page)
            next.cursor = page.next
        } while next.cursor != nil && clientPages < PublicFigures.maximumClientPages
    }
}

/// Keeps the figures, so that the load on the cluster does not depend on the number of visitors.
actor PublicFiguresCache {
    /// How long an answer is kept, for each page of clients that was read for it.
    private static let lifetimeMilliseconds: Int64 = 5000
    /// How late blurred figures are shown.
    private static let delayMilliseconds: Int64 = 180_000

    private let now: @Sendable () -> Int64
    private let read: @Sendable () async throws -> PublicFigures
    private var latest: Task<PublicProgress?, Never>?
    private var expiry = Int64.max
    /// Blurred figures that the next refresh shows.
    private var withheld: (figures: PublicFigures, at: Int64)?

    static let failure: HTTPProblem = .unavailable(
        "The figures are not available now.", retryAfterSeconds: Int(lifetimeMilliseconds / 1000), outcome: .notApplied)

    init(_ environment: HTTPEnvironment) {
        now = environment.monotonicMilliseconds
        read = { try await PublicFigures(reading: environment) }
    }

    func progress() async -> PublicProgress? {
        if let latest, now() < expiry { return await latest.value }
        // All visitors share this task, so a visitor who disconnects must not cancel it.
        let task = Task { await refresh() }
        latest = task
        expiry = .max
        return await task.value
    }

    /// A failure is cached too. Its details are for operators, who get them from `/readyz`.
    private func refresh() async -> PublicProgress? {
        let figures = try? await read()
        expiry = now() + Self.lifetimeMilliseconds * Int64(figures?.clientPages ?? 1)
        return figures.map { $0.isBlurred ? delay($0) : $0 }?.progress
    }

    /// Withholds the figures and returns those of the refresh before. If there are no recent ones, the new ones are
    /// shown for two periods.
    private func delay(_ figures: PublicFigures) -> PublicFigures {
        defer { withheld = (figures, now()) }
        expiry = max(expiry, now() + Self.delayMilliseconds)
        guard let withheld, now() - withheld.at < 10 * Self.delayMilliseconds else { return figures }
        return withheld.figures
    }
}
