import ShardMessages
import Testing
import Values
import dmcheck

@Suite("The name of a dataset, made from its file's name")
struct DatasetNameTests {
    @Test(
        "folders, endings and signs are left out",
        arguments: [
            ("people.csv", "people"), ("lists/Members 2026.csv.gz", "members-2026"), ("Zürich_v2.xlsx", "zurich-v2"),
            ("2026.csv", "list-2026"), ("handles", "handles"), ("-", nil), ("名簿.csv", nil),
            (String(repeating: "abc ", count: 10), "abc-abc-abc-abc-abc-abc-abc-abc"),
        ] as [(String, String?)])
    func names(file: String, name: String?) { #expect(DatasetName(ofFile: file)?.text == name) }
}
