import CheckClient
import Foundation
import Testing

/// `Tests/Simulation/Tab/answers.test.mjs` puts the same table to the browser's checker.
@Suite("Every kind of answer from Bluesky")
struct BlueskyAnswerTests {
    private struct Table: PlatformAPI {
        struct Row {
            let user: String
            let status: Int
            let body: String
            let failsBatch: Bool
            let expected: String
        }

        let rows: [Row]

        init() throws {
            let file = URL(filePath: #filePath).appending(path: "../../../../Tools/StandIns/bluesky-answers.json")
                .standardized
            let objects = try JSONSerialization.jsonObject(with: Data(contentsOf: file)) as? [[String: Any]]
            rows = try #require(objects).map { row in
                let body = try JSONSerialization.data(withJSONObject: #require(row["profile"] ?? row["refusal"]))
                return try Row(
                    user: #require(row["user"] as? String), status: row["status"] as? Int ?? 200,
                    body: String(decoding: body, as: UTF8.self), failsBatch: row["failsBatch"] != nil,
                    expected: #require(row["expected"] as? String))
            }
        }

        func close() {}

        func send(_ request: PlatformRequest) -> PlatformResponse {
            let query = URLComponents(string: request.target)?.queryItems ?? []
            let asked = rows.filter { row in query.contains { $0.value == row.user.lowercased() } }
            if let row = asked.last(where: { $0.failsBatch || query.first?.name == "actor" }) {
                return PlatformResponse(status: row.status, body: row.body)
            }
            let profiles = asked.filter { $0.status == 200 }.map(\.body).joined(separator: ",")
            return PlatformResponse(status: 200, body: #"{"profiles":[\#(profiles)]}"#)
        }
    }

    @Test("one batch gives each account the result of the table", arguments: [true, false])
    func batch(isAlone: Bool) async throws {
        let table = try Table()
        let checker = PersistentChecker(
            BlueskyChecker(api: table), terms: .bluesky, isAlone: isAlone, clock: VirtualTime().stopwatch
        ) { true }
        // A volunteer asks again about the users that a run leaves out.
        var found: [String: String] = [:]
        for _ in 0..<3 {
            let users = table.rows.filter { found[$0.user] == nil }.map { UserReference(screenName: $0.user) }
            let run = try await PlatformRun(checker, users: users)
            for result in run.results {
                found[result.screenName] = ([result.verdict.rawValue] + result.flags).joined(separator: " ")
            }
        }
        #expect(table.rows.count > 10)
        for row in table.rows { #expect(found[row.user] ?? "no result" == row.expected, "\(row.user)") }
    }
}
