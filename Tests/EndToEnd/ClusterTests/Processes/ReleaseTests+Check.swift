import Foundation
import TestSupport
import Testing

extension RealNodes.ReleaseTests {
    /// The world and the command are those of `Tests/Fixtures/Releases/recorded_check.py`.
    @Test(
        "its interrupted check goes on a day later, repeats no finished look-up, and gives the true table",
        arguments: releases(with: "check.tar.gz"))
    func interruptedCheck(release: String) async throws {
        let finished = try Self.table("check.tsv", of: release)
        let (withVerdict, withTies) = (Set(finished[0]), Set(finished[1]))
        let handles = (1...300).map { "p\($0).example" }
        try setClock(to: release, daysLater: 1)

        try await RandomWorld.with(seed: 9, accounts: handles.count) { world in
            let url = "http://127.0.0.1:\(world.port)"
            // The files get the present time, which the shifted clock moves too.
            let run = try await shell(
                """
                tar --no-same-owner -xmzf \(Self.recordings)/\(release)/check.tar.gz
                export DMCHECK_BLUESKY_URL=\(url) DMCHECK_X_URL=\(url) DMCHECK_BLUESKY_RATE=1000 XDG_STATE_HOME=$PWD/state
                \(program.joined(separator: " ")) check people.csv --from me.example --json
                """)
            try #require(run.status == 0, "\(run.errorOutput)")

            let asked = try await world.requests().flatMap { URLComponents(string: $0)?.queryItems ?? [] }
            func values(of names: String...) -> Set<String> {
                Set(asked.filter { names.contains($0.name) }.compactMap(\.value))
            }
            #expect(values(of: "actors", "actor").intersection(handles) == Set(handles).subtracting(withVerdict))
            #expect(values(of: "others").intersection(withTies) == [])

            let rows = try run.output.split(separator: "\n").map { try JSON(text: String($0)) }
            let accounts = try await world.steer("/truth?from=did:plc:me")
            let truth = accounts.filter { handles.contains($0["handle"].string ?? "") }
            for column in ["handle", "verdict"] + RandomWorld.columns {
                #expect(rows.map { $0[column] } == truth.map { $0[column] }, "\(column)")
            }
            #expect(try FileManager.default.contentsOfDirectory(atPath: "\(folder)/state/dmcheck") == [])
        }
    }
}
