import AnswerRules
import CommandIO
import Tables
import Testing
import Values
import dmcheck

@Suite("What check tells its user")
struct CheckWordingTests {
    @Test("its help has the options by purpose, with --from first, and explains the verdicts")
    func help() async throws {
        let help = try #require(await CommandLineParsing.ending(of: ["check", "--help"])).standardOutput
        let firsts = help.matches(of: /\n([A-Z ]+):\n  (--[a-z-]+)/).map { "\($0.1) \($0.2)" }
        #expect(firsts.first == "THE ANSWERS --from")
        #expect(firsts.contains("CHECKING AGAIN --update"))
        #expect(help.contains("non_dm"))
    }

    @Test("a second file is not offered as the output")
    func secondFile() async throws {
        let ending = try #require(await CommandLineParsing.ending(of: ["check", "a.csv", "b.csv"]))
        #expect(!ending.standardError.contains("-o b.csv"))
    }

    @Test("a message does not name the API's parameters")
    func withoutHTTP() {
        let ending = CommandExit(of: CommandFailure("choose one with --sheet (over HTTP: sheet=). The sheets are"))
        #expect(ending.standardError == "dmcheck: choose one with --sheet. The sheets are")
    }

    @Test("every reason that it writes is recognised in an earlier table")
    func reasons() { #expect(Reach.Reason.allCases.map(\.rawValue) == AnswerColumn.reasons) }
}
