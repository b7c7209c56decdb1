import Coding
import SeededRandom
import Testing
import Wire

/// The checksums come from the previous version. If one changes, nodes of the two versions cannot talk to each other.
@Suite("Datagrams and Raft messages keep their bytes")
struct RecordedLayoutTests {
    /// FNV-1a over 500 samples, which include every kind of message.
    private func checksum(of sample: (inout Chance) throws -> [UInt8]) rethrows -> UInt64 {
        var random = Chance(seed: 1)
        let bytes = try (0..<500).flatMap { _ in try sample(&random) }
        return bytes.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
    }

    @Test func raft() {
        let found = checksum { random in
            let (group, message) = RaftSamples.message(&random)
            return group.encoded(.fixedWidth) + message.encoded()
        }
        #expect(found == 16_225_221_511_574_653_224)
    }

    @Test func pushPull() throws {
        let found = try checksum { try Samples.pushPull(rows: 3, &$0).encoded() }
        #expect(found == 7_357_612_876_993_984_146)
    }

    @Test func sealedDatagrams() throws {
        let keyring = try Keyring([GossipKey(number: 7, secret: Array(repeating: 9, count: 32))], primary: 7)
        var seal = DatagramSeal(cluster: 1, sender: 2, boot: 3, keyring: keyring, salt: 4)
        let found = try checksum { try seal.seal(Samples.datagram(&$0).encoded()) }
        #expect(found == 4_701_669_181_072_598_631)
    }
}
