import Foundation
import LocalCluster
import TestSupport
import Testing

/// Somebody who pastes the shell blocks of a page into terminals, in order, in a copy of the repository's scripts and samples.
final class ManualReader {
    /// The blocks that cannot run in a test, by their beginning. Every other block must be run.
    private static let impossible = [
        "Scripts/run ",  // goes on to run these tests; Scripts/test runs the job as a step of its own
        "docker build ",  // needs an engine; the workflow long.yml runs it
        "dmcheck login x ",  // needs a browser and an account at X
    ]

    private(set) var page: ManualPage
    let folder = FileManager.default.temporaryDirectory.appending(path: "dmcheck-manual-\(UUID().uuidString)")
    private(set) var world = SampleWorld()
    private var blocks: [String] = []
    private var environment: [String] = []
    private var running: [ChildProcess] = []
    private var terminals = 0

    private init(_ name: String) throws {
        page = try ManualPage(name)
        loadBlocks()
    }

    /// Goes on with another page, in the same folder and with the same programs running.
    func turn(to name: String) throws {
        #expect(blocks.isEmpty, "blocks of \(page.name) that the test does not run")
        page = try ManualPage(name)
        loadBlocks()
    }

    /// For a page whose shell blocks another test runs.
    func skipShellBlocks() { blocks = [] }

    private func loadBlocks() {
        let languages: Set<String> = ["sh", "python", "json", "csv", "sql", "text", "mermaid"]
        #expect(page.languages.isSubset(of: languages), "a shell block begins with ```sh")
        blocks = page.blocks("sh").filter { !Self.impossible.contains(where: $0.hasPrefix) }
    }

    /// Lets `body` go through a page, and checks that it has left no block out.
    static func follow(_ name: String, _ body: (ManualReader) async throws -> Void) async throws {
        let reader = try ManualReader(name)
        defer { reader.cleanUp() }
        try await reader.prepare()
        try await body(reader)
        #expect(reader.blocks.isEmpty, "blocks of \(reader.page.name) that the test does not run")
    }

    private func prepare() async throws {
        let files = FileManager.default
        try files.createDirectory(at: file("bin"), withIntermediateDirectories: true)
        try files.createSymbolicLink(atPath: file("bin/dmcheck").path, withDestinationPath: NodeProcess.program)
        for name in ["Scripts", "cluster"] {
            try files.copyItem(at: ManualPage.root.appending(path: name), to: file(name))
        }
        try write("", to: "exported")
        try JSONEncoder().encode(world.accounts).write(to: file("accounts.json"))

        // Four nodes take the first ports, and the stand-in those of a fifth.
        let base = try Ports.freeBase(for: 5)
        let standIn = "http://127.0.0.1:\(base + 50)"
        environment = [
            "PATH=\(file("bin").path):\(ProcessInfo.processInfo.environment["PATH"] ?? "")", "HOME=\(folder.path)",
            "DMCHECK_BIN=\(NodeProcess.program)", "DMCHECK_BASE_PORT=\(base)", "DMCHECK_HTTP=127.0.0.1:\(base + 10)",
            "DMCHECK_PEER=127.0.0.1:\(base + 11)", "DMCHECK_BLUESKY_URL=\(standIn)", "DMCHECK_X_URL=\(standIn)",
            "DMCHECK_BLUESKY_RATE=1000", "BROWSER=true",
        ]
        let script = ManualPage.root.appending(path: "Tests/Tools/StandIns/bluesky.py").path
        running.append(try start("python3 '\(script)' accounts.json \(base + 50)").shell)
        try await eventually("the stand-in listens; it needs python3") { Ports.inUse.contains(base + 50) }
    }

    private func cleanUp() {
        for shell in running.reversed() { stop(shell) }
        _ = try? start("Scripts/cluster-down").shell.wait()
        try? FileManager.default.removeItem(at: folder)
    }

    // MARK: Terminals

    /// Runs the page's next block, which must contain `words`, and returns what it printed.
    @discardableResult
    func next(_ words: String) async throws -> String { try await run(take(words)) }

    /// Runs the next block, which ends with a volunteer, and stops it when the work is done.
    func nextUntilDone(_ words: String, _ isDone: () async throws -> Bool) async throws {
        let shell = try await keepRunning(take(words), until: isDone)
        #expect(stop(shell) == 0)
    }

    /// Starts the next block in a terminal of its own, and leaves it running.
    func nextInBackground(_ words: String, until isReady: () async throws -> Bool) async throws {
        try await keepRunning(take(words), until: isReady)
    }

    /// Runs commands that must succeed. What they export stays set for later ones.
    @discardableResult
    func run(_ commands: String) async throws -> String {
        let (status, output) = try await attempt(commands)
        try #require(status == 0, "\(commands)\n\(output)")
        return output
    }

    func succeeds(_ commands: String) async throws -> Bool { try await attempt(commands).status == 0 }

    @discardableResult
    func keepRunning(_ commands: String, until isReady: () async throws -> Bool) async throws -> ChildProcess {
        let (shell, log) = try start(commands)
        running.append(shell)
        let held = try await poll(within: .seconds(60)) { try await !shell.isRunning ? true : isReady() }
        let output = try text(log)
        try #require(held && shell.isRunning, "\(commands)\n\(output)")
        return shell
    }

    private func take(_ words: String) throws -> String {
        try #require(blocks.first?.contains(words) == true, "the next block of \(page.name): \(blocks.prefix(1))")
        return blocks.removeFirst()
    }

    func attempt(_ commands: String) async throws -> (status: Int32?, output: String) {
        let (shell, log) = try start(commands)
        defer { stop(shell) }
        return (await shell.ended(within: 120), try text(log))
    }

    private func start(_ commands: String) throws -> (shell: ChildProcess, log: String) {
        terminals += 1
        let log = "terminal-\(terminals).log"
        // The shell outlives a signal, so that its status is the command's. A variable is passed on once it is set.
        let script = """
            set -euo pipefail
            trap : TERM
            source exported
            export() { builtin export "$@"; declare -p "${@%%=*}" >>exported; }
            \(commands)
            """
        let command = ["env", "-i", "-C", folder.path] + environment + ["bash", "-c", script]
        return (try ChildProcess(command, output: .file(file(log).path), detached: true), log)
    }

    /// Signals the whole group, as a terminal does.
    @discardableResult
    private func stop(_ shell: ChildProcess) -> Int32 {
        if shell.isRunning { killpg(shell.identifier, SIGTERM) }
        return shell.wait()
    }

    // MARK: Files and answers

    func file(_ name: String) -> URL { folder.appending(path: name) }
    func text(_ name: String) throws -> String { try String(contentsOf: file(name), encoding: .utf8) }
    func write(_ text: String, to name: String) throws { try Data(text.utf8).write(to: file(name)) }

    /// Changes who may write to an account.
    func change(_ handle: String, to setting: String) throws {
        world.set(handle, to: setting)
        try JSONEncoder().encode(world.accounts).write(to: file("accounts.json"), options: .atomic)
    }

    /// Expects exactly these rows in a CSV file. Cells that a row does not name may hold anything.
    func expect(_ name: String, has rows: [[String: String]], sourceLocation: SourceLocation = #_sourceLocation) throws
    {
        let found = try CSVTable(file(name)).rows
        #expect(found.count == rows.count && !rows.isEmpty, "\(name): \(found)", sourceLocation: sourceLocation)
        for (cells, row) in zip(found, rows) {
            #expect(cells.filter { row[$0.key] != nil } == row, "\(name)", sourceLocation: sourceLocation)
        }
    }

    /// The edges of a GraphML file, as `SOURCE TARGET`.
    func edges(_ name: String) throws -> [String] {
        try text(name).matches(of: /<edge [^>]*source="([^"]*)" target="([^"]*)"/).map { "\($0.1) \($0.2)" }.sorted()
    }
}
