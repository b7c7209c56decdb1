import Consensus

/// A Raft message and the group that it belongs to.
package struct GroupMessage: Hashable, Sendable {
    /// 0 for the registry, otherwise the number of a shard.
    package let group: UInt16
    package let message: Message

    package init(group: UInt16, message: Message) {
        self.group = group
        self.message = message
    }
}

/// Layout: group, message.
extension GroupMessage: BinaryCodable {
    package var encodedByteCount: Int { 2 + message.encodedByteCount }

    package func encode(into output: inout OutputRawSpan) {
        output.put(group)
        message.encode(into: &output)
    }

    package init(decoding input: inout RawSpan) throws(FormatError) {
        let group = try input.take(UInt16.self)
        self.init(group: group, message: try Message(decoding: &input))
    }
}

/// The contents of one frame on a peer link: messages of any groups until the end. The frame size limits their number.
extension [GroupMessage]: BinaryCodable {
    package var encodedByteCount: Int { reduce(0) { $0 + $1.encodedByteCount } }

    package func encode(into output: inout OutputRawSpan) {
        for message in self { message.encode(into: &output) }
    }

    package init(decoding input: inout RawSpan) throws(FormatError) {
        self.init()
        while !input.isEmpty { append(try GroupMessage(decoding: &input)) }
    }
}

// MARK: Messages

/// Layout: sender, receiver, term, kind of body, body.
extension Message: BinaryCodable {
    private static let headerByteCount = 8 + 8 + 8 + 1

    package var encodedByteCount: Int { Self.headerByteCount + body.encodedByteCount }

    package func encode(into output: inout OutputRawSpan) {
        output.put(from.rawValue)
        output.put(to.rawValue)
        output.put(term.rawValue)
        body.encode(into: &output)
    }

    package init(decoding input: inout RawSpan) throws(FormatError) {
        let from = ReplicaID(try input.take(UInt64.self))
        let to = ReplicaID(try input.take(UInt64.self))
        let term = Term(try input.takeCounter())
        self.init(from: from, to: to, term: term, body: try Body(decoding: &input))
    }
}

extension Message.Body {
    private enum Kind: UInt8 {
        case preVoteRequest = 1
        case preVoteGranted
        case preVoteRefused
        case voteRequest
        case voteGranted
        case voteRefused
        case append
        case appendAccepted
        case appendRejected
        case heartbeat
        case heartbeatAnswer
        case superseded
        case campaignNow
        case snapshot
    }

    private var kind: Kind {
        switch self {
        case .preVoteRequest: .preVoteRequest
        case .preVote(let granted, _): granted ? .preVoteGranted : .preVoteRefused
        case .voteRequest: .voteRequest
        case .vote(let granted, _): granted ? .voteGranted : .voteRefused
        case .append: .append
        case .appendAccepted: .appendAccepted
        case .appendRejected: .appendRejected
        case .heartbeat: .heartbeat
        case .heartbeatAnswer: .heartbeatAnswer
        case .superseded: .superseded
        case .campaignNow: .campaignNow
        case .snapshot: .snapshot
        }
    }

    /// Excludes the kind, which is counted in the header.
    fileprivate var encodedByteCount: Int {
        switch self {
        case .preVoteRequest(let request), .voteRequest(let request): request.encodedByteCount
        case .preVote, .vote: LogMark.byteCount
        case .append(let append): append.encodedByteCount
        case .appendAccepted, .heartbeatAnswer: 8
        case .appendRejected(let rejection): rejection.encodedByteCount
        case .heartbeat: 8 + 8
        case .superseded, .campaignNow: 0
        case .snapshot(let snapshot): snapshot.encodedByteCount
        }
    }

    fileprivate func encode(into output: inout OutputRawSpan) {
        output.put(kind.rawValue)
        switch self {
        case .preVoteRequest(let request), .voteRequest(let request): request.encode(into: &output)
        case .preVote(_, let commit), .vote(_, let commit): commit.encode(into: &output)
        case .append(let append): append.encode(into: &output)
        case .appendAccepted(let through): output.put(through.rawValue)
        case .appendRejected(let rejection): rejection.encode(into: &output)
        case .heartbeat(let commit, let round):
            output.put(commit.rawValue)
            output.put(round)
        case .heartbeatAnswer(let round): output.put(round)
        case .superseded, .campaignNow: break
        case .snapshot(let snapshot): snapshot.encode(into: &output)
        }
    }

    fileprivate init(decoding input: inout RawSpan) throws(FormatError) {
        switch try input.takeKind(Kind.self) {
        case .preVoteRequest: self = .preVoteRequest(try Message.VoteRequest(decoding: &input))
        case .preVoteGranted: self = .preVote(granted: true, commit: try LogMark(decoding: &input))
        case .preVoteRefused: self = .preVote(granted: false, commit: try LogMark(decoding: &input))
        case .voteRequest: self = .voteRequest(try Message.VoteRequest(decoding: &input))
        case .voteGranted: self = .vote(granted: true, commit: try LogMark(decoding: &input))
        case .voteRefused: self = .vote(granted: false, commit: try LogMark(decoding: &input))
        case .append: self = .append(try Message.Append(decoding: &input))
        case .appendAccepted: self = .appendAccepted(through: LogIndex(try input.takeCounter()))
        case .appendRejected: self = .appendRejected(try Message.AppendRejection(decoding: &input))
        case .heartbeat:
            let commit = LogIndex(try input.takeCounter())
            self = .heartbeat(commit: commit, round: try input.takeCounter())
        case .heartbeatAnswer: self = .heartbeatAnswer(round: try input.takeCounter())
        case .superseded: self = .superseded
        case .campaignNow: self = .campaignNow
        case .snapshot: self = .snapshot(try Snapshot(decoding: &input))
        }
    }
}

/// Layout: the candidate's last mark, its commit mark, whether this is a leadership transfer.
extension Message.VoteRequest: BinaryCodable {
    package var encodedByteCount: Int { 2 * LogMark.byteCount + 1 }

    package func encode(into output: inout OutputRawSpan) {
        last.encode(into: &output)
        commit.encode(into: &output)
        output.put(isTransfer ? 1 : 0 as UInt8)
    }

    package init(decoding input: inout RawSpan) throws(FormatError) {
        let last = try LogMark(decoding: &input)
        let commit = try LogMark(decoding: &input)
        self.init(last: last, isTransfer: try input.takeBool(), commit: commit)
    }
}

/// Layout: previous mark, commit index, number of entries, entries.
extension Message.Append: BinaryCodable {
    package var encodedByteCount: Int {
        entries.reduce(LogMark.byteCount + 8 + 4) { $0 + $1.encodedByteCount }
    }

    package func encode(into output: inout OutputRawSpan) {
        previous.encode(into: &output)
        output.put(commit.rawValue)
        output.put(UInt32(entries.count))
        var index = previous.index.next
        for entry in entries {
            precondition(entry.index == index, "the entries of an append are consecutive")
            entry.encode(into: &output)
            index = index.next
        }
    }

    package init(decoding input: inout RawSpan) throws(FormatError) {
        let previous = try LogMark(decoding: &input)
        let commit = LogIndex(try input.takeCounter())
        let count = Int(try input.take(UInt32.self))
        // Check the count against the remaining input before allocating memory for it.
        guard count <= input.byteCount / Entry.minimumByteCount else { throw .cutShort }
        var entries: [Entry] = []
        entries.reserveCapacity(count)
        var index = previous.index
        for _ in 0..<count {
            index = index.next
            entries.append(try Entry(decoding: &input, at: index))
        }
        self.init(previous: previous, entries: entries, commit: commit)
    }
}

/// Layout: rejected index, hint at where the logs may match.
extension Message.AppendRejection: BinaryCodable {
    package var encodedByteCount: Int { 8 + LogMark.byteCount }

    package func encode(into output: inout OutputRawSpan) {
        output.put(index.rawValue)
        hint.encode(into: &output)
    }

    package init(decoding input: inout RawSpan) throws(FormatError) {
        let index = LogIndex(try input.takeCounter())
        self.init(index: index, hint: try LogMark(decoding: &input))
    }
}

// MARK: Log contents

/// Layout: term, kind, payload. The index follows from the entry's position in its append.
extension Entry {
    private enum Kind: UInt8 {
        case empty
        case command
        case configuration
    }

    /// The length of an empty entry.
    fileprivate static let minimumByteCount = 8 + 1

    fileprivate var encodedByteCount: Int {
        switch payload {
        case .empty: Self.minimumByteCount
        case .command(let bytes): Self.minimumByteCount + 4 + bytes.count
        case .configuration(let configuration): Self.minimumByteCount + configuration.encodedByteCount
        }
    }

    fileprivate func encode(into output: inout OutputRawSpan) {
        output.put(term.rawValue)
        switch payload {
        case .empty: output.put(Kind.empty.rawValue)
        case .command(let bytes):
            output.put(Kind.command.rawValue)
            output.put(UInt32(bytes.count))
            output.put(bytes)
        case .configuration(let configuration):
            output.put(Kind.configuration.rawValue)
            configuration.encode(into: &output)
        }
    }

    fileprivate init(decoding input: inout RawSpan, at index: LogIndex) throws(FormatError) {
        let term = Term(try input.takeCounter())
        let payload: Payload
        switch try input.takeKind(Kind.self) {
        case .empty: payload = .empty
        case .command:
            let length = Int(try input.take(UInt32.self))
            guard length <= Limits.commandBytes else { throw .commandLength(length) }
            payload = .command(try input.take(count: length))
        case .configuration: payload = .configuration(try Configuration(decoding: &input))
        }
        self.init(index: index, term: term, payload: payload)
    }
}

/// Layout: index, term.
extension LogMark: BinaryCodable {
    package var encodedByteCount: Int { Self.byteCount }
    fileprivate static let byteCount = 16

    package func encode(into output: inout OutputRawSpan) {
        output.put(index.rawValue)
        output.put(term.rawValue)
    }

    package init(decoding input: inout RawSpan) throws(FormatError) {
        self.init(index: LogIndex(try input.takeCounter()), term: Term(try input.takeCounter()))
    }
}

/// Layout: voters, outgoing voters, learners, next learners. Each list has a one-byte count and is in ascending order.
extension Configuration: BinaryCodable {
    package var encodedByteCount: Int {
        4 + 8 * (voters.count + outgoing.count + learners.count + nextLearners.count)
    }

    package func encode(into output: inout OutputRawSpan) {
        for list in [voters, outgoing, learners, nextLearners] {
            output.put(UInt8(list.count))
            for id in list { output.put(id.rawValue) }
        }
    }

    package init(decoding input: inout RawSpan) throws(FormatError) {
        let voters = try Self.replicas(&input)
        let outgoing = try Self.replicas(&input)
        let learners = try Self.replicas(&input)
        let nextLearners = try Self.replicas(&input)
        self.init(voters: voters, outgoing: outgoing, learners: learners, nextLearners: nextLearners)
    }

    private static func replicas(_ input: inout RawSpan) throws(FormatError) -> [ReplicaID] {
        let count = Int(try input.take(UInt8.self))
        guard count <= Limits.replicas else { throw .replicaCount(count) }
        var ids: [ReplicaID] = []
        for _ in 0..<count {
            let id = ReplicaID(try input.take(UInt64.self))
            if let last = ids.last, last >= id { throw .replicaOrder }
            ids.append(id)
        }
        return ids
    }
}

/// Layout: mark of the last entry, configuration at that entry.
extension Snapshot: BinaryCodable {
    package var encodedByteCount: Int { LogMark.byteCount + configuration.encodedByteCount }

    package func encode(into output: inout OutputRawSpan) {
        mark.encode(into: &output)
        configuration.encode(into: &output)
    }

    package init(decoding input: inout RawSpan) throws(FormatError) {
        let mark = try LogMark(decoding: &input)
        self.init(mark: mark, configuration: try Configuration(decoding: &input))
    }
}
