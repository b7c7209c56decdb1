import API
import AsyncHTTPClient
import Foundation
import NIOCore
import NIOHTTP1
import Synchronization
import Values

/// An answer with the node's time.
struct Reply<Answer: Sendable>: Sendable {
    let answer: Answer
    /// The `Date` header, if present. It has whole seconds, so half a second is added.
    let nodeTime: Date?
    /// Whether the status is `201`.
    var isCreated: Bool = false
}

extension ClusterClient {
    /// Makes a call and reads its answer.
    ///
    /// - Throws: ``ClientError``. After ``ClientError/unreachable(_:)`` and ``ClientError/cancelled`` it is not known
    ///   whether the call was carried out; the same call again is safe.
    public func send<Answer>(_ call: Call<Answer>) async throws(ClientError) -> Answer {
        try await exchange(call).answer
    }

    /// Makes a call that creates something or changes it, and tells which it did.
    package func createOrChange<Answer>(_ call: Call<Answer>) async throws(ClientError) -> (answer: Answer, isNew: Bool)
    {
        let reply = try await exchange(call)
        return (reply.answer, reply.isCreated)
    }

    /// Gets the cluster's state. Prefers a node that reports it as healthy, and then one that reaches a majority,
    /// because an isolated node would report all others as dead.
    package func view(digest: Bool = false) async throws(ClientError) -> Verbatim<Cluster> {
        let call: Call<Verbatim<Cluster>> = Call.cluster(digest: digest).verbatim
        var best: Verbatim<Cluster> = try await send(call)
        let first: Int = preferred.load(ordering: .relaxed)
        for place in routes.indices where place != first && !best.value.healthy {
            guard !silent.contains(routes[place].node), let other = try? await exchange(call, onlyAt: place).answer,
                other.value.healthy || best.value.minority == true && other.value.minority != true
            else { continue }
            best = other
            preferred.store(place, ordering: .relaxed)
        }
        return best
    }

    /// - Parameter place: if set, only the node with this index is tried, and only once.
    func exchange<Answer>(_ call: Call<Answer>, onlyAt place: Int? = nil) async throws(ClientError) -> Reply<Answer> {
        var call = call
        if call.takesIdempotencyKey, call.idempotencyKey == nil {
            call.idempotencyKey = UUID().uuidString
        }
        let body = try encoded(call.body)
        let timeout = silent.seconds + Double(call.waitSeconds)
        let final = call
        return try await failingOver(onlyAt: place) { route, pool in
            let request = self.request(final, at: route, body: body)
            let watched: LongCall? =
                final.waitSeconds > CommonLimits.longestWaitSeconds ? longCall(final, over: pool, route) : nil
            let step: @Sendable () async throws -> (response: HTTPClientResponse, bytes: [UInt8]) = {
                let response = try await pool.http.execute(request, timeout: .milliseconds(Int64(timeout * 1000)))
                return (response, try await response.collected())
            }
            let answer = try await withDeadline(seconds: timeout) {
                if let watched { try await watched.wait(for: step) } else { try await step() }
            }
            return try Self.read(Answer.self, answer.response, answer.bytes)
        }
    }

    private func longCall<Answer>(_ call: Call<Answer>, over pool: Connections.Pool, _ route: NodeRoute) -> LongCall {
        LongCall(
            over: pool, route, asking: request(Call<Done>.health, at: route, body: nil), silent, tells: !call.isJob)
    }

    private func encoded(_ body: (any Encodable & Sendable)?) throws(ClientError) -> [UInt8]? {
        guard let body else { return nil }
        do {
            return try JSONCoding.encode(body)
        } catch {
            throw .badInput("the request cannot be written as JSON: \(error.inWords)")
        }
    }

    private func request<Answer>(_ call: Call<Answer>, at route: NodeRoute, body: [UInt8]?) -> HTTPClientRequest {
        let node = route.node
        let alias = route.alias
        var request = HTTPClientRequest(url: (alias?.url ?? node.description) + call.target)
        request.method = HTTPMethod(rawValue: call.method.rawValue)
        request.headers.add(name: "accept", value: "application/json, application/problem+json")
        request.tlsConfiguration = tlsConfiguration
        if let host = alias?.host ?? node.host { request.headers.add(name: "host", value: host) }
        if let credential { request.headers.add(name: "authorization", value: credential.authorization) }
        if let key = call.idempotencyKey { request.headers.add(name: "idempotency-key", value: key) }
        if let body {
            request.headers.add(name: "content-type", value: "application/json")
            request.body = .bytes(ByteBuffer(bytes: body))
        }
        return request
    }

    private static func read<Answer: Decodable>(
        _: Answer.Type, _ response: HTTPClientResponse, _ bytes: [UInt8]
    ) throws(AttemptError) -> Reply<Answer> {
        guard (200..<300).contains(response.status.code) else { throw AttemptError(response, bytes) }
        do {
            let answer = try JSONCoding.answer(Answer.self, from: bytes.isEmpty ? Array("{}".utf8) : bytes)
            return Reply(
                answer: answer,
                nodeTime: response.headers.first(name: "date").flatMap(HTTPDate.moment)?.addingTimeInterval(0.5),
                isCreated: response.status == .created)
        } catch {
            throw AttemptError(failure: nil, error: .malformedAnswer("\(response.url?.path ?? ""): \(error.inWords)"))
        }
    }

    /// Runs `request` against successive nodes, as ``FailOver`` directs. Nodes that were silent come last.
    private func failingOver<Result: Sendable>(
        onlyAt place: Int? = nil, _ request: (NodeRoute, Connections.Pool) async throws -> Result
    ) async throws(ClientError) -> Result {
        // A request that times out because the computer sleeps must still be repeated.
        let clock = SuspendingClock()
        let start = clock.now
        func now() -> Double { (clock.now - start) / .seconds(1) }
        let routes: [NodeRoute] = routes
        let order: [Int] = place.map { [$0] } ?? places(of: routes)
        var failOver = FailOver(nodes: order.count, first: 0, now: 0, patience: patience)
        // Prefer an error with a Retry-After, because it is more informative.
        var told: ClientError?
        // The latest failure of a node that is there, such as a 503 during an election.
        var refusal: AttemptError?
        // An old connection that goes silent says nothing about its node, so a new one is tried even if time is up.
        var owesRound: Bool = false
        var isLastRound: Bool = false
        let job: String? = place == nil ? Self.currentJob : nil
        while true {
            if job != nil { preferred.store(order[failOver.node], ordering: .relaxed) }
            let route: NodeRoute = routes[order[failOver.node]]
            let mayReuse: Bool = route.connections.mayReuse
            let failed: AttemptError
            if let refusal, silent.maySkip(route.node) {
                failed = refusal
            } else {
                do {
                    let result = try await attempt(at: route, request)
                    if place == nil { preferred.store(order[failOver.node], ordering: .relaxed) }
                    return result
                } catch {
                    failed = error
                }
            }
            guard !Task.isCancelled else { throw .cancelled }
            guard let failure = failed.failure, place == nil else { throw failed.error }
            // Another node would do the work again.
            if let job, case .unreachable = failed.error, await status(ofJob: job) != nil { throw failed.error }
            if case .unavailable = failure { refusal = failed }
            if failed.isSilence, !failed.isNodeGone, mayReuse, patience > 0 { owesRound = true }
            if failed.error.retryAfter != nil { told = failed.error }
            switch failOver.after(failure, now: now()) {
            case .send: continue
            case .giveUp:
                guard owesRound, !isLastRound else { throw told ?? failed.error }
                isLastRound = true
                failOver = FailOver(nodes: order.count, first: 0, now: now(), patience: 0)
            case .wait(let seconds, _):
                told = nil
                do {
                    try await Task.sleep(for: .seconds(seconds))
                } catch {
                    throw .cancelled
                }
            }
        }
    }

    /// Whether a call failed although something other than a node has answered, such as a proxy whose node restarts.
    package func isAnswerOfProxy(_ error: ClientError) -> Bool {
        if case .unreachable = error { hasMetProxy.load(ordering: .relaxed) } else { error.isMalformedAnswer }
    }

    /// The indices of the routes, beginning with the node that answered last.
    private func places(of routes: [NodeRoute]) -> [Int] {
        let first: Int = preferred.load(ordering: .relaxed)
        var places: [Int] = routes.indices.map { (first + $0) % routes.count }
        let last: [Int] = places.filter { silent.contains(routes[$0].node) }
        places.removeAll(where: last.contains)
        return places + last
    }

    /// Runs one request, and notes what its outcome shows about the node.
    private func attempt<Result>(
        at route: NodeRoute, _ request: (NodeRoute, Connections.Pool) async throws -> Result
    ) async throws(AttemptError) -> Result {
        let mayReuse: Bool = route.connections.mayReuse
        let failed: AttemptError
        do {
            let result: Result = try await route.connections.use { try await request(route, $0) }
            silent.remove(route.node)
            return result
        } catch let answer as AttemptError {
            silent.remove(route.node)
            if case .unreachable = answer.error { hasMetProxy.store(true, ordering: .relaxed) }
            throw answer
        } catch {
            failed = AttemptError(error, at: route.node, by: route.proxy)
        }
        if failed.isSilence {
            silent.insert(route.node, isOnNewConnection: !mayReuse || failed.isNodeGone, hasOthers: routes.count > 1)
        }
        if let distrust = failed.distrust { latestDistrust.withLock { $0 = distrust } }
        throw failed
    }
}

/// All items of a listing, fetched on demand. At most one page is in memory.
public struct Listing<Item: Decodable & Sendable>: AsyncSequence, Sendable {
    /// One item of the listing.
    public typealias Element = Item

    let client: ClusterClient
    let call: Call<Page<Item>>

    /// Reads the listing from its beginning.
    public func makeAsyncIterator() -> Iterator { Iterator(client: client, call: call) }

    /// An iterator over a listing.
    public struct Iterator: AsyncIteratorProtocol {
        let client: ClusterClient
        let call: Call<Page<Item>>
        private var items: ArraySlice<Item> = []
        private var cursor: String?
        private var ended = false

        init(client: ClusterClient, call: Call<Page<Item>>) {
            self.client = client
            self.call = call
        }

        /// The next item; asks for the next page when one is used up.
        public mutating func next() async throws -> Item? {
            if items.isEmpty { items = try await nextPage()[...] }
            return items.popFirst()
        }

        /// The items of the next page that has any, or none at the end. Use either this or ``next()``.
        package mutating func nextPage() async throws -> [Item] {
            while !ended {
                let page = try await client.send(call.asking("cursor", cursor))
                ended = page.nextCursor == nil || page.nextCursor == cursor
                cursor = page.nextCursor
                if !page.items.isEmpty { return page.items }
            }
            return []
        }
    }
}

extension ClusterClient {
    /// All items of a listing.
    public func items<Item>(of call: Call<Page<Item>>) -> Listing<Item> {
        Listing(client: self, call: call.asking("limit", CommonLimits.pageItems))
    }
}

/// The format of a stream of users.
public enum StreamFormat: String, Hashable, Sendable, CaseIterable {
    /// One JSON object a line.
    case ndjson
    /// Comma-separated values with a header.
    case csv

    package var contentType: String { self == .csv ? "text/csv" : "application/x-ndjson" }
}

extension ClusterClient {
    /// Uploads a stream of users of any length, in bounded memory.
    ///
    /// The stream is read once, and only after a node has been reached. If the upload breaks off, the stored rows
    /// remain and it is safe to send everything again.
    ///
    /// - Throws: ``ClientError``.
    public func importUsers<Pieces: AsyncSequence & Sendable>(
        _ pieces: Pieces, format: StreamFormat, mark: Mark?, replaceAccountIDs: Bool = false
    ) async throws(ClientError) -> Verbatim<ImportOutcome> where Pieces.Element == [UInt8] {
        try await upload(
            pieces, as: format.contentType, to: .importUsers(mark: mark, replaceAccountIDs: replaceAccountIDs))
    }

    /// Makes a call whose body is a stream.
    package func upload<Pieces: AsyncSequence & Sendable, Answer>(
        _ pieces: Pieces, as contentType: String = "application/octet-stream", to call: Call<Answer>
    ) async throws(ClientError) -> Verbatim<Answer> where Pieces.Element == [UInt8] {
        let route: NodeRoute = try await readyRoute()
        do {
            return try await attempt(at: route) { route, pool in
                let watched: LongCall = longCall(call, over: pool, route)
                var request = self.request(call, at: route, body: nil)
                request.headers.add(name: "content-type", value: contentType)
                request.body = .stream(WatchedUpload(pieces: pieces, call: watched), length: .unknown)
                return try await watched.wait { [request] in
                    let response = try await pool.http.execute(request, timeout: .seconds(Int64(Limits.streamSeconds)))
                    return try Self.read(Verbatim<Answer>.self, response, try await response.collected()).answer
                }
            }
        } catch {
            throw error.error
        }
    }

    /// Streams users or relations, in bounded memory. GraphML without `what` is who follows whom.
    ///
    /// - Parameter asOf: Only the relations that were valid at this time (RFC 3339).
    /// - Throws: ``ClientError`` before the first piece. The sequence throws if the stream breaks off.
    public func export(
        _ what: ExportContent? = nil, service: String? = nil, format: ExportFormat, asOf: String? = nil
    ) async throws(ClientError) -> some AsyncSequence<[UInt8], any Error> & Sendable {
        try await stream(.export(what, service: service, format: format, asOf: asOf))
    }

    /// Makes a call whose answer is a stream.
    package func stream(_ call: Call<Done>) async throws(ClientError) -> some AsyncSequence<[UInt8], any Error>
        & Sendable
    {
        let mark: String = UUID().uuidString
        return try await failingOver { route, pool in
            let watched: LongCall = longCall(call, over: pool, route)
            let response: HTTPClientResponse = try await watched.wait {
                try await download(call, at: route, over: pool, seconds: Limits.streamSeconds, endMark: mark)
            }
            return WholeBody(
                body: response.body, mark: Array(mark.utf8),
                isMarkAnnounced: response.headers.contains(name: EndMark.field),
                call: watched, client: self)
        }
    }

    /// Downloads the piece of a snapshot at `offset`. The node chooses its size.
    ///
    /// - Throws: ``ClientError``, with `not-found` if the snapshot is gone.
    package func piece(
        of snapshot: ShardSnapshot, ofShard shard: Int, at offset: Int
    ) async throws(ClientError) -> [UInt8] {
        let call = Call.piece(of: snapshot, ofShard: shard, at: offset)
        return try await failingOver { route, pool in
            let response: HTTPClientResponse = try await download(call, at: route, over: pool, seconds: silent.seconds)
            return try await response.collected(pausingAtMost: silent.seconds)
        }
    }

    /// Begins a call whose answer is not JSON.
    private func download(
        _ call: Call<Done>, at route: NodeRoute, over pool: Connections.Pool, seconds: Double, endMark: String? = nil
    ) async throws -> HTTPClientResponse {
        var request = request(call, at: route, body: nil)
        request.headers.replaceOrAdd(name: "accept", value: "*/*")
        if let endMark { request.headers.add(name: EndMark.field, value: endMark) }
        let response = try await pool.http.execute(request, timeout: .milliseconds(Int64(seconds * 1000)))
        guard response.status == .ok else { throw AttemptError(response, try await response.collected()) }
        return response
    }

    /// Finds a node that can serve, or else one that answers. An upload cannot fail over, because its stream can be read
    /// only once.
    private func readyRoute() async throws(ClientError) -> NodeRoute {
        let isReady: Bool = routes.count > 1 ? (try? await exchange(.readiness)) != nil : false
        if !isReady { _ = try await exchange(.health) }
        return routes[preferred.load(ordering: .relaxed) % routes.count]
    }
}

extension HTTPClientResponse {
    fileprivate func collected() async throws -> [UInt8] {
        Array(buffer: try await body.collect(upTo: Limits.answerBytes))
    }

    /// The whole body, however slow the line is.
    ///
    /// - Throws: ``DeadlineExceeded`` if no byte arrives for this many seconds.
    fileprivate func collected(pausingAtMost seconds: Double) async throws -> [UInt8] {
        let arrival = LatestArrival()
        return try await withThrowingTaskGroup(of: [UInt8].self) { group in
            defer { group.cancelAll() }
            group.addTask {
                let pieces = body.map { piece in
                    arrival.time.withLock { $0 = .now }
                    return piece
                }
                return Array(buffer: try await pieces.collect(upTo: Limits.answerBytes))
            }
            group.addTask {
                while case let end = arrival.time.withLock({ $0 }) + .seconds(seconds), end > .now {
                    try await Task.sleep(until: end)
                }
                throw DeadlineExceeded()
            }
            return try await group.next() ?? []
        }
    }
}

private final class LatestArrival: Sendable {
    let time: Mutex<ContinuousClock.Instant> = Mutex(.now)
}
