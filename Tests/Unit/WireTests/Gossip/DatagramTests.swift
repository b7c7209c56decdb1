import Coding
import Membership
import SeededRandom
import TestConditions
import Testing
import Wire

@Suite("the bytes of datagrams")
struct DatagramTests {
    @Test(
        "datagrams survive a round trip, and every part stays within its size model", .longComputation, arguments: 1...8
    )
    func roundTrip(seed: UInt64) throws {
        var random = Chance(seed: seed)
        for _ in 0..<2_000 {
            let datagram = try Samples.datagram(&random)
            let bytes = datagram.encoded()
            #expect(bytes.count <= datagram.encodedSize && bytes.count <= Limits.plainBytes)
            #expect(try Datagram(encoded: bytes) == datagram)
            #expect(datagram.message.encoded().count <= datagram.message.encodedSize)
            for rumor in datagram.rumors { #expect(rumor.encoded().count <= rumor.encodedSize) }
        }
    }

    @Test("the largest of each kind of message is shorter than its model")
    func largest() throws {
        let id = MemberID(rawValue: .max)
        let sequence = ProbeSequence(rawValue: .max)
        let digest = ViewDigest(rawValue: .max)
        let address = try PeerAddress(host: String(repeating: "h", count: Limits.hostBytes), port: .max)
        let messages: [Message] = [
            .ping(sequence, target: id, digest: digest), .pingRequest(sequence, target: id, address: address),
            .ack(sequence, member: id, digest: digest), .nack(sequence), .gossip,
        ]
        for message in messages { #expect(message.encoded().count < message.encodedSize) }
        let last = try Incarnation(Limits.incarnation)
        let record = try MemberRecord(
            id: id, address: address, incarnation: last,
            application: Array(repeating: 255, count: Limits.applicationBytes))
        let suspecters = Array(repeating: id, count: Limits.suspecters)
        let rumors: [Rumor] = [.alive(record), .suspect(id, last, by: suspecters), .dead(id, last), .left(id, last)]
        for rumor in rumors { #expect(rumor.encoded().count < rumor.encodedSize) }
    }

    @Test("an invalid part is refused, and the error names it")
    func refusals() throws {
        let gossip = try Datagram(source: MemberID(rawValue: 7), registryVersion: 1, message: .gossip, rumors: [])
        let bytes = gossip.encoded()
        let zero = [UInt8](repeating: 0, count: 64)
        let about = zero.prefix(24)
        // Rumors with their expected errors.
        let refused: [(rumor: [UInt8], error: CodingError)] = [
            ([1] + about + [0, 1, 0, 0], .refused(.hostLength(0))),
            ([1] + about + [0, 1, 1, 0xFF, 0], .malformed("String")),
            ([1] + about + [0, 1, 1, 0x61, 65] + zero + [0], .refused(.applicationLength(65))),
            ([2] + about + [0], .refused(.suspecterCount(0))),
            ([2] + about + [4] + zero, .refused(.suspecterCount(4))),
            ([2] + about + [3] + zero.prefix(47), .cutShort),
            ([3] + zero.prefix(16) + [UInt8](repeating: 255, count: 8), .refused(.incarnationOutOfRange(.max))),
            ([9], .unknownCase),
        ]
        for (rumor, error) in refused {
            #expect(throws: error) { try Datagram(encoded: bytes + rumor) }
        }
        #expect(throws: CodingError.cutShort) { try Datagram(encoded: Array(bytes.dropLast())) }
        #expect(throws: CodingError.refused(.datagramSize(Limits.plainBytes + 1))) {
            try Datagram(encoded: [UInt8](repeating: 0, count: Limits.plainBytes + 1))
        }
    }

    @Test("a datagram of one member that another sealed is refused")
    func foreignSource() throws {
        let gossip = try Datagram(source: MemberID(rawValue: 7), registryVersion: 1, message: .gossip, rumors: [])
        let bytes = gossip.encoded()
        #expect(try Datagram(encoded: bytes, sealedBy: 7).source == MemberID(rawValue: 7))
        #expect(throws: CodingError.malformed("source")) { try Datagram(encoded: bytes, sealedBy: 8) }
    }

    @Test("arbitrary bytes give a datagram or an error", .longComputation)
    func fuzz() throws {
        try DamagedInput.fuzz(Datagram.self, seed: 0xDA7A) { try Samples.datagram(&$0) }
    }
}
