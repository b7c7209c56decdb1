import Coding
import HTTPServer
import NIOHTTP1
import Routes
import Testing

@Suite("The encoding of forwarded calls")
struct ForwardedCallTests {
    private static let calls = [
        ForwardedCall(
            method: "POST", path: "/v1/leases?wait=30",
            headers: [("Authorization", "Bearer 7.c"), ("Content-Type", "application/json")], peer: "192.0.2.7",
            body: Array("{\"count\":2}".utf8)),
        ForwardedCall(method: "GET", path: "/v1/users/K%C3%B6nig", headers: [("a", "")], peer: "::1", body: []),
        ForwardedCall(method: "", path: "", headers: [], peer: "", body: []),
    ]
    /// Without a body and with one header: every byte of it belongs to a length, a text or the number of headers.
    private static let bare = calls[1].encoded()

    @Test("a call and its answer keep their bytes")
    func layout() {
        let texts = "abcde".utf8.map { [0, 0, 0, 1, $0] }
        let end: [UInt8] = [1] + texts[3] + texts[4] + [9]
        let call = ForwardedCall(method: "a", path: "b", headers: [("d", "e")], peer: "c", body: [9])
        #expect(call.encoded() == Array(texts[..<3].joined()) + end)
        let answer = ForwardedAnswer.answered(status: 404, headers: [("d", "e")], contentType: "a", body: [9])
        let head: [UInt8] = [2, 1, 148] + texts[0]
        #expect(answer.encoded() == head + end)
    }

    @Test("a call is read as it was written", arguments: calls)
    func roundTrip(call: ForwardedCall) throws {
        let read = try ForwardedCall(encoded: call.encoded())
        #expect((read.method, read.path, read.peer) == (call.method, call.path, call.peer))
        #expect(read.headers.map(\.name) == call.headers.map(\.name))
        #expect(read.headers.map(\.value) == call.headers.map(\.value))
        #expect(read.body == call.body)
    }

    @Test("a call truncated before its body is refused", arguments: 0..<bare.count)
    func truncated(length: Int) { #expect((try? ForwardedCall(encoded: Array(Self.bare.prefix(length)))) == nil) }

    @Test("all bytes after the headers are the body")
    func body() throws {
        let body = [UInt8](repeating: 7, count: 1 << 20)
        #expect(try ForwardedCall(encoded: Self.bare + body).body == body)
    }

    @Test("a text whose length exceeds the remaining bytes is refused", arguments: [4, 1 << 16, Int(UInt32.max)])
    func tooLong(length: Int) {
        let head = (0..<4).map { UInt8(truncatingIfNeeded: length >> (24 - 8 * $0)) }
        #expect((try? ForwardedCall(encoded: head + Array("GET".utf8))) == nil)
        #expect((try? ForwardedAnswer(encoded: [2, 0, 200] + head + Array("abc".utf8))) == nil)
    }

    @Test("a text that is not UTF-8 is refused")
    func notText() {
        #expect((try? ForwardedCall(encoded: [0, 0, 0, 1, 0xFF] + Self.bare.dropFirst(7))) == nil)
        #expect((try? ForwardedAnswer(encoded: [2, 0, 200, 0, 0, 0, 1, 0x80, 0])) == nil)
    }

    @Test("a call with fewer headers than announced is refused")
    func tooFewHeaders() {
        let none = ForwardedCall(method: "GET", path: "/", headers: [], peer: "", body: []).encoded()
        #expect((try? ForwardedCall(encoded: none)) != nil)
        #expect((try? ForwardedCall(encoded: none.dropLast() + [1])) == nil)
        #expect((try? ForwardedCall(encoded: none.dropLast() + [255] + Self.bare)) == nil)
    }

    @Test("a call with an invalid method is not executed")
    func method() {
        var call = Self.calls[0]
        #expect(call.head?.target == call.path)
        call.method = "GE T"
        #expect(call.head == nil)
    }

    @Test("a header cannot hold another one")
    func headers() throws {
        var call = Self.calls[0]
        call.headers = [("Authorization", "Bearer a\r\nX-Other: b"), ("a b", "c"), ("Idempotency-Key", "k")]
        let head = try #require(call.head)
        #expect(head.authorization == nil)
        #expect(head.idempotencyKey == "k")
    }

    @Test("a call's number is its first eight bytes, and fewer bytes are refused")
    func number() throws {
        let bytes: [UInt8] = [1, 2, 3, 4, 5, 6, 7, 0xFF]
        let (number, rest) = try #require(CallNumber.take(from: bytes + [9]))
        #expect(number.bytes == bytes)
        #expect(rest == [9])
        for length in 0..<8 { #expect(CallNumber.take(from: Array(bytes.prefix(length))) == nil) }
    }
}
