import Testing
import dmcheck

@Suite("Options that will not do what was meant")
struct ArgumentWarningTests {
    private func warnings(_ line: String) -> [String] {
        ArgumentWarnings(line.split(separator: " ").map(String.init)).all
    }

    @Test(arguments: ArgumentWarnings.listOptions)
    func repeatedList(option: String) {
        #expect(
            warnings("check \(option) a people.csv \(option)=b,c") == [
                "\(option) a is ignored, because only the last \(option) counts; for all of them, write \(option) a,b,c"
            ])
    }

    @Test("times are no list")
    func repeatedTime() {
        #expect(
            warnings("client revert 7 --from 1h --from 2h") == [
                "--from 1h is ignored, because only the last --from counts"
            ])
    }

    @Test(arguments: ["--max-age", "--every", "--expires", "--older-than"])
    func missingUnit(option: String) {
        #expect(
            warnings("dataset set a \(option) 30") == ["\(option) 30 counts in seconds; for days, write \(option) 30d"])
    }

    @Test(arguments: [
        "check --from a,b --only dm", "check --from a --from a", "check --except a --except b", "check --max-age 30s",
        "dataset set a --every 0", "invite create --expires 3600", "check -- --max-age 30",
    ])
    func quiet(line: String) { #expect(warnings(line) == []) }
}
