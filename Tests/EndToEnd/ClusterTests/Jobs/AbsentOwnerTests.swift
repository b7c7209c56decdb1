import NIOHTTP1
import TestConditions
import TestSupport
import Testing

@Suite("The changes of a list whose owner was away between two readings", .needsRealNodes)
struct AbsentOwnerTests {
    @Test("a new follow is listed, however far back they reach", arguments: ["followings", "followers"])
    func followIsListed(question: String) async throws {
        try await TestNode.run { node in
            let office = try await Office(node)
            var sky = Sky(count: 2)
            var queries = ["", "&since=\(office.now)"]
            try await office.add("lists?ask=dm,\(question)", ["h1.example"])
            try await office.add("verdicts", ["h1.example"])
            try await office.work(in: &sky)

            for state in [Sky.Person.State.deactivated, .active, .active] {
                office.pass(days: 1)
                queries.append("&since=\(office.now)")
                sky.people[0].state = state
                try await office.call(.POST, "datasets/verdicts/rechecks", [:])
                try await office.work(in: &sky)
            }

            let (follower, followed) = question == "followings" ? (0, 1) : (1, 0)
            sky.people[follower].follows = [followed]
            try await office.call(.POST, "datasets/lists/rechecks", [:])
            try await office.work(in: &sky)

            for query in queries {
                let follows = try await office.lines("datasets/lists/changes?format=ndjson\(query)")
                    .filter { $0["change"] == "follow" }.map { [$0["from"].string, $0["to"].string] }
                #expect(follows == [[sky.people[follower].handle, sky.people[followed].handle]], "\(query)")
            }
        }
    }
}
