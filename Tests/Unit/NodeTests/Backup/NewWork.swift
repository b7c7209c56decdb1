import HTTPServer
import Testing
import Values

extension FolderNode {
    /// Adds a dataset, has all waiting users checked, and audits both. It shows what a restore or a recovery has left wrong.
    func expectNewWorkSucceeds() async throws {
        let lines: [String] = (0..<30).map { "fresh\($0),cell \($0)" }
        let file: String = (["screenName,own"] + lines).joined(separator: "\n")
        let upload: RawAnswer = try await call("PUT", "/v1/datasets/fresh", headers: ["Content-Type: text/csv"], file)
        try #require(upload.status == 201, "\(upload.text)")

        let volunteer = FolderVolunteer(id: "99")
        try await volunteer.register(at: self)
        var reported: Int = 0
        while let lease = try await volunteer.lease(1, at: self).first {
            try await volunteer.report(lease, at: self)
            reported += 1
        }
        #expect(try await volunteer.statistics(at: self).done == reported)
        #expect(try await json("GET", "/v1/datasets/fresh")["done"]?.number?.integer == lines.count)
        let table: String = try await call("GET", "/v1/datasets/fresh/export?format=csv").text
        let rows: [Substring] = table.split(whereSeparator: \.isNewline)
        #expect(rows.dropFirst().map { $0.split(separator: ",").prefix(2).joined(separator: ",") } == lines)
    }
}
