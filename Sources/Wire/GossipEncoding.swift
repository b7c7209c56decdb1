import Membership

// MARK: Datagrams

/// Layout: source, registry version, message, then rumors until the end.
///
/// Every part is shorter than `SizeModel` assumes. So a datagram that fits ``Limits/plainBytes`` in the model also fits
/// when it is encoded.
extension Datagram: BinaryCodable {
    package var encodedByteCount: Int {
        rumors.reduce(MemberID.byteCount + 8 + message.encodedByteCount) { $0 + $1.encodedByteCount }
    }

    package func encode(into output: inout OutputRawSpan) {
        source.encode(into: &output)
        output.put(registryVersion)
        message.encode(into: &output)
        for rumor in rumors { rumor.encode(into: &output) }
    }

    package init(decoding input: inout RawSpan) throws(FormatError) {
        guard input.byteCount <= Limits.plainBytes else { throw .refused(.datagramSize(input.byteCount)) }
        let source = try MemberID(decoding: &input)
        let registryVersion = try input.take(UInt64.self)
        let message = try Message(decoding: &input)
        var rumors: [Rumor] = []
        while !input.isEmpty { rumors.append(try Rumor(decoding: &input)) }
        do {
            try self.init(source: source, registryVersion: registryVersion, message: message, rumors: rumors)
        } catch {
            throw .refused(error)
        }
    }

    /// Decodes the result of ``DatagramSeal/open(_:)``.
    ///
    /// - Throws: ``FormatError/foreignSource`` if the source is not the member that sealed the datagram. All members
    ///   share the key, so only this check stops one from sending under another's id by mistake.
    package init(bytes: [UInt8], sealedBy sender: UInt128) throws(FormatError) {
        try self.init(bytes: bytes)
        guard source.rawValue == sender else { throw .foreignSource }
    }
}

/// Layout: kind, then the fields of that kind.
extension Message: BinaryCodable {
    private enum Kind: UInt8 {
        case ping = 1
        case pingRequest
        case ack
        case nack
        case gossip
    }

    package var encodedByteCount: Int {
        switch self {
        case .ping, .ack: 1 + 4 + MemberID.byteCount + 8
        case .pingRequest(_, _, let address): 1 + 4 + MemberID.byteCount + address.encodedByteCount
        case .nack: 1 + 4
        case .gossip: 1
        }
    }

    package func encode(into output: inout OutputRawSpan) {
        switch self {
        case .ping(let sequence, let target, let digest):
            Self.encode(.ping, sequence, target, into: &output)
            output.put(digest.rawValue)
        case .pingRequest(let sequence, let target, let address):
            Self.encode(.pingRequest, sequence, target, into: &output)
            address.encode(into: &output)
        case .ack(let sequence, let member, let digest):
            Self.encode(.ack, sequence, member, into: &output)
            output.put(digest.rawValue)
        case .nack(let sequence):
            output.put(Kind.nack.rawValue)
            output.put(sequence.rawValue)
        case .gossip: output.put(Kind.gossip.rawValue)
        }
    }

    private static func encode(
        _ kind: Kind, _ sequence: ProbeSequence, _ member: MemberID, into output: inout OutputRawSpan
    ) {
        output.put(kind.rawValue)
        output.put(sequence.rawValue)
        member.encode(into: &output)
    }

    package init(decoding input: inout RawSpan) throws(FormatError) {
        let kind = try input.takeKind(Kind.self)
        guard kind != .gossip else {
            self = .gossip
            return
        }
        let sequence = ProbeSequence(rawValue: try input.take(UInt32.self))
        switch kind {
        case .ping:
            let target = try MemberID(decoding: &input)
            self = .ping(sequence, target: target, digest: ViewDigest(rawValue: try input.take(UInt64.self)))
        case .pingRequest:
            let target = try MemberID(decoding: &input)
            self = .pingRequest(sequence, target: target, address: try PeerAddress(decoding: &input))
        case .ack:
            let member = try MemberID(decoding: &input)
            self = .ack(sequence, member: member, digest: ViewDigest(rawValue: try input.take(UInt64.self)))
        case .nack, .gossip: self = .nack(sequence)
        }
    }
}

/// Layout: kind, then the fields of that kind. The list of suspecters has a one-byte count.
extension Rumor: BinaryCodable {
    private enum Kind: UInt8 {
        case alive = 1
        case suspect
        case dead
        case left
    }

    package var encodedByteCount: Int {
        let subject = MemberID.byteCount + Incarnation.byteCount
        return switch self {
        case .alive(let record): 1 + record.encodedByteCount
        case .suspect(_, _, let suspecters): 1 + subject + 1 + suspecters.count * MemberID.byteCount
        case .dead, .left: 1 + subject
        }
    }

    package func encode(into output: inout OutputRawSpan) {
        switch self {
        case .alive(let record):
            output.put(Kind.alive.rawValue)
            record.encode(into: &output)
        case .suspect(let id, let incarnation, let suspecters):
            Self.encode(.suspect, id, incarnation, into: &output)
            output.put(UInt8(suspecters.count))
            for suspecter in suspecters { suspecter.encode(into: &output) }
        case .dead(let id, let incarnation): Self.encode(.dead, id, incarnation, into: &output)
        case .left(let id, let incarnation): Self.encode(.left, id, incarnation, into: &output)
        }
    }

    private static func encode(
        _ kind: Kind, _ id: MemberID, _ incarnation: Incarnation, into output: inout OutputRawSpan
    ) {
        output.put(kind.rawValue)
        id.encode(into: &output)
        incarnation.encode(into: &output)
    }

    package init(decoding input: inout RawSpan) throws(FormatError) {
        switch try input.takeKind(Kind.self) {
        case .alive: self = .alive(try MemberRecord(decoding: &input))
        case .suspect:
            let id = try MemberID(decoding: &input)
            let incarnation = try Incarnation(decoding: &input)
            var suspecters: [MemberID] = []
            for _ in 0..<(try input.take(UInt8.self)) { suspecters.append(try MemberID(decoding: &input)) }
            self = .suspect(id, incarnation, by: suspecters)
        case .dead: self = .dead(try MemberID(decoding: &input), try Incarnation(decoding: &input))
        case .left: self = .left(try MemberID(decoding: &input), try Incarnation(decoding: &input))
        }
        do { try validate() } catch { throw .refused(error) }
    }
}

// MARK: Push-pull

/// Layout: sender's record, registry version, kind, then the fields of that kind. A state lists members until the end.
extension PushPull: BinaryCodable {
    fileprivate enum Kind: UInt8 {
        case offer = 1
        case agreement
        case state
    }

    package var encodedByteCount: Int {
        let header = sender.encodedByteCount + 8 + 1
        return switch content {
        case .offer: header + 8 + 1
        case .agreement: header
        case .state(let members, _): members.reduce(header + 1) { $0 + $1.encodedByteCount }
        }
    }

    package func encode(into output: inout OutputRawSpan) {
        sender.encode(into: &output)
        output.put(registryVersion)
        switch content {
        case .offer(let digest, let joining):
            output.put(Kind.offer.rawValue)
            output.put(digest.rawValue)
            output.put(joining ? 1 : 0 as UInt8)
        case .agreement: output.put(Kind.agreement.rawValue)
        case .state(let members, let wantsAnswer):
            output.put(Kind.state.rawValue)
            output.put(wantsAnswer ? 1 : 0 as UInt8)
            for member in members { member.encode(into: &output) }
        }
    }

    package init(decoding input: inout RawSpan) throws(FormatError) {
        let sender = try MemberRecord(decoding: &input)
        let registryVersion = try input.take(UInt64.self)
        let content = try Content(decoding: &input, input.takeKind(Kind.self))
        do {
            try self.init(sender: sender, registryVersion: registryVersion, content: content)
        } catch {
            throw .refused(error)
        }
    }
}

extension PushPull.Content {
    fileprivate init(decoding input: inout RawSpan, _ kind: PushPull.Kind) throws(FormatError) {
        switch kind {
        case .offer:
            let digest = ViewDigest(rawValue: try input.take(UInt64.self))
            self = .offer(digest, joining: try input.takeBool())
        case .agreement: self = .agreement
        case .state:
            let wantsAnswer = try input.takeBool()
            var members: [Member] = []
            while !input.isEmpty {
                guard members.count < Limits.members else { throw .refused(.stateCount(members.count + 1)) }
                members.append(try Member(decoding: &input))
            }
            self = .state(members, wantsAnswer: wantsAnswer)
        }
    }
}

// MARK: Members

/// Layout: status, incarnation of the status, registry version, record.
extension Member: BinaryCodable {
    package var encodedByteCount: Int { 1 + Incarnation.byteCount + 8 + record.encodedByteCount }

    package func encode(into output: inout OutputRawSpan) {
        output.put(status.rawValue)
        incarnation.encode(into: &output)
        output.put(registryVersion)
        record.encode(into: &output)
    }

    package init(decoding input: inout RawSpan) throws(FormatError) {
        let status = try input.takeKind(MemberStatus.self)
        let incarnation = try Incarnation(decoding: &input)
        let registryVersion = try input.take(UInt64.self)
        let record = try MemberRecord(decoding: &input)
        self.init(record: record, status: status, incarnation: incarnation, registryVersion: registryVersion)
    }
}

/// Layout: id, incarnation, address, application bytes with a one-byte length.
extension MemberRecord: BinaryCodable {
    package var encodedByteCount: Int {
        MemberID.byteCount + Incarnation.byteCount + address.encodedByteCount + 1 + application.count
    }

    package func encode(into output: inout OutputRawSpan) {
        id.encode(into: &output)
        incarnation.encode(into: &output)
        address.encode(into: &output)
        output.putShort(application)
    }

    package init(decoding input: inout RawSpan) throws(FormatError) {
        let id = try MemberID(decoding: &input)
        let incarnation = try Incarnation(decoding: &input)
        let address = try PeerAddress(decoding: &input)
        let application = try input.takeShort()
        do {
            try self.init(id: id, address: address, incarnation: incarnation, application: application)
        } catch {
            throw .refused(error)
        }
    }
}

extension MemberID: BinaryCodable {
    package var encodedByteCount: Int { Self.byteCount }
    fileprivate static let byteCount = 16

    package func encode(into output: inout OutputRawSpan) { output.put(rawValue) }

    package init(decoding input: inout RawSpan) throws(FormatError) {
        self.init(rawValue: try input.take(UInt128.self))
    }
}

extension Incarnation: BinaryCodable {
    package var encodedByteCount: Int { Self.byteCount }
    fileprivate static let byteCount = 8

    package func encode(into output: inout OutputRawSpan) { output.put(rawValue) }

    package init(decoding input: inout RawSpan) throws(FormatError) {
        let number = try input.take(UInt64.self)
        do { try self.init(number) } catch { throw .refused(error) }
    }
}

/// Layout: port, host in UTF-8 with a one-byte length. A host has at most 253 bytes.
extension PeerAddress: BinaryCodable {
    package var encodedByteCount: Int { 2 + 1 + host.utf8.count }

    package func encode(into output: inout OutputRawSpan) {
        output.put(port)
        output.putShort(Array(host.utf8))
    }

    package init(decoding input: inout RawSpan) throws(FormatError) {
        let port = try input.take(UInt16.self)
        guard let host = String(validating: try input.takeShort(), as: UTF8.self) else { throw .notUTF8 }
        do { try self.init(host: host, port: port) } catch { throw .refused(error) }
    }
}
