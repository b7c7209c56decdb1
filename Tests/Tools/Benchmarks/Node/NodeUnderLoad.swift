import Foundation
import LocalCluster
import NIOCore

/// A new node or cluster with registered volunteers, for one service.
struct NodeUnderLoad {
    /// The volunteers are spread over them.
    let servers: [NodeProcess]
    let volunteers: [Run.Enrolled]
    private let run: Run
    private let service: String

    /// The node that the operator calls.
    var process: NodeProcess { servers[0] }

    /// Registers the volunteers at nodes that run.
    init(_ servers: [NodeProcess], of run: Run, service: String) async throws {
        let connection = try await run.connect(servers[0], asOperator: true)
        let enrolled: [Run.Enrolled] = try await run.enrol(servers[0], connection)
        await connection.close()
        self.servers = servers
        volunteers = enrolled
        self.run = run
        self.service = service
    }

    /// Starts node `number`, gives `service` the JSON `settings`, and runs `body`. Kills the node afterwards.
    static func with<Value>(
        _ run: Run, number: Int = 1, command: [String]? = nil, options: [String] = [], service: String,
        settings: String,
        _ body: (NodeUnderLoad) async throws -> Value
    ) async throws -> Value {
        let process = run.node(number)
        defer { process.kill() }
        try await run.start(process, options, command: command)
        let node = try await NodeUnderLoad([process], of: run, service: service)
        try await node.call("PUT", "/v1/services/\(service)", settings)
        return try await body(node)
    }

    /// Runs `body` on a new connection of the operator. The node would close one that was idle for a whole phase.
    func operating<Value>(_ body: (OperatorConnection) async throws -> Value) async throws -> Value {
        let connection = try await run.connect(process, asOperator: true)
        defer { connection.abandon() }
        return try await body(connection)
    }

    @discardableResult
    func call(_ method: String, _ path: String, _ body: String = "", type: String = "application/json") async throws
        -> HTTPResponse
    {
        try await operating { try await $0.call(method, path, type: type, body: Array(body.utf8)) }
    }

    func add(_ names: some Sequence<String>, markedFor service: String?) async throws {
        let list = "screenName\n" + names.joined(separator: "\n")
        try await call("POST", "/v1/users" + (service.map { "?service=\($0)" } ?? ""), list, type: "text/csv")
    }

    func recheck(_ names: ArraySlice<String>) async throws {
        for first in stride(from: 0, to: names.count, by: Limits.namesPerCall) {
            let list = Array(names.dropFirst(first).prefix(Limits.namesPerCall))
            try await call("POST", "/v1/rechecks", #"{"service":"\#(service)","users":\#(list)}"#)
        }
    }

    /// The number of users whose task is done.
    func done() async throws -> Int {
        try await operating { try await run.counts($0, service: service).done }
    }

    /// Waits until the node is idle and returns the size of its folder in bytes.
    @discardableResult
    func settle() async throws -> Int {
        try await operating { try await run.settle(process, $0) }
    }

    /// Lets the volunteers report about `users` results. Each calls from its own network, so they may confirm each other.
    func work(_ checker: Checker, users: Int, usersPerSecond: Double? = nil) async throws -> Run.Outcome {
        let targets: [Endpoint] = try servers.map(run.endpoint(of:))
        var endpoints: [Endpoint] = volunteers.indices.map { targets[$0 % targets.count] }
        for index in endpoints.indices { endpoints[index].source = "127.0.\(index + 1).1" }
        return try await run.volunteer(
            volunteers, at: endpoints, users: users, usersPerSecond: usersPerSecond, checker: checker)
    }

    /// Lets the volunteers work until `target` users are done.
    @discardableResult
    func work(_ checker: Checker, until target: Int) async throws -> Run.Outcome {
        var total = Run.Outcome()
        var (finished, idleRounds) = (try await done(), 0)
        while finished < target {
            let outcome = try await work(checker, users: target - finished)
            total.users += outcome.users
            total.seconds += outcome.seconds
            total.lease.merge(outcome.lease)
            let now = try await done()
            (finished, idleRounds) = (now, now > finished ? 0 : idleRounds + 1)
            guard idleRounds < Limits.idleRounds else {
                throw LocalFailure("no progress after \(finished) of \(target) users")
            }
        }
        return total
    }
}
