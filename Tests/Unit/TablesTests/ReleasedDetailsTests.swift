import Foundation
import Tables
import Testing
import Values

@Suite("The columns of a profile in a released table")
struct ReleasedDetailsTests {
    @Test("they stay dmcheck's, whatever fields have been added since")
    func recognised() async throws {
        let file = URL(filePath: #filePath).appending(path: "../../../Fixtures/Releases/a1fddce/details.csv")
            .standardized
        let table = try await Table(Array(Data(contentsOf: file)))
        #expect(table.layout.headings == ["handle", "team"])
        let details = try #require(table.rows.first?.earlier?.details)
        #expect(Array(details.prefix(6)) == ["P1", "The bio of p1", "0", "1", "1", ""])
    }
}
