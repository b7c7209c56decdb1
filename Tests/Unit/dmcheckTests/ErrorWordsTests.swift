import Coordinator
import Testing
import Values
import dmcheck

@Suite("No error reaches a person as a Swift value")
struct ErrorWordsTests {
    enum Undescribed: Error { case ranOut(DeliveryOutcome) }

    @Test("a refusal of the command's own node is a sentence")
    func refusal() {
        let exit = CommandExit(of: Refusal.timeout(.notApplied))
        #expect(exit.standardError == "dmcheck: The request was not answered within its deadline.")
    }

    @Test("an error without a description is spelled out")
    func undescribed() {
        let exit = CommandExit(of: Undescribed.ranOut(.notApplied))
        #expect(exit.standardError == "dmcheck: unexpected failure: ran out not applied")
        #expect(CommandExit(of: CancellationError()).standardError == "dmcheck: interrupted")
    }
}
