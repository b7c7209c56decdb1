import Coding
import Routes
import Testing

@Suite("The encoding of answers to forwarded calls")
struct ForwardedAnswerTests {
    private static let full = ForwardedAnswer.answered(
        status: 429, headers: [("Retry-After", "1")], contentType: "application/problem+json", body: [])

    @Test("an answer is read as it was written")
    func roundTrip() throws {
        let body = Array("{}".utf8)
        let answer = ForwardedAnswer.answered(
            status: 200, headers: [("traceparent", "00"), ("a", "")], contentType: "application/json", body: body)
        guard
            case .answered(200, let headers, "application/json", body)? = try? ForwardedAnswer(
                encoded: answer.encoded())
        else {
            Issue.record("a different answer was decoded")
            return
        }
        #expect(headers.map(\.name) == ["traceparent", "a"])
        #expect(headers.map(\.value) == ["00", ""])
    }

    @Test("an answer without content has no type")
    func noContent() {
        let answer = ForwardedAnswer.answered(status: 204, headers: [], contentType: nil, body: [])
        guard case .answered(204, _, nil, [])? = try? ForwardedAnswer(encoded: answer.encoded()) else {
            Issue.record("a different answer was decoded")
            return
        }
    }

    @Test("an answer truncated before its body is refused", arguments: 0..<full.encoded().count)
    func truncated(length: Int) {
        #expect((try? ForwardedAnswer(encoded: Array(Self.full.encoded().prefix(length)))) == nil)
    }

    @Test("a status that is not a final status is refused", arguments: [0, 100, 199, 600, 65_535])
    func status(status: Int) {
        #expect((try? ForwardedAnswer(encoded: [2, UInt8(status >> 8), UInt8(status & 255), 0, 0, 0, 0, 0])) == nil)
    }

    @Test("the answer `elsewhere` takes one byte, and an unknown answer is refused")
    func notExecuted() {
        #expect(ForwardedAnswer.notExecuted.encoded() == [1])
        guard case .notExecuted? = try? ForwardedAnswer(encoded: [1]) else {
            Issue.record("the answer was not decoded")
            return
        }
        for bytes: [UInt8] in [[1, 0], [0], [3], [255]] { #expect((try? ForwardedAnswer(encoded: bytes)) == nil) }
    }
}
