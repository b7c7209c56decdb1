import Coding
import Membership

// MARK: Datagrams

/// Every part is shorter than `SizeModel` assumes. So a datagram that fits ``Limits/plainBytes`` in the model also fits
/// when it is encoded.
extension Datagram: FixedLayout {
    package func write(to writer: inout ByteWriter) {
        writer.put(source, registryVersion, message)
        writer.rows(rumors)
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        guard reader.remaining <= Limits.plainBytes else { throw .refused(.datagramSize(reader.remaining)) }
        self = try validated(
            Self(source: reader.take(), registryVersion: reader.take(), message: reader.take(), rumors: reader.rows()))
    }

    /// Decodes the result of ``DatagramSeal/open(_:)``.
    ///
    /// The source must be the member that sealed the datagram. All members share the key, so only this check stops one
    /// from sending under another's id by mistake.
    package init(encoded bytes: [UInt8], sealedBy sender: UInt128) throws(CodingError) {
        try self.init(encoded: bytes)
        guard source.rawValue == sender else { throw .malformed("source") }
    }
}

extension Message: FixedLayout {
    private enum Tag: UInt8, CaseTag { case ping = 1, pingRequest, ack, nack, gossip }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .ping(let sequence, let target, let digest): writer.put(Tag.ping, sequence, target, digest)
        case .pingRequest(let sequence, let target, let address): writer.put(Tag.pingRequest, sequence, target, address)
        case .ack(let sequence, let member, let digest): writer.put(Tag.ack, sequence, member, digest)
        case .nack(let sequence): writer.put(Tag.nack, sequence)
        case .gossip: writer.put(Tag.gossip)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .ping: self = try .ping(reader.take(), target: reader.take(), digest: reader.take())
        case .pingRequest: self = try .pingRequest(reader.take(), target: reader.take(), address: reader.take())
        case .ack: self = try .ack(reader.take(), member: reader.take(), digest: reader.take())
        case .nack: self = try .nack(reader.take())
        case .gossip: self = .gossip
        }
    }
}

extension Rumor: FixedLayout {
    private enum Tag: UInt8, CaseTag { case alive = 1, suspect, dead, left }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .alive(let record): writer.put(Tag.alive, record)
        case .suspect(let id, let incarnation, let suspecters):
            writer.put(Tag.suspect, id, incarnation)
            writer.shortList(suspecters)
        case .dead(let id, let incarnation): writer.put(Tag.dead, id, incarnation)
        case .left(let id, let incarnation): writer.put(Tag.left, id, incarnation)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .alive: self = try .alive(reader.take())
        case .suspect: self = try .suspect(reader.take(), reader.take(), by: reader.shortList())
        case .dead: self = try .dead(reader.take(), reader.take())
        case .left: self = try .left(reader.take(), reader.take())
        }
        try validated(validate())
    }
}

// MARK: Push-pull

extension PushPull: PackedRecord, FixedLayout {
    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try validated(
            Self(
                sender: coder.next(\.sender), registryVersion: coder.next(\.registryVersion),
                content: coder.next(\.content)))
    }
}

extension PushPull.Content: Coded {
    private enum Tag: UInt8, CaseTag { case offer = 1, agreement, state }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .offer(let digest, let joining): writer.put(Tag.offer, digest, joining)
        case .agreement: writer.put(Tag.agreement)
        case .state(let members, let wantsAnswer):
            writer.put(Tag.state, wantsAnswer)
            writer.rows(members)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .offer: self = try .offer(reader.take(), joining: reader.take())
        case .agreement: self = .agreement
        case .state:
            let wantsAnswer = try reader.take(Bool.self)
            var members: [Member] = []
            while !reader.atEnd {
                guard members.count < Limits.members else { throw .refused(.stateCount(members.count + 1)) }
                members.append(try reader.take())
            }
            self = .state(members, wantsAnswer: wantsAnswer)
        }
    }
}

// MARK: Members

extension Member: PackedRecord, FixedLayout {
    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        let status = try coder.next(\.status)
        let incarnation = try coder.next(\.incarnation)
        let version = try coder.next(\.registryVersion)
        return try Self(
            record: coder.next(\.record), status: status, incarnation: incarnation, registryVersion: version)
    }
}

extension MemberRecord: Coded {
    package func write(to writer: inout ByteWriter) {
        writer.put(id, incarnation, address)
        writer.shortList(application)
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        let (id, incarnation) = try (reader.take(MemberID.self), reader.take(Incarnation.self))
        self = try validated(
            Self(id: id, address: reader.take(), incarnation: incarnation, application: reader.shortList()))
    }
}

/// A host has at most 253 bytes, so its length fits in one byte.
extension PeerAddress: Coded {
    package func write(to writer: inout ByteWriter) {
        writer.put(port, UInt8(host.utf8.count))
        writer.raw(host.utf8)
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        let port = try reader.take(UInt16.self)
        self = try validated(Self(host: reader.text(Int(reader.byte())), port: port))
    }
}

extension MemberID: Coded {
    package func write(to writer: inout ByteWriter) { writer.bigEndian(rawValue) }

    package init(from reader: inout ByteReader) throws(CodingError) { try self.init(rawValue: reader.bigEndian()) }
}

extension Incarnation: Coded {
    package func write(to writer: inout ByteWriter) { writer.put(rawValue) }

    package init(from reader: inout ByteReader) throws(CodingError) { self = try validated(Self(reader.take())) }
}

extension MemberStatus: CodedByProxy {}
extension ProbeSequence: CodedByProxy {}
extension ViewDigest: CodedByProxy {}

// MARK: Validation

extension CodingError {
    /// The value fails the validation of `Membership`.
    package static func refused(_ error: MembershipError) -> Self { .malformed("\(error)") }
}

/// Evaluates an expression that both decodes and validates, and gives its errors one type.
private func validated<Value>(_ value: @autoclosure () throws -> Value) throws(CodingError) -> Value {
    do { return try value() } catch { throw error as? CodingError ?? .malformed("\(error)") }
}
