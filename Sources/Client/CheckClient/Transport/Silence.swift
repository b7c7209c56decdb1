import AsyncHTTPClient
import NIOCore
import Synchronization

/// What is known about nodes that do not answer. Clients that share one wait for such a node only once.
package final class SilentNodes: Sendable {
    private struct Silence {
        let time: ContinuousClock.Instant = .now
        let isOnNewConnection: Bool

        var isRecent: Bool { .now - time < .seconds(Limits.silentNodeSeconds) }
    }

    /// How long a node may take to answer, or to send the next piece of a short answer.
    let seconds: Double
    /// Gets a sentence for the person who waits.
    let tell: @Sendable (String) -> Void
    /// When each node last went silent, unless it has answered since.
    private let latest: Mutex<[NodeAddress: Silence]> = Mutex([:])

    package init(seconds: Double = Limits.attemptSeconds, tell: @escaping @Sendable (String) -> Void = { _ in }) {
        self.seconds = seconds
        self.tell = tell
    }

    /// Whether the node was silent a moment ago.
    func contains(_ node: NodeAddress) -> Bool { latest.withLock { $0[node] }?.isRecent ?? false }

    /// Whether the node was silent on a new connection a moment ago. An old connection says nothing about its node.
    func maySkip(_ node: NodeAddress) -> Bool {
        latest.withLock { $0[node] }.map { $0.isRecent && $0.isOnNewConnection } ?? false
    }

    /// - Parameter hasOthers: whether the caller goes on to other nodes. If not, its error tells the news.
    func insert(_ node: NodeAddress, isOnNewConnection: Bool, hasOthers: Bool) {
        let silence = Silence(isOnNewConnection: isOnNewConnection)
        let isNews: Bool = latest.withLock { $0.updateValue(silence, forKey: node) == nil }
        if isNews, hasOthers { tell("\(node) does not answer; trying the other nodes") }
    }

    func remove(_ node: NodeAddress) { latest.withLock { $0[node] = nil } }
}

/// Watches a call that may rightly take an hour, such as an upload or an export.
///
/// A node that works on a large table sends nothing for a long time, and neither does one that has frozen. So while the
/// call makes no progress, the node is asked over a new connection whether it runs. If it does not, the call ends.
/// If it does, the person is told that the wait goes on.
final class LongCall: Sendable {
    private struct State {
        /// `nil` while the caller does not wait for the node.
        var waitingSince: ContinuousClock.Instant?
        var isGivenUp: Bool = false
    }

    /// Apart from the call, so that its task does not keep the call alive.
    private final class Progress: Sendable {
        let state: Mutex<State> = Mutex(State())
    }

    /// A node that misses one question may only be busy.
    private static let missedQuestions: Int = 2

    /// Kept alive, because releasing it would close the connection.
    let pool: Connections.Pool
    private let progress: Progress
    private let watcher: Task<Void, Never>?

    /// - Parameters:
    ///   - question: a request that any running node answers at once.
    ///   - tells: `false` if the person sees the call's progress.
    init(
        over pool: Connections.Pool, _ route: NodeRoute, asking question: HTTPClientRequest, _ silent: SilentNodes,
        tells: Bool
    ) {
        let progress = Progress()
        self.pool = pool
        self.progress = progress
        guard !route.node.isSocket else {
            watcher = nil
            return
        }
        watcher = Task {
            guard await LongCall.findsNodeGone(progress, route, question, silent, tells: tells) else { return }
            progress.state.withLock { $0.isGivenUp = true }
            route.connections.replace(pool)
            pool.close()
        }
    }

    deinit { watcher?.cancel() }

    /// Runs a step that waits for the node.
    ///
    /// - Throws: ``DeadlineExceeded`` if the node has stopped answering, or the error of `step`.
    func wait<Result>(for step: () async throws -> Result) async throws -> Result {
        noteProgress()
        defer { stopWaiting() }
        do {
            return try await step()
        } catch {
            if progress.state.withLock({ $0.isGivenUp }) { throw DeadlineExceeded(isNodeGone: true) }
            throw error
        }
    }

    func noteProgress() { progress.state.withLock { $0.waitingSince = .now } }

    func stopWaiting() { progress.state.withLock { $0.waitingSince = nil } }

    /// Returns `false` when it is cancelled.
    private static func findsNodeGone(
        _ progress: Progress, _ route: NodeRoute, _ question: HTTPClientRequest, _ silent: SilentNodes, tells: Bool
    ) async -> Bool {
        let limit: Duration = .seconds(silent.seconds)
        var missed: Int = 0
        var toldAt: ContinuousClock.Instant = .now
        while (try? await Task.sleep(for: limit / 3)) != nil {
            guard let since = progress.state.withLock({ $0.waitingSince }), .now - since >= limit else {
                missed = 0
                continue
            }
            let runs: Bool = await answers(question, route, within: silent.seconds)
            guard !Task.isCancelled, progress.state.withLock({ $0.waitingSince }) == since else { continue }
            missed = runs ? 0 : missed + 1
            if missed == missedQuestions { return true }
            guard tells, runs, .now - max(since, toldAt) >= limit * 2 else { continue }
            toldAt = .now
            silent.tell("still waiting for \(route.node), which runs, but has sent nothing for \(words(.now - since))")
        }
        return false
    }

    private static func answers(_ question: HTTPClientRequest, _ route: NodeRoute, within seconds: Double) async -> Bool
    {
        let fresh = Connections(route.connections.configuration, on: route.connections.group)
        let response: HTTPClientResponse? = try? await fresh.use {
            try await $0.http.execute(question, timeout: .milliseconds(Int64(seconds * 1000)))
        }
        return response != nil
    }

    private static func words(_ time: Duration) -> String { Wording.duration(seconds: time / .seconds(1)) }
}

/// The body of an upload. The time that its source takes for a piece does not count as a wait for the node.
struct WatchedUpload<Pieces: AsyncSequence & Sendable>: AsyncSequence, Sendable where Pieces.Element == [UInt8] {
    struct Iterator: AsyncIteratorProtocol {
        var pieces: Pieces.AsyncIterator
        weak var call: LongCall?

        mutating func next() async throws -> ByteBuffer? {
            call?.stopWaiting()
            defer { call?.noteProgress() }
            return try await pieces.next().map { ByteBuffer(bytes: $0) }
        }
    }

    let pieces: Pieces
    weak var call: LongCall?

    func makeAsyncIterator() -> Iterator { Iterator(pieces: pieces.makeAsyncIterator(), call: call) }
}
