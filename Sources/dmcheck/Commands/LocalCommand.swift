import ArgumentParser
import Foundation
import LocalCluster

/// The development command behind the scripts. It is part of this program so that the scripts need no second build.
struct LocalCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "local", abstract: "Manage a cluster on this machine. Use it through Scripts/.",
        shouldDisplay: false)

    /// The scripts by name, and two questions that other scripts ask.
    enum Action: String, CaseIterable, ExpressibleByArgument {
        case up = "cluster-up"
        case status = "cluster-status"
        case down = "cluster-down"
        case add = "add-node"
        case remove = "remove-node"
        case start = "start-node"
        case kill = "kill-node"
        case freeBasePort = "free-base-port"
        case pids
    }

    @Argument var action: Action
    @Argument(help: "The nodes to act on: 2 for n2.") var numbers: [UInt16] = []
    @Option(help: "The cluster's folder, as an absolute path.") var dir =
        FileManager.default.currentDirectoryPath + "/.cluster"
    @Option(help: "The number of nodes of a new cluster.") var count: UInt16 = 3
    @Option var basePort: UInt16 = 7400
    @Flag var pause = false
    @Flag var resume = false
    @Flag var wipe = false

    func run() throws {
        guard count > 0 else { throw ValidationError("--count is at least 1.") }
        SignalMask.clear()
        let cluster = ClusterFolder(path: dir, basePort: Int(basePort))
        let nodes = numbers.map { cluster.node(Int($0)) }
        let progress: ((String) -> Void)? = Terminal.showsProgress ? { Terminal.progress($0) } : nil
        let status = ClusterScripts.run(action.rawValue, on: cluster, progress: progress) { scripts in
            switch action {
            case .up: try scripts.up(count: Int(count))
            case .status: try scripts.status()
            case .down: try scripts.down(nodes, wipe: wipe)
            case .add: for node in nodes { try scripts.add(node) }
            case .remove: for node in nodes { try scripts.remove(node) }
            case .start: try scripts.start(nodes)
            case .kill: for node in nodes { try scripts.kill(node, with: pause ? SIGSTOP : resume ? SIGCONT : SIGKILL) }
            case .freeBasePort: Terminal.output("\(try Ports.freeBase(for: Int(count)))")
            case .pids: for pid in cluster.nodes.compactMap(\.pid) { Terminal.output("\(pid)") }
            }
        }
        Foundation.exit(status)
    }
}
