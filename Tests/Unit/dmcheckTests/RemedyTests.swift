import CheckClient
import CommandIO
import Testing
import dmcheck

@Suite("The refusal of a file ends with a whole command")
struct RemedyTests {
    @Test("the advised option replaces the one that was given", arguments: [["--column", "x"], ["--column=x"], []])
    func completed(given: [String]) {
        let arguments: [String] = ["check", "my list.csv"] + given + ["-o", "a.csv"]
        let message = CommandExit.completingRemedy(
            in: #"If so, use: --column "a.b""#, options: #"--column "a.b""#, arguments: arguments[...])
        #expect(message == #"If so, run: dmcheck check 'my list.csv' -o a.csv --column "a.b""#)
    }

    @Test("words that only look like advice stay as they are")
    func quoted() {
        let text = #"it has no column "a, use: --column 2""#
        #expect(CommandExit(of: CommandFailure(text)).standardError == "dmcheck: " + text)
    }
}
