import Foundation
import HTTPServer
import NIOCore
import NIOPosix
import Node
import TestConditions
import Testing
import Values

@Suite("The owner of a data folder creates operators without a token", .needsRealNodes, .timeLimit(.minutes(2)))
struct OwnerAccessTests {
    /// A call through the socket in the folder, which may not exist yet.
    private func call(_ method: String, _ target: String, _ body: String? = nil, in folder: String) async throws
        -> RawAnswer
    {
        guard case .running(let socket) = try OwnedNode.find(folder) else { throw Stopped() }
        let address = try SocketAddress(unixDomainSocketPath: socket.path)
        let request = TestServer.request(method, target, body: body.map { Array($0.utf8) })
        while true {
            do {
                let answer = try await RawConnection.open(to: address) { connection in
                    try await connection.send(request)
                    return try await connection.answer()
                }
                withExtendedLifetime(socket) {}
                return try #require(answer)
            } catch is IOError {
                await Task.yield()
            }
        }
    }

    private struct Stopped: Error {}

    private func token(_ answer: [UInt8]) throws -> String {
        try #require(try JSONDocument(parsing: answer).root["token"]?.string)
    }

    /// Waits for the token to be accepted or refused. Stored requests are committed shortly after the start.
    private func waitUntil(_ status: Int, _ token: String, at node: FolderNode) async throws {
        while try await node.call("GET", "/v1/services", token: token).status != status { await Task.yield() }
    }

    @Test("through a private socket that serves no other calls, however long the folder's path")
    func socket() async throws {
        try await withScratchFolder { scratch in
            let folder = scratch + "/" + String(repeating: "deep/", count: 30) + "data"
            try await FolderNode.run(in: folder) { node in
                let made = try await call("POST", "/v1/operators", #"{"name":"ann"}"#, in: folder)
                #expect(made.status == 201)
                let ann = try token(made.body)
                #expect(try await node.call("GET", "/v1/services", token: ann).status == 200)
                #expect(try await call("GET", "/v1/operators", in: folder).status == 200)
                let attributes = try FileManager.default.attributesOfItem(atPath: folder + "/dmcheck.sock")
                #expect(attributes[.posixPermissions] as? Int == 0o600)
                for target in ["/v1/counts", "/v1/export", "/v1/backup", "/v1/clients/7", "/"] {
                    #expect(try await call("GET", target, in: folder).status == 404, "\(target)")
                }
                #expect(try await call("DELETE", "/v1/operators/ann", in: folder).status == 204)
                #expect(try await node.call("GET", "/v1/services", token: ann).status == 401)
            }
            #expect(!FileManager.default.fileExists(atPath: folder + "/dmcheck.sock"))
        }
    }

    @Test("a socket that a killed node left behind does not block the next start")
    func staleSocket() async throws {
        try await withScratchFolder { scratch in
            let folder = scratch + "/n"
            try await FolderNode.run(in: folder) { _ in }
            let (path, aside) = (folder + "/dmcheck.sock", scratch + "/aside")
            let killed = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                .bind(unixDomainSocketPath: path).get()
            // A clean stop would remove it.
            try FileManager.default.moveItem(atPath: path, toPath: aside)
            try? await killed.close()
            try FileManager.default.moveItem(atPath: aside, toPath: path)
            try await FolderNode.run(in: folder) { _ in
                let answer = try await call("GET", "/v1/operators", in: folder)
                #expect(answer.status == 200)
            }
        }
    }

    @Test("a request to a stopped node is stored without a secret, and committed after its next start")
    func stopped() async throws {
        try await withScratchFolder { scratch in
            let folder = scratch + "/n"
            let admin = try await FolderNode.run(in: folder) { $0.operatorToken }
            func stopped<Value>(_ body: (StoppedNode) throws -> Value) throws -> Value {
                guard case .stopped(let node) = try OwnedNode.find(folder) else { throw Stopped() }
                return try body(node)
            }
            #expect(throws: (any Error).self, "a name with a blank cannot be part of a token") {
                try stopped { try $0.create("Ann Lee") }
            }
            #expect(throws: (any Error).self, "the last one") { try stopped { try $0.revoke("admin") } }
            let ann = try token(try stopped { try $0.create("ann") })
            #expect(throws: (any Error).self, "nobody") { try stopped { try $0.revoke("bob") } }
            try stopped { try $0.revoke("admin") }
            let names = try JSONDocument(parsing: try stopped { try $0.operators() }).root["items"]?.elements
                .compactMap { $0["name"]?.string }
            #expect(names == ["ann"])
            let kept = folder + "/operator.changes"
            let secret = try #require(ann.split(separator: ".").last)
            #expect(try !String(contentsOfFile: kept, encoding: .utf8).contains(secret))
            try await FolderNode.run(in: folder) { node in
                try await waitUntil(401, admin, at: node)
                let answer = try await node.call("GET", "/v1/services", token: ann)
                #expect(answer.status == 200)
                while FileManager.default.fileExists(atPath: kept) { await Task.yield() }
            }
            try await FolderNode.run(in: folder) { node in
                let answer = try await node.call("GET", "/v1/services", token: ann)
                #expect(answer.status == 200)
            }
        }
    }

    @Test("a folder that is not a data folder is refused")
    func foreignFolder() async throws {
        try await withScratchFolder { scratch in
            for folder in [scratch, scratch + "/nothing"] {
                #expect(throws: StartError.self) { try OwnedNode.find(folder) }
            }
        }
    }
}
