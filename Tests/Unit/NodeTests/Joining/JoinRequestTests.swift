import Coordinator
import Cryptography
import Foundation
import HashRing
import Node
import PeerNetwork
import Routes
import Testing

@Suite("Join requests")
struct JoinRequestTests {
    @Test("a request is read as it was written, and its newcomer can be given a certificate")
    func accepted() throws {
        let sample = try JoinRequest.sample()
        #expect(try JoinRequest(encoded: try sample.encoded()) == sample)
        let key = try NodeCertificate.newKey().publicKey
        let newcomer = try sample.newcomer(with: key.fingerprint)
        #expect(newcomer.key == key.fingerprint)
        #expect(newcomer.node.description == sample.node)
        #expect((newcomer.name, newcomer.http, newcomer.peer) == (sample.name, sample.http, sample.peer))
        let cluster = try PeerCluster()
        let certificate = try cluster.authority.issue(
            for: key, node: sample.node, hosts: sample.hosts, now: Date())
        #expect(PeerIdentity(certificate) == PeerIdentity(cluster: cluster.name, node: newcomer.node))
    }

    @Test("values that are invalid for a member are refused", arguments: excesses)
    func refused(_ change: Change) throws {
        var request = try JoinRequest.sample()
        change.apply(&request)
        let read = try JoinRequest(encoded: try request.encoded())
        #expect(throws: JoinRefusal.malformed) { _ = try read.newcomer(with: []) }
    }

    @Test("a truncated or malformed request is refused")
    func malformed() throws {
        let whole = try JoinRequest.sample().encoded()
        for bytes in [whole.dropLast(), [], Array("[]".utf8), [UInt8](repeating: UInt8(ascii: "["), count: 60_000)] {
            #expect(throws: JoinRefusal.malformed) { _ = try JoinRequest(encoded: Array(bytes)) }
        }
    }

    struct Change: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let apply: @Sendable (inout JoinRequest) -> Void
    }

    private static let excesses = [
        Change(testDescription: "an id in capitals") { $0.node = String(repeating: "A", count: 32) },
        Change(testDescription: "no name") { $0.name = "" },
        Change(testDescription: "a name of 65 bytes") { $0.name = String(repeating: "n", count: 65) },
        Change(testDescription: "a name that clears the terminal") { $0.name = "n2\u{1B}[2J" },
        Change(testDescription: "a name that is read from right to left") { $0.name = "n2\u{202E}1n" },
        Change(testDescription: "a name of two lines") { $0.name = "n2\nn3" },
        Change(testDescription: "a name that is a path") { $0.name = "../n2" },
        Change(testDescription: "a zone that clears the terminal") { $0.zone = "\u{1B}[2J" },
        Change(testDescription: "an address without a port") { $0.http = "192.0.2.2" },
        Change(testDescription: "an address in another spelling") { $0.peer = "192.0.2.2:+7481" },
        Change(testDescription: "an address longer than a host's name") {
            $0.peer = String(repeating: "a", count: 254) + ":1"
        },
        Change(testDescription: "an address of two lines") { $0.http = "192.0.2.2\n:7480" },
        Change(testDescription: "no weight") { $0.weight = 0 },
        Change(testDescription: "too much weight") { $0.weight = 1001 },
        Change(testDescription: "a zone of 65 bytes") { $0.zone = String(repeating: "z", count: 65) },
        Change(testDescription: "nine hosts") { $0.hosts = Array(repeating: "a", count: 9) },
        Change(testDescription: "a host that no certificate can hold") { $0.hosts = ["nächster"] },
        Change(testDescription: "a secret that is no base64") { $0.secret = "*" },
    ]
}

extension JoinRequest {
    /// A valid request.
    static func sample() throws -> JoinRequest {
        let secret = Base64URL.encode([UInt8](repeating: 7, count: JoinToken.partBytes))
        return try JoinRequest(
            encoded: Array(
                """
                {"node": "\(NodeID(rawValue: 2))", "name": "n2", "http": "[2001:db8::2]:7480",
                 "peer": "n2.example:7481", "zone": "b", "weight": 100, "hosts": ["n2.example", "2001:db8::2"],
                 "secret": "\(secret)", "stateVersion": 2}
                """.utf8))
    }
}
