import HTTPServer
import Routes
import Tables
import Testing
import Values

@Suite("The rows of a JSON body are judged one by one")
struct ImportBatchTests {
    @Test(
        "the error for a row shows that row and nothing after it",
        arguments: [#"{"a":"}]\"}"}"#, "[[1],{}]", "{}", #"["\#(String(repeating: "x", count: 100))"]"#])
    func shown(row: String) throws {
        let rows = try JSONDocument(parsing: Array("[\(row),{\"screenName\":\"next\"}]".utf8)).root
        var batch = ImportBatch()
        for (index, row) in rows.elements.enumerated() { batch.judge(row, line: index + 1) }
        #expect(batch.invalid.map(\.value) == [String(row.prefix(64))])
        #expect(batch.rows.count == 1)
    }
}
