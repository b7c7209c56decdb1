/// Upper bounds of encoded sizes, independent of the encoding.
///
/// The model counts a tag byte per field, variable-length integers at their widest, and two length bytes per string or
/// nested message. Any encoding within these widths stays within ``Limits/datagramBytes``.
private enum SizeModel {
    static let tag = 1
    static let length = 2
    static let integer64 = tag + 10
    static let integer32 = tag + 5
    static let integer16 = tag + 3
    static let identifier = tag + length + 16
    static let nested = tag + length

    static func bytes(_ count: Int) -> Int { tag + length + count }
}

extension Datagram {
    /// Bytes of source and registry version.
    static let headerSize = SizeModel.identifier + SizeModel.integer64

    /// An upper bound of the encoded size before sealing; at most ``Limits/plainBytes``.
    package var encodedSize: Int {
        rumors.reduce(Self.headerSize + message.encodedSize) { $0 + $1.encodedSize }
    }
}

extension Message {
    package var encodedSize: Int {
        switch self {
        case .ping: SizeModel.nested + SizeModel.integer32 + SizeModel.identifier + SizeModel.integer64
        case .pingRequest(_, _, let address):
            SizeModel.nested + SizeModel.integer32 + SizeModel.identifier + address.encodedSize
        case .ack: SizeModel.nested + SizeModel.integer32 + SizeModel.identifier + SizeModel.integer64
        case .nack: SizeModel.nested + SizeModel.integer32
        case .gossip: SizeModel.nested
        }
    }
}

extension Rumor {
    package var encodedSize: Int {
        switch self {
        case .alive(let record): SizeModel.nested + record.encodedSize
        case .suspect(_, _, let suspecters): Self.suspicionSize(suspecters: suspecters.count)
        case .dead, .left: Self.departureSize
        }
    }

    private static let departureSize = 2 * SizeModel.nested + SizeModel.identifier + SizeModel.integer64

    private static func suspicionSize(suspecters: Int) -> Int { departureSize + suspecters * SizeModel.identifier }
}

extension MemberRecord {
    package var encodedSize: Int {
        SizeModel.nested + SizeModel.identifier + address.encodedSize + SizeModel.integer64
            + SizeModel.bytes(application.count)
    }
}

extension PeerAddress {
    package var encodedSize: Int { SizeModel.nested + SizeModel.bytes(host.utf8.count) + SizeModel.integer16 }
}

extension PushPull {
    /// An upper bound of the encoded size, for accounting. The peer link has its own frame limit.
    package var encodedSize: Int {
        let header = SizeModel.nested + sender.encodedSize + SizeModel.integer64
        switch self.content {
        case .offer: return header + SizeModel.integer64 + SizeModel.tag + 1
        case .agreement: return header
        case .state(let members, _):
            let row = SizeModel.nested + SizeModel.tag + 1 + 2 * SizeModel.integer64
            return members.reduce(header + SizeModel.tag + 1) { $0 + row + $1.record.encodedSize }
        }
    }
}
