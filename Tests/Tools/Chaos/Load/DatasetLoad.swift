import ChaosChecker
import Foundation
import NIOHTTP1
import SeededRandom

/// Adds, replaces and exports datasets, each call through a random node.
///
/// They ask for followers, which no volunteer of a run reads. So an upload that ends late makes no work for which the
/// run would have to wait.
struct DatasetLoad {
    private let operate: Operator
    private let board: Board
    private var random: SplitMix64
    private var ledger = DatasetLedger()

    init(operate: Operator, board: Board, seed: UInt64) {
        self.operate = operate
        self.board = board
        random = SplitMix64(seed: seed ^ 0xDA7A)
    }

    /// Works until the faults are over or its task is cancelled.
    mutating func run() async -> DatasetLedger {
        while !board.isEnding, !Task.isCancelled {
            let name = "sheet\(Int.random(in: 0..<Limits.datasets, using: &random))"
            if ledger.acknowledgedNames.contains(name), random.happens(60) {
                let reply = await operate.send(.GET, Self.export(name), to: operate.directory.draw(&random))
                if succeeded(reply) { ledger.check(export: String(decoding: reply.body, as: UTF8.self), of: name) }
            } else {
                await add(name)
            }
            try? await Task.sleep(for: .seconds(Double.random(in: Limits.datasetPause, using: &random)))
        }
        return ledger
    }

    /// Every acknowledged dataset must be there on the healed cluster.
    static func finish(_ ledger: DatasetLedger, _ operate: Operator) async -> DatasetLedger {
        var ledger = ledger
        for name in ledger.acknowledgedNames {
            let reply = await operate.ask(.GET, export(name))
            if let reply, reply.outcome == .done {
                ledger.check(export: String(decoding: reply.body, as: UTF8.self), of: name)
            } else {
                ledger.report("\(name) was acknowledged, and is not exported at the end: \(reply?.detail ?? "")")
            }
        }
        return ledger
    }

    static func export(_ name: String) -> String { "/v1/datasets/\(name)/export" }
    static func upload(_ name: String) -> String { "/v1/datasets/\(name)?ask=followers&replace=true" }

    private mutating func add(_ name: String) async {
        let file = ledger.begin(name, rows: Int.random(in: Limits.datasetRows, using: &random))
        let reply = await operate.send(
            .PUT, Self.upload(name), to: operate.directory.draw(&random),
            body: Body.Table(lines: file.lines))
        if succeeded(reply) { ledger.acknowledge(file) }
    }

    /// Notes the answers that no fault explains.
    private func succeeded(_ reply: Reply) -> Bool {
        if let status = reply.status, [400, 415, 422, 500].contains(status) {
            board.noteWrongAnswer("a call about a dataset got \(status) from \(reply.node): \(reply.detail ?? "")")
        }
        return reply.outcome == .done
    }
}
