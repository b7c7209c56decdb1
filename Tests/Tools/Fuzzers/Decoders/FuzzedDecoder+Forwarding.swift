import Coding
import HTTPServer
import NIOHTTP1
import Routes

/// Decoders of forwarded calls and their answers.
extension FuzzedDecoder {
    /// A call with its number. It must decode to a request that a client might have sent.
    static let forwardedCall = FuzzedDecoder("forwarded-call") { bytes throws(ViolatedGuarantee) in
        guard let (number, rest) = CallNumber.take(from: bytes), let call = try? ForwardedCall(encoded: rest) else {
            return
        }
        try expect(number.bytes + call.encoded() == bytes, "a call is written as it was read")
        guard let head = call.head else { return }
        try expect(head.method.rawValue == call.method, "a call keeps its method")
        try expect(head.target == call.path, "a call keeps its target")
        let values = [head.authorization, head.contentType, head.idempotencyKey, head.traceparent].compactMap(\.self)
        try expect(values.count <= call.headers.count, "a call gains no headers")
        try expect(!values.joined().utf8.contains { [0, 10, 13].contains($0) }, "every header value is valid")
        _ = try? RequestTarget(head.target)
    }

    /// An answer with the number of its call.
    static let forwardedAnswer = FuzzedDecoder("forwarded-answer") { bytes throws(ViolatedGuarantee) in
        guard let (number, rest) = CallNumber.take(from: bytes), let answer = try? ForwardedAnswer(encoded: rest) else {
            return
        }
        try expect(number.bytes + answer.encoded() == bytes, "an answer is written as it was read")
        guard case .answered(let status, _, _, _) = answer else { return }
        try expect((200...599).contains(status), "an answer has a final status")
    }
}
