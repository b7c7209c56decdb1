import Foundation
import LocalCluster
import TestConditions
import TestSupport
import Testing

@Suite("The scripts for a local cluster", .needsRealNodes)
struct ScriptTests {
    private let folder = FileManager.default.temporaryDirectory.path + "/dmcheck \(UUID().uuidString)"

    private func run(_ line: String, status: Int32 = 0, says words: String, folderOption: String = "--dir") async throws
    {
        let scripts = URL(fileURLWithPath: #filePath).deletingLastPathComponent().path + "/../../../Scripts"
        let wrapper = ["env", "-C", scripts, "DMCHECK_BIN=\(NodeProcess.program)", "STARTED_BY=\(line)", "bash"]
        let command = wrapper + line.components(separatedBy: " ") + [folderOption, folder]
        let script = try ChildProcess(command, output: .file(folder + ".out"))
        defer { unlink(folder + ".out") }
        let ended = await onThread { script.wait() }
        let output = Files.lines(folder + ".out").joined(separator: "\n")
        try #require(ended == status && output.contains(words), "\(line): \(ended), \(output)")
    }

    @Test("the program is installed with its runtime, also over an earlier installation")
    func install() async throws {
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try await run("install", says: "as \(folder)/bin/dmcheck", folderOption: "--prefix")
        try await run("install", says: "export PATH=", folderOption: "--prefix")
        #expect(FileManager.default.isExecutableFile(atPath: "\(folder)/bin/dmcheck"))
        #expect(FileManager.default.fileExists(atPath: "\(folder)/lib/dmcheck/libswiftCore.so"))
        try await run("check missing.csv", status: 1, says: "cannot read missing.csv", folderOption: "-o")
    }

    @Test("a node is started, paused, killed, started again with the caller's environment, and wiped")
    func lifeOfANode() async throws {
        let base = try Ports.freeBase(for: 1)
        let node = NodeProcess(1, in: folder, basePort: base)
        defer { node.kill() }
        try await run("cluster-up 1 --base-port \(base)", says: "1 node serves")
        #expect(Files.lines("\(folder)/endpoints") == [node.base])
        #expect(Ports.inUse.isSuperset(of: [node.port, node.port + 1]))
        try await run("add-node x", status: 2, says: "a node's name is")
        try await run("remove-node n1", status: 1, says: "n1 is the last node")
        try await run("start-node n1", status: 1, says: "runs already")
        try await run("kill-node n1 --pause", says: "n1 is paused")
        try await run("cluster-status", status: 1, says: "Scripts/kill-node n1 --resume --dir")
        try await run("kill-node n1", says: "n1 is killed")
        try await run("cluster-status", status: 1, says: "n1    down")
        try await run("cluster-status", status: 1, says: "Scripts/start-node n1 --dir")
        try await run("start-node n1", says: "n1 is ready at \(node.base)")
        let pid = try #require(node.pid)
        #expect(getsid(pid) == pid, "it is detached from the terminal")
        let hasEnvironment = Files.lines("/proc/\(pid)/environ").joined().contains("STARTED_BY=start-node n1")
        #expect(hasEnvironment)
        try await run("cluster-down", says: "is kept")
        try await run("cluster-up 1", status: 1, says: "holds a cluster; Scripts/start-node n1 --dir")
        try node.wipe()
        try await run("cluster-status", status: 1, says: "its disk is lost")
        try await run("start-node n1", status: 1, says: "its disk is lost")
        try await run("cluster-down --wipe", says: "removed")
        #expect(!FileManager.default.fileExists(atPath: folder))
    }
}
