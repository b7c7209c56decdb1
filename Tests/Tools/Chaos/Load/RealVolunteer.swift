import ChaosChecker
import Foundation
import LocalCluster
import NIOHTTP1
import Synchronization

/// The program's own volunteer, `dmcheck work`, during a fault of the clocks. It starts while they are wrong, and must
/// go on working when they are corrected. Unlike the run's other volunteers, it reads deadlines by the nodes' time.
///
/// It has a service and users of its own, and deletes those users, so the checker sees nothing of it.
final class RealVolunteer: Sendable {
    private static let service: String = "real"
    /// Enough for leases from several shards.
    private static let users: Int = 10
    /// By then the clocks of the shortest fault are wrong, also if it overlaps another, and not yet corrected.
    private static let startDelay: Duration = .seconds(Limits.companionDelay.upperBound + 0.1)

    private let cluster: ChaosCluster
    private let operate: Operator
    /// The beginning of its files' and its users' names.
    private let name: String
    private let command: [String]
    private let log: String
    private let process: Mutex<ChildProcess?> = Mutex(nil)

    /// Call it before the fault begins, while the cluster serves.
    init(_ cluster: ChaosCluster, _ operate: Operator) async throws {
        self.cluster = cluster
        self.operate = operate
        name = "real\(UInt16.random(in: .min ... .max))"
        let files: String = "\(cluster.folder)/\(name)"
        // The volunteer keeps its copy up to date by itself.
        try Data(contentsOf: URL(filePath: "\(cluster.folder)/ca.pem")).write(to: URL(filePath: "\(files).pem"))
        let settings: Body.Object = Body.Object(["bucketSize": Limits.bucketSize, "trust": "off", "ownChecker": false])
        _ = await operate.ask(.PUT, "/v1/services/\(Self.service)", body: settings)
        command =
            ["env", "no_proxy=*", cluster.program, "work", "--checker", "builtin:demo", "--speed", "100"]
            + ["--service", Self.service, "--profile", "\(files).json", "--ca", "\(files).pem"]
            + cluster.directory.all.flatMap { ["--url", $0.url] }
        log = "\(files).log"
    }

    /// Call it when the fault begins.
    func startSoon() async throws -> String {
        try await Task.sleep(for: Self.startDelay)
        try await start()
        return "dmcheck work was started"
    }

    private func start() async throws {
        await operate.renewInvite()
        let child = try ChildProcess(command + ["--invite=\(operate.directory.invite)"], output: .file(log))
        process.withLock { $0 = child }
    }

    /// Gives it new users once the clocks are right, waits until it has checked them, and stops it.
    func expectWork() async throws -> String {
        // A node's certificate may not have been valid by the true time, and then the program refuses to start.
        let hasEnded: Bool = process.withLock { $0?.isRunning != true }
        if hasEnded, !Files.lines(log).contains("dmcheck: registered") { try await start() }
        defer { stop() }
        let began: ContinuousClock.Instant = .now
        let names: [String] = (0..<Self.users).map { "\(name)_\($0)" }
        let addition: [String: any Encodable] = [
            "users": names.map { ["screenName": $0] }, "mark": ["service": Self.service],
        ]
        _ = await operate.ask(.POST, "/v1/users", body: Body.Object(addition))
        let isDone: Bool = await poll(within: .seconds(Limits.readySeconds), every: .milliseconds(200)) {
            await operate.ask(.GET, "/v1/counts?service=\(Self.service)")?.decoded(Done.self)?.done == Self.users
        }
        let took: String = tenths((ContinuousClock.now - began) / .seconds(1))
        for user in names { _ = await operate.ask(.DELETE, "/v1/users/\(user)") }
        guard isDone else {
            await cluster.incident("dmcheck work did not go on after the clocks were corrected; see \(log)")
            return "dmcheck work is stuck"
        }
        return "dmcheck work checked new users in \(took) s"
    }

    func stop() { process.withLock { $0 }?.kill() }

    private struct Done: Decodable { let done: Int }
}
