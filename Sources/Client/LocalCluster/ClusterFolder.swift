import Foundation

/// The files that describe a local cluster between two scripts, and the ways to ask that cluster.
///
/// The folder holds `base-port`, `endpoints` (a URL for each member), `ca.pem`, `operator.token`, and `nI/` for each node.
/// All questions go through the nodes' own program and `curl`, so the nodes may be of another version.
package struct ClusterFolder: Sendable {
    package let path: String
    let basePort: Int

    /// `basePort` applies only if the folder has none yet.
    package init(path: String, basePort: Int) {
        self.path = path
        self.basePort = Files.lines("\(path)/base-port").first.flatMap { Int($0) } ?? basePort
    }

    package var authority: String { "\(path)/ca.pem" }
    package var tokenFile: String { "\(path)/operator.token" }

    package func node(_ number: Int) -> NodeProcess { NodeProcess(number, in: path, basePort: basePort) }

    /// Every node that has data or a process here, member or not, for listing and stopping. Their ports are not set.
    package var nodes: [NodeProcess] {
        Files.names(in: path).sorted { ($0.count, $0) < ($1.count, $1) }
            .map { NodeProcess(name: $0, folder: "\(path)/\($0)", port: 0) }
            .filter { Files.exists($0.data) || $0.isRunning }
    }

    package var members: [NodeProcess] {
        Files.lines("\(path)/endpoints").compactMap { URL(string: $0)?.port }.map { node(($0 - basePort) / 10) }
    }

    func isMember(_ node: NodeProcess) -> Bool { members.contains { $0.name == node.name } }

    func set(_ node: NodeProcess, isMember: Bool) throws {
        let changed = members.filter { $0.name != node.name } + (isMember ? [node] : [])
        try Files.write(changed.sorted { $0.port < $1.port }.map(\.base), to: "\(path)/endpoints")
    }

    func copyAuthority(of node: NodeProcess) throws {
        let mode = try FileManager.default.attributesOfItem(atPath: node.authority)[.posixPermissions] as? Int
        try Files.write(Files.lines(node.authority), to: authority, isSecret: mode == 0o600)
    }

    var credentials: [String] { ["--ca", authority, "--token-file", tokenFile] }

    /// Runs an operator's command against the members.
    @discardableResult
    func operate(_ command: String, output: ChildProcess.Stream? = nil, quietly: Bool = false) throws -> String {
        let words =
            [NodeProcess.program] + command.components(separatedBy: " ") + members.flatMap { ["--url", $0.base] }
        return try ChildProcess.call(words + credentials, output: output, errors: quietly ? .nowhere : .standardError)
    }

    func view(quietly: Bool = true) throws -> ClusterView {
        try JSONDecoder().decode(ClusterView.self, from: Data(operate("node list --json", quietly: quietly).utf8))
    }

    /// Whether a node answers with 200, and if it refuses, its reason.
    func probe(_ node: NodeProcess, _ route: String = "/readyz") throws -> (isOK: Bool, reason: String?) {
        struct Problem: Decodable { let detail: String }
        let curl = ["curl", "--silent", "--max-time", "2", "--write-out", "%{http_code}", "--cacert", node.authority]
        do {
            let answer = try ChildProcess.call(curl + [node.base + route], errors: .nowhere)
            let problem = try? JSONDecoder().decode(Problem.self, from: Data(answer.dropLast(3).utf8))
            return (answer.hasSuffix("200"), problem?.detail)
        } catch let failure as LocalFailure where failure.description.isEmpty {
            return (false, nil)
        }
    }
}
