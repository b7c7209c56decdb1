import Foundation
import LocalCluster
import NIOCore

/// Checks the same users again and again, and compares what reading the present costs early and late.
struct HistoryRun {
    private static let checks = (early: 2, late: 200)
    /// Each export is repeated, and the cheapest counts.
    private static let repeats = 3

    private static let lists = Checker(service: "followings") { _, body in
        body.writeString(
            #","related":[\#((0..<100).map { #"{"screenName":"friend\#($0)"}"# }.joined(separator: ","))]"#)
    }

    let run: Run

    func measure() async throws -> [Figure] {
        try await measure(
            "verdicts", .verdicts, users: 5000, settings: "{}", exports: ["Export": ""], on: 1)
            + measure(
                "lists", Self.lists, users: 200, settings: #"{"maxDepth":0,"bucketSize":10}"#,
                exports: ["Export": "", "Relations": "--what relations", "Graph": "--format graphml"], on: 2)
    }

    private func measure(
        _ name: String, _ checker: Checker, users: Int, settings: String, exports: [String: String], on number: Int
    ) async throws -> [Figure] {
        try await NodeUnderLoad.with(run, number: number, service: checker.service, settings: settings) { node in
            run.note("checking \(users) users for \(name), \(Self.checks.late) times")
            let names = Names(count: users).all()
            try await node.add(names, markedFor: checker.service)
            var costs: [[String: Double]] = []
            var sizes: [Int] = []
            for check in 1...Self.checks.late {
                try await node.work(checker, until: users)
                guard check == Self.checks.early || check == Self.checks.late else {
                    try await node.recheck(names[...])
                    continue
                }
                try await node.settle()
                sizes.append(node.process.diskBytes().shards)
                var cost: [String: Double] = [:]
                for (what, query) in exports {
                    for _ in 1...Self.repeats {
                        let seconds = try await processorTime(of: node) {
                            _ = try await FinishedCommand(
                                Self.export(query, of: checker.service, at: node.process), in: run)
                        }
                        cost[what] = min(seconds, cost[what] ?? .infinity)
                    }
                }
                cost["Recheck"] = try await processorTime(of: node) {
                    try await node.call(
                        "POST", "/v1/rechecks", #"{"service":"\#(checker.service)","olderThanSeconds":1}"#)
                }
                guard try await node.done() == 0 else { throw LocalFailure("the recheck has left users out") }
                costs.append(cost)
            }
            let growth = Double(sizes[1] - sizes[0]) / Double(users * (Self.checks.late - Self.checks.early))
            let disk = Figure(name + "Bytes", growth, "bytes", "disk for each further check of \(name)")
            return [disk]
                + costs[0].sorted { $0.key < $1.key }.map { what, early in
                    Figure(
                        name + what, (costs[1][what] ?? 0) / early, "times", goal: .atMost(2),
                        "\(what) of \(name) after \(Self.checks.late) checks, against \(plain(1000 * early)) ms after 2"
                    )
                }
        }
    }

    private static func export(_ options: String, of service: String, at node: NodeProcess) -> [String] {
        ["export", "--service", service, "--data", node.data] + options.split(separator: " ").map(String.init)
    }

    private func processorTime(of node: NodeUnderLoad, _ work: () async throws -> Void) async throws -> Double {
        let before = ProcessFigures.exactProcessorSeconds(of: node.process.identifier)
        try await work()
        return ProcessFigures.exactProcessorSeconds(of: node.process.identifier) - before
    }
}
