import Foundation
import LocalCluster

/// Takes many users on one node through import, checks, export, backup and restore.
struct LargeListRun {
    let run: Run
    /// The node's `--memory`; `nil` for its default.
    let memory: Int?
    private(set) var figures: [Figure] = []

    private var options: [String] { memory.map { ["--memory", "\($0)"] } ?? [] }

    /// - Parameter quick: ends after the import.
    mutating func measure(quick: Bool) async throws {
        let service = Checker.verdicts.service
        let tenth = try await NodeUnderLoad.with(run.part("tenth", users: 0), service: service, settings: "{}") {
            node in
            try await step("smallImport", of: run.users / 10, at: node.process) { [run] in
                try await node.add(Names(count: run.users / 10).all(), markedFor: service)
            }
        }

        let names = Names(count: run.users).all()
        try await NodeUnderLoad.with(run, options: options, service: service, settings: "{}") { node in
            let whole = try await step("import", of: names.count, at: node.process) {
                try await node.add(names, markedFor: service)
            }
            figures.append(
                Figure(
                    "importGrowth", whole / tenth, "times", goal: .atMost(1.5),
                    "its time for each, against the small import"))
            if !quick { try await use(node, with: names) }
            let peak = node.process.figures().peakResidentBytes
            figures.append(Figure("peakMemory", Double(peak >> 20), "MiB", "peak memory of the node"))
        }
        if !quick { try await restore(names) }
    }

    private var backup: String { "\(run.folder)/backup" }

    private mutating func use(_ node: NodeUnderLoad, with names: [String]) async throws {
        try await step("checks", of: names.count, at: node.process) {
            try await node.work(.verdicts, until: names.count)
        }
        try await step("export", of: names.count, at: node.process) { [self] in
            try await compareExport(of: node.process, with: names)
        }
        try await step("backup", of: names.count, at: node.process) { [run, backup] in
            _ = try await FinishedCommand(["backup", "--out", backup, "--data", node.process.data], in: run)
        }
    }

    private mutating func restore(_ names: [String]) async throws {
        run.note("restore")
        let node = run.node(2)
        defer { node.kill() }
        let restored = try await FinishedCommand(["restore", backup, "--data", node.data], in: run)
        figures.append(Figure("restoreProcessor", restored.processorSeconds, "s", "processor time of the restore"))
        try await run.start(node, options)
        try await compareExport(of: node, with: names)
    }

    /// Returns the node's processor time for each user.
    @discardableResult
    private mutating func step(_ name: String, of users: Int, at node: NodeProcess, _ work: () async throws -> Void)
        async throws -> Double
    {
        run.note("\(name) of \(users) users")
        let before = node.figures()
        try await work()
        let after = node.figures()
        let seconds = after.processorSeconds - before.processorSeconds
        let written = Double(after.writtenBytes - before.writtenBytes)
        figures += [
            Figure("\(name)Processor", seconds, "s", "\(name) of \(users) users: processor time of the node"),
            Figure("\(name)Written", written / Double(users), "bytes", "written for each"),
        ]
        return seconds / Double(users)
    }

    /// Each name must have one row, with the verdict that the volunteers gave it.
    private func compareExport(of node: NodeProcess, with names: [String]) async throws {
        let table = Array(
            try await FinishedCommand(["export", "--format", "csv", "--data", node.data], in: run).output)
        var isSeen = [Bool](repeating: false, count: names.count)
        for row in table.split(separator: UInt8(ascii: "\n")).dropFirst() {
            let index = row.prefix { $0 != UInt8(ascii: ",") }.withUnsafeBytes(Names.index)
            let verdict = Checker.verdict(forInitial: row[row.startIndex])
            guard names.indices.contains(index), !isSeen[index],
                row.starts(with: "\(names[index]),,done,\(verdict),".utf8)
            else { throw LocalFailure("the export has a wrong row: \(String(decoding: row, as: UTF8.self))") }
            isSeen[index] = true
        }
        if let missing = isSeen.firstIndex(of: false) { throw LocalFailure("the export lacks \(names[missing])") }
    }
}
