import Coding
import Membership
import Wire

/// Decoders of gossip datagrams and of view comparisons.
extension FuzzedDecoder {
    /// The contents of a sealed datagram.
    static let datagram = binary("datagram", Datagram.self)

    static let pushPull = binary("push-pull", PushPull.self)

    /// A datagram as it arrives: from a member, or from anyone.
    static let sealedDatagram = FuzzedDecoder("sealed-datagram") { bytes throws(ViolatedGuarantee) in
        var receiver = DatagramSeal(cluster: 3, sender: 2, boot: 1, keyring: keyring, salt: 1)
        guard let (sender, plain) = try? receiver.open(bytes) else {
            try expect(receiver.senderCount == 0, "a refused datagram changes no state")
            return
        }
        try expect(sender == 1 && plain.count == bytes.count - DatagramSeal.overhead, "only a sealed datagram opens")
        try expect((try? receiver.open(bytes)) == nil, "a datagram opens only once")
    }

    /// A decoder of values that have exactly one encoding.
    static func binary<Value: FixedLayout & SendableMetatype>(_ name: String, _ type: Value.Type) -> FuzzedDecoder {
        FuzzedDecoder(name) { bytes throws(ViolatedGuarantee) in
            guard let value = try? Value(encoded: bytes) else { return }
            try expect(value.encoded() == bytes, "a value is written as it was read")
        }
    }

    /// The key under which the corpus was sealed.
    static let keyring: Keyring = {
        do {
            return try Keyring([GossipKey(number: 7, secret: Array(repeating: 9, count: 32))], primary: 7)
        } catch {
            preconditionFailure("32 bytes are a key: \(error)")
        }
    }()
}
