import ChaosChecker
import Foundation
import LocalCluster
import NIOHTTP1

/// A short piece of work for an idle cluster: a new dataset, and new users that new, honest volunteers check.
struct NewWork {
    /// The raw value names the dataset, and begins the names of the users.
    enum Occasion: String {
        case lost, recovered, restored

        /// No other volunteer of the run has one of the numbers from here on.
        fileprivate var firstVolunteer: Int {
            switch self {
            case .lost: 100
            case .recovered: 200
            case .restored: 300
            }
        }
    }

    let occasion: Occasion
    let operate: Operator
    let seed: UInt64

    func upload(_ file: DatasetLedger.File) async throws {
        _ = try await succeed(.PUT, DatasetLoad.upload(file.name), Body.Table(lines: file.lines))
    }

    /// Adds the users, and waits until they are checked. Returns the calls, which are also written to `folder`.
    func checkUsers(recordingIn folder: String) async throws -> [Call] {
        let recorder = try Recorder(file: "\(folder)/\(occasion.rawValue)-\(Artefacts.history)")
        let users: [String] = (0..<Limits.newUsers).map { "\(occasion.rawValue)_\($0)" }
        let body = Body.Addition(users: users.map(Body.User.init), mark: Body.Addition.Mark(priority: "urgent"))
        var addition: Call = try await succeed(.POST, "/v1/users", body).call(.add, by: "operator")
        addition.users = users
        recorder.record(addition)
        await operate.renewInvite()
        let board = Board()
        // Volunteers that finish the remaining work do not misbehave.
        board.end()
        let volunteers: [Task<Void, Never>] = (0..<Limits.volunteers).map { number in
            Task {
                var volunteer = Volunteer(
                    number: occasion.firstVolunteer + number, seed: seed, caller: operate.caller,
                    directory: operate.directory, recorder: recorder, board: board)
                await volunteer.run()
            }
        }
        let isDone: Bool = await poll(within: .seconds(Limits.readySeconds), every: .milliseconds(200)) {
            let registered: Int = recorder.all.count { $0.kind == .register && $0.outcome == .done }
            return await operate.counts()?.waiting == 0 && registered == Limits.volunteers
        }
        board.stop()
        for volunteer in volunteers { await volunteer.value }
        guard isDone else { throw ChaosError.notSettled("the users \(occasion.rawValue)_* were not checked") }
        return recorder.all
    }

    private func succeed(_ method: HTTPMethod, _ path: String, _ body: any Encodable) async throws -> Reply {
        let reply: Reply? = await operate.ask(method, path, body: body, patience: 30)
        guard let reply, reply.outcome == .done else {
            throw ChaosError.failed("\(method) \(path)", reply?.detail ?? "no answer")
        }
        return reply
    }
}
