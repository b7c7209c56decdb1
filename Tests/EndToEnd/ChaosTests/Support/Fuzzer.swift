import Foundation
import SeededRandom

/// Sends bad input to every call of a node and records the wrong answers.
///
/// No input may have an effect. Input that could be valid by chance carries an unknown token. Input with an operator's
/// token is malformed or only reads.
struct Fuzzer {
    /// A call of the API, with parameters that name nothing that exists.
    struct Call {
        var method: String
        var target: String
    }

    let port: Int
    let input: BadInput
    let calls: [Call]
    let operatorToken: String
    /// The requests that were answered with a status of 500 or above, unless the machine had paused the node.
    private(set) var failures: [String] = []
    private(set) var sent = 0
    private(set) var answered = 0

    init(port: Int, input: BadInput, calls: [Call], operatorToken: String) {
        self.port = port
        self.input = input
        self.calls = calls
        self.operatorToken = operatorToken
    }

    private static let stranger = "op-root." + String(repeating: "x", count: 43)

    /// Sends each input of the corpus once to every call.
    mutating func playCorpus() {
        for request in input.requests { play(request) }
        // An empty body is valid for calls that need no body.
        let bodies = (input.malformed + input.misshapen).filter { !$0.isEmpty }
        for call in calls {
            for body in bodies { play(call, body, token: operatorToken) }
        }
        for target in input.targets { play("GET", target, token: operatorToken) }
        for call in calls where call.method != "GET" {
            for body in BadInput.extremes { play(call, body, token: operatorToken) }
        }
    }

    /// Sends the given number of mutations, or stops when the time is up.
    mutating func playMutations(_ count: Int, until end: ContinuousClock.Instant, using random: inout SplitMix64) {
        let bodies = input.malformed.filter { $0.count < 4096 } + input.misshapen
        for _ in 0..<count where ContinuousClock.now < end {
            switch Int.random(in: 0..<4, using: &random) {
            case 0: play(random.mutate(random.draw(input.requests), with: input.requests))
            case 1: play("GET", random.mutate(random.draw(input.targets), with: input.targets), token: operatorToken)
            case 2: play("GET", random.query(of: random.draw(calls).target), token: operatorToken)
            default:
                guard let call = calls.randomElement(using: &random) else { return }
                play(call, random.mutate(random.draw(bodies), with: bodies), token: Self.stranger)
            }
        }
    }

    private mutating func play(_ call: Call, _ body: [UInt8], token: String) {
        play(call.method, Array(call.target.utf8), token: token, body: body)
    }

    private mutating func play(_ method: String, _ target: [UInt8], token: String, body: [UInt8]? = nil) {
        var head = "\r\nHost: localhost\r\nConnection: close\r\nAuthorization: Bearer \(token)\r\n".utf8.map { $0 }
        if let body { head += Array("Content-Length: \(body.count)\r\n".utf8) }
        play(Array("\(method) ".utf8) + target + Array(" HTTP/1.1".utf8) + head + Array("\r\n".utf8) + (body ?? []))
    }

    /// Sends one request on a new connection, then closes the sending side.
    private mutating func play(_ request: [UInt8]) {
        sent += 1
        guard let socket = RawSocket(port: port, patience: 2) else {
            failures.append("no connection for \(Self.shown(request))")
            return
        }
        socket.send(request)
        socket.finishSending()
        let answer = socket.receiveToEnd()
        if answer.starts(with: Array("HTTP/1.1 ".utf8)) { answered += 1 }
        if answer.contains(Array("HTTP/1.1 5".utf8)), !answer.contains(Array("The node was paused".utf8)) {
            failures.append("\(Self.shown(answer)) to \(Self.shown(request))")
        }
    }

    private static func shown(_ bytes: [UInt8]) -> String {
        String(decoding: bytes.prefix(400), as: UTF8.self).debugDescription
    }
}

extension SplitMix64 {
    fileprivate mutating func draw<Element>(_ elements: [Element]) -> Element where Element: Sendable {
        elements[Int.random(in: elements.indices, using: &self)]
    }

    /// A target with a known query parameter and an unexpected value.
    fileprivate mutating func query(of target: String) -> [UInt8] {
        let names = ["cursor", "limit", "from", "to", "asOf", "prefix", "state", "service", "digest", "consistency"]
        let alphabet = Array("ABCxyz019-_%+:.TZ".utf8)
        let value = (0..<Int.random(in: 0...40, using: &self)).map { _ in draw(alphabet) }
        return Array("\(target)?\(draw(names))=".utf8) + value
    }
}
