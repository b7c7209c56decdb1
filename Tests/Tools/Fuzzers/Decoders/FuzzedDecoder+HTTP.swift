import Coordinator
import Cryptography
import Datasets
import HTTPServer
import Logging
import NIOHTTP1
import Routes
import ShardMessages
import Values

/// Decoders of requests from clients and operators.
extension FuzzedDecoder {
    /// Any JSON text, and all accessors of the parsed document.
    static let json = FuzzedDecoder("json") { bytes throws(ViolatedGuarantee) in
        guard let document = try? JSONDocument(parsing: bytes) else { return }
        try walk(document.root)
    }

    private static func walk(_ value: ParsedJSON) throws(ViolatedGuarantee) {
        switch value.kind {
        case .null: break
        case .true, .false: try expect(value.boolean != nil, "a boolean has a value")
        case .number: try expect(value.number != nil, "a number has a value")
        case .string: try expect(value.string != nil, "a string has a value")
        case .array:
            var count = 0
            for element in value.elements {
                try walk(element)
                count += 1
            }
            try expect(count == value.count, "an array has as many elements as it says")
        case .object:
            // Compare bytes, because different texts may be equal as strings.
            var keys: Set<[UInt8]> = []
            for (key, member) in value.members {
                try expect(keys.insert(Array(key.text.utf8)).inserted, "no key appears twice")
                try walk(member)
            }
            try expect(keys.count == value.count, "an object has as many members as it says")
        }
    }

    /// A call: `METHOD target`, a line break and the body. Its answer must be one that the API allows.
    package static let calls = FuzzedDecoder(
        "calls",
        asynchronously: { bytes throws(ViolatedGuarantee) in
            let line = bytes.prefix { $0 != UInt8(ascii: "\n") }
            let words = line.split(separator: UInt8(ascii: " "), maxSplits: 1).map {
                String(decoding: $0, as: UTF8.self)
            }
            guard words.count == 2, let target = try? RequestTarget(words[1]),
                case .route(let position, let parameters) = routes.match(
                    HTTPMethod(rawValue: words[0]), target.segments)
            else { return }
            let route = routes.routes[position]
            guard let query = try? QueryValues(target.query, for: route.query) else { return }
            var value: ParsedJSON?
            switch route.body {
            case .none, .file: break
            case .json(let schema, _, _), .jsonOrRows(let schema, _):
                guard let root = try? JSONDocument(parsing: Array(bytes.dropFirst(line.count + 1))).root,
                    (try? schema.check(root)) != nil
                else { return }
                value = root
            }
            let call = Call(
                caller: .nobody, parameters: parameters, query: query, json: value,
                peer: HTTPPeer(address: "192.0.2.1"), trace: trace, performer: Unavailable(), logger: silence)
            do {
                _ = try await route.perform(call)
            } catch {
                // Anything else would be answered 500.
                try expect(
                    error is HTTPProblem || error is MalformedCall || error is Refusal || error is JSONFieldError,
                    "\(route.path.text) threw \(error)")
            }
        })

    /// Join tokens, bearer tokens and the `traceparent` header.
    static let tokens = FuzzedDecoder("tokens") { bytes throws(ViolatedGuarantee) in
        let text = String(decoding: bytes, as: UTF8.self)
        if let token = JoinToken(text) {
            try expect(token.text == text, "a token is read in the one spelling that is written")
        }
        if let trace = TraceContext(traceparent: text) {
            try expect(TraceContext(traceparent: trace.traceparent) == trace, "a trace context survives a round trip")
        }
        if let decoded = Base64URL.decode(text) {
            try expect(Base64URL.encode(decoded) == text, "base64 has one spelling")
        }
        _ = Caller(authorization: text)
    }

    static let timestamp = FuzzedDecoder("timestamp") { bytes throws(ViolatedGuarantee) in
        guard let time = Timestamp(String(decoding: bytes, as: UTF8.self)) else { return }
        try expect(Timestamp(time.text).map(\.text) == time.text, "a time is read as it is written")
    }

    private static let trace: TraceContext = {
        var random = Zeros()
        return TraceContext(using: &random)
    }()

    private static let silence = Logger(label: "fuzzer") { _ in SwiftLogNoOpLogHandler() }

    /// All calls of the interface.
    package static let routes: RouteTable = {
        var environment = HTTPEnvironment(
            performer: Unavailable(), settings: { ClusterSettings() }, now: { Timestamp(milliseconds: 0) },
            monotonicMilliseconds: { 0 }, metrics: PrometheusRegistry(), logger: silence)
        environment.registry = { Registry(stateVersion: StateVersion.newest) }
        return Endpoints(environment).table()
    }()
}

/// A stand-in for the coordinator. Only well-formed requests reach it.
private struct Unavailable: CallPerforming {
    func perform(_ submission: Submission) async -> Result<AnyServed, Refusal> { .failure(.timeout(.notApplied)) }
}

private struct Zeros: RandomNumberGenerator {
    mutating func next() -> UInt64 { 0 }
}
