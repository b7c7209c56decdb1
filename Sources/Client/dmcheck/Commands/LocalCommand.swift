import ArgumentParser
import CommandIO
import Foundation
import LocalCluster

/// The development command behind the scripts. It is part of this program so that the scripts need no second build.
struct LocalCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "local", abstract: "Manage a cluster on this machine. Use it through Scripts/.",
        shouldDisplay: false)

    /// The scripts by name, the work of `Scripts/run`, and two questions that other scripts ask.
    enum Action: String, CaseIterable, ExpressibleByArgument {
        case up = "cluster-up"
        case status = "cluster-status"
        case down = "cluster-down"
        case add = "add-node"
        case remove = "remove-node"
        case start = "start-node"
        case kill = "kill-node"
        case demonstrate
        case freeBasePort = "free-base-port"
        case pids
    }

    @Argument(help: "What to do.") var action: Action
    @Argument(help: "The nodes to act on: 2 for n2.") var numbers: [UInt16] = []
    @Option(help: "The cluster's folder, as an absolute path.") var dir =
        FileManager.default.currentDirectoryPath + "/.cluster"
    @Option(help: "The number of nodes of a new cluster.") var count: UInt16 = 3
    @Option var basePort: UInt16 = 7400
    @Flag var pause = false
    @Flag var resume = false
    @Flag var wipe = false
    @OptionGroup var demonstration: Demonstration.Options

    func run() async throws {
        guard count > 0 else { throw ValidationError("--count must be at least 1.") }
        SignalMask.clear()
        let cluster = ClusterFolder(path: dir, basePort: Int(basePort))
        let nodes = numbers.map { cluster.node(Int($0)) }
        let progress: ((String) -> Void)? = Terminal.showsProgress ? { Terminal.progress($0) } : nil
        func script(_ name: Action = action, _ body: (inout ClusterScripts) throws -> Void) -> Int32 {
            ClusterScripts.run(name.rawValue, on: cluster, progress: progress, body)
        }
        let killSignal = pause ? SIGSTOP : resume ? SIGCONT : SIGKILL
        let status =
            switch action {
            case .up: script { Terminal.output(try $0.up(count: Int(count))) }
            case .status: script { try $0.status() }
            case .down: script { try $0.down(nodes, wipe: wipe) }
            case .add: script { for node in nodes { try $0.add(node) } }
            case .remove: script { for node in nodes { try $0.remove(node) } }
            case .start: script { try $0.start(nodes) }
            case .kill: script { for node in nodes { try $0.kill(node, with: killSignal) } }
            case .demonstrate:
                await Demonstration(cluster: cluster, options: demonstration).run {
                    script(.up) { _ = try $0.up(count: Int(count), isPlayground: !demonstration.liar) }
                }
            case .freeBasePort: script { _ in Terminal.output("\(try Ports.freeBase(for: Int(count)))") }
            case .pids: script { _ in for pid in cluster.nodes.compactMap(\.pid) { Terminal.output("\(pid)") } }
            }
        Foundation.exit(status)
    }
}
