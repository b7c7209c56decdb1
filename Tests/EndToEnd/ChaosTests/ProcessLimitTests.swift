import NIOHTTP1
import TestConditions
import TestSupport
import Testing

@Suite("A node works within its resource limits", .needsRealNodes, .serialized, .timeLimit(.minutes(2)))
struct ProcessLimitTests {
    /// A socket that can be kept in an array.
    private final class Held {
        let socket: RawSocket

        init?(port: Int) {
            guard let socket = RawSocket(port: port, patience: 10) else { return nil }
            self.socket = socket
        }
    }

    @Test("with more idle connections than file descriptors, new clients are served and their data is stored")
    func fewOpenFiles() async throws {
        try await SingleNode.run(arguments: ["--insecure-http"], openFiles: 300) { node, api in
            #expect(node.complaint.contains("the limit of open files"))
            let port = node.port
            let answered = await onThread {
                let held = (0..<400).compactMap { _ in Held(port: port) }
                return (0..<5).count { _ in
                    guard let newcomer = Held(port: port) else { return false }
                    newcomer.socket.send(Array("GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n".utf8))
                    return withExtendedLifetime(held) {
                        newcomer.socket.receive().starts(with: Array("HTTP/1.1 200".utf8))
                    }
                }
            }
            #expect(answered == 5)
            let stored = try await api.operate(.POST, "/v1/users", ["users": [["screenName": "alice"]]])
            #expect(stored.json["added"].int == 1)
        }
    }

    #if os(Linux)
        @Test("it raises its limit of open files, and leaves no core dump with keys in it")
        func limits() async throws {
            try await SingleNode.run { node, _ in
                let limits = node.limits.split(separator: "\n").map { $0.split(separator: " ") }
                #expect(limits.first { $0.starts(with: ["Max", "core"]) }?.dropFirst(4).prefix(2) == ["0", "0"])
                let files = try #require(limits.first { $0.starts(with: ["Max", "open", "files"]) })
                let (soft, hard) = (try #require(Int(files[3])), Int(files[4]) ?? .max)
                #expect(soft == min(hard, 65_536) || soft > 65_536)
            }
        }
    #endif
}
