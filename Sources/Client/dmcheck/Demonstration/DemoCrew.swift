import CheckClient
import Foundation
import LocalCluster

/// The volunteers of a demonstration, each a process of `dmcheck work`.
struct DemoCrew {
    let cluster: ClusterFolder
    let speed: String
    private var processes: [String: ChildProcess] = [:]

    init(on cluster: ClusterFolder, speed: String) throws {
        self.cluster = cluster
        self.speed = speed
        try FileManager.default.createDirectory(atPath: Self.folder(in: cluster), withIntermediateDirectories: true)
    }

    static func folder(in cluster: ClusterFolder) -> String { "\(cluster.path)/volunteers" }

    var isRunning: Bool { processes.values.contains(where: \.isRunning) }
    var lastLines: [String] { processes.keys.sorted().flatMap { Files.lines(file(of: $0, "log")).suffix(3) } }

    /// Starts a volunteer, or restarts it with its profile. Each gets all URLs, starting with a different one.
    mutating func start(_ name: String, for service: String, checker: String, invite: String? = nil) throws {
        if let earlier = processes[name] { ChildProcess.stop([earlier]) }
        let members: [NodeProcess] = cluster.members
        let urls: [String] = members.indices.flatMap {
            ["--url", members[(processes.count + $0) % members.count].base]
        }
        let settings: [String] = [
            "--ca", cluster.authority, "--profile", file(of: name, "json"), "--name", name, "--checker", checker,
            "--service", service, "--speed", speed,
        ]
        // With an operator's token, a volunteer would vouch for itself.
        processes[name] = try ChildProcess(
            ["env", "-u", "DMCHECK_TOKEN_FILE", NodeProcess.program, "work"] + urls + settings
                + (invite.map { ["--invite", $0] } ?? []), output: .file(file(of: name, "log")), detached: true)
    }

    func stop() { ChildProcess.stop(Array(processes.values)) }

    private func file(of name: String, _ ending: String) -> String { "\(Self.folder(in: cluster))/\(name).\(ending)" }
}
