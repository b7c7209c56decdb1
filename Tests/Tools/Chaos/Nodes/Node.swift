import ChaosChecker
import Foundation
import LocalCluster

/// One node: its folder, its place in the network and its current process.
struct Node: Sendable {
    enum State: Sendable, Equatable {
        case running, paused, down
        /// It runs, but is expected to exit.
        case exitExpected
    }

    let number: Int
    let process: NodeProcess
    let network: Network
    /// The cluster secret's file.
    private let secret: String
    /// The command prefix that gives it a clock of its own.
    private let clock: [String]
    private(set) var child: ChildProcess?
    private(set) var state = State.down
    /// Whether its files were ever damaged.
    var wasDamaged = false
    var zone: String?

    init(_ number: Int, in cluster: String, network: Network, clocks: FakeClocks?) throws {
        self.number = number
        self.network = network
        secret = Self.secretFile(in: cluster)
        process = NodeProcess(
            name: "n\(number)", folder: "\(cluster)/n\(number)", host: network.httpHost(number),
            port: network.httpPort(number), peer: "\(network.peerHost(number)):\(network.peerPort(number))")
        clock = try clocks?.add(process.name) ?? []
    }

    static func secretFile(in cluster: String) -> String { "\(cluster)/cluster.secret" }

    var name: String { process.name }
    var folder: String { process.folder }
    var data: String { process.data }
    var log: String { process.log }
    /// The last line of its log.
    var logTail: String { Files.lines(log).last ?? "" }
    /// The lines of its log that report damage.
    var findings: [String] { Files.lines(log).filter { $0.contains("found damage") } }
    /// The name or address that it advertises.
    var host: String { network.host(number) }
    /// The address that its peers dial.
    var peer: String { "\(host):\(network.peerPort(number))" }
    var endpoint: Endpoint { Endpoint(name: name, url: "https://\(host):\(process.port)") }

    /// - Parameter through: a command prefix, which runs in the node's namespace.
    mutating func start(_ program: String, _ options: [String] = [], through: [String] = []) throws {
        let command = network.entry(number) + through + clock + [program]
        let place = zone.map { ["--zone", $0] } ?? []
        try process.launch(
            ["--advertise", host, "--cluster-secret-file", secret] + place + options, command: command)
        child = process.child
        if let child { network.node(number, is: child.identifier) }
        state = .running
    }

    mutating func expectExit() { if state == .running { state = .exitExpected } }
    mutating func forbidExit() { if state == .exitExpected { state = .running } }

    /// Records that the process has ended.
    mutating func hasEnded() {
        child = nil
        state = .down
    }

    /// `kill -9`; returns when its ports and its lock are free.
    mutating func kill() {
        child?.kill()
        hasEnded()
    }

    mutating func pause() {
        child?.signal(SIGSTOP)
        state = .paused
    }

    mutating func resume() {
        child?.signal(SIGCONT)
        state = .running
    }

    /// Sends SIGTERM. The node counts as down from now on, so its exit is not an incident.
    mutating func askToStop() -> ChildProcess? {
        child?.signal(SIGTERM)
        defer { child = nil }
        state = .down
        return child
    }

    /// Describes its exit, if that was unexpected.
    mutating func unexpectedEnd() -> Int32? {
        guard state == .running, let child, !child.isRunning else { return nil }
        self.child = nil
        state = .down
        return child.wait()
    }
}
