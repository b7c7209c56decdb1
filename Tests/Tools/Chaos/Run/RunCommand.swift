import ArgumentParser
import ChaosChecker
import Foundation

/// Executes a run with the given options and determines the exit status.
struct RunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run", abstract: "Execute a run. This is the default command.")

    @Option(help: "The dmcheck program.")
    var program: String

    @Option(help: "A new folder for the cluster and the run's files.")
    var dir: String

    @Option(help: "How long faults are injected.")
    var minutes = 3.0

    @Option(help: "The seed of the schedule and of every client; random by default.")
    var seed: UInt64?

    @Option(help: "How many nodes: 3, 5, or 9 in three zones.")
    var nodes = 3

    @Option(help: "Which faults, separated by commas; all by default.")
    var faults: String?

    @Option(help: "The base port, where the nodes are at loopback addresses.")
    var basePort = 20500

    @Flag(help: "This process is in a network namespace of its own.")
    var isolated = false

    @Flag(help: "Connect the nodes through a proxy in this program, even if namespaces are available.")
    var proxy = false

    @Flag(help: "Stop when a line of the standard input says INT or TERM, or when it ends.")
    var attended = false

    @Option(help: "The timeout in seconds for the work that is left after the last fault.")
    var patience = Limits.drainSeconds

    @Option(help: "Use few shards, and fill each with so many megabytes first.")
    var shardMegabytes: Int?

    @Flag(help: "Keep the nodes' data folders even if no invariant is violated.")
    var keep = false

    func validate() throws {
        guard [3, 5, Limits.nodesInZones].contains(nodes) else { throw ValidationError("3, 5 or 9 nodes") }
        if nodes != Limits.nodesInZones, (try? chosen())?.contains(where: \.needsZones) == true {
            throw ValidationError("the faults of zones need --nodes 9")
        }
        guard minutes > 0 else { throw ValidationError("no time") }
    }

    func run() async throws {
        let wanted: [FaultKind]
        do {
            wanted = try chosen()
        } catch {
            throw Chaos.refusal(error)
        }
        guard !FileManager.default.fileExists(atPath: dir) else { throw ChaosError.folderExists(dir) }
        try FileManager.default.createDirectory(
            atPath: dir, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        let tools = await FaultTools.find(
            basePort: basePort, isolated: isolated, isProxied: proxy, folder: dir)
        let kinds = wanted.filter { tools.permit($0) }
        let skipReasons = tools.skipReasons(of: wanted)
        guard kinds.contains(where: { $0 != .overlap }) else {
            try FileManager.default.removeItem(atPath: dir)
            throw Chaos.refusal(ChaosError.nothingPermitted(skipReasons))
        }
        let runLog = RunLog()
        let seed = seed ?? UInt64.random(in: 1...999_999)
        runLog.say("seed \(seed), \(nodes) nodes, \(tenths(minutes)) minutes, in \(dir)")
        for shortcoming in skipReasons { runLog.say(shortcoming) }
        let run = Run(
            program: program, folder: dir, seed: seed, minutes: minutes, size: nodes, kinds: kinds, tools: tools,
            patience: patience, shardMegabytes: shardMegabytes, runLog: runLog)
        let (checked, signal) = try await run.execute(attended: attended)
        if checked.violations.isEmpty && !keep { Artefacts(folder: dir).removeData() }
        if let signal { throw ExitCode(128 + signal) }
        if !checked.violations.isEmpty { throw ExitCode.failure }
    }

    /// Throws if no fault is selected, because such a run would pass without testing anything.
    private func chosen() throws(ChaosError) -> [FaultKind] {
        guard let faults else { return FaultKind.allCases.filter { !$0.needsZones || nodes == Limits.nodesInZones } }
        let kinds = try FaultKind.parse(faults)
        guard !kinds.isEmpty else { throw .noFaults(faults) }
        if kinds.contains(.overlap), Set(kinds.compactMap(\.layer)).count < 2 { throw .nothingToOverlap }
        return kinds
    }
}
