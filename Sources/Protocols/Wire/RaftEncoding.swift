import Coding
import Consensus

// MARK: Messages

extension Message: PackedRecord, FixedLayout {
    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(from: coder.next(\.from), to: coder.next(\.to), term: coder.next(\.term), body: coder.next(\.body))
    }
}

extension Message.Body: Coded {
    private enum Tag: UInt8, CaseTag {
        case preVoteRequest = 1, preVoteGranted, preVoteRefused, voteRequest, voteGranted, voteRefused
        case append, appendAccepted, appendRejected, heartbeat, heartbeatAnswer, superseded, campaignNow, snapshot
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .preVoteRequest(let request): writer.put(Tag.preVoteRequest, request)
        case .preVote(let granted, let commit): writer.put(granted ? Tag.preVoteGranted : .preVoteRefused, commit)
        case .voteRequest(let request): writer.put(Tag.voteRequest, request)
        case .vote(let granted, let commit): writer.put(granted ? Tag.voteGranted : .voteRefused, commit)
        case .append(let append): writer.put(Tag.append, append)
        case .appendAccepted(let through): writer.put(Tag.appendAccepted, through)
        case .appendRejected(let rejection): writer.put(Tag.appendRejected, rejection.index, rejection.hint)
        case .heartbeat(let commit, let round): writer.put(Tag.heartbeat, commit, round)
        case .heartbeatAnswer(let round): writer.put(Tag.heartbeatAnswer, round)
        case .superseded: writer.put(Tag.superseded)
        case .campaignNow: writer.put(Tag.campaignNow)
        case .snapshot(let snapshot): writer.put(Tag.snapshot, snapshot.mark, snapshot.configuration)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .preVoteRequest: self = try .preVoteRequest(reader.take())
        case .preVoteGranted: self = try .preVote(granted: true, commit: reader.take())
        case .preVoteRefused: self = try .preVote(granted: false, commit: reader.take())
        case .voteRequest: self = try .voteRequest(reader.take())
        case .voteGranted: self = try .vote(granted: true, commit: reader.take())
        case .voteRefused: self = try .vote(granted: false, commit: reader.take())
        case .append: self = try .append(reader.take())
        case .appendAccepted: self = try .appendAccepted(through: reader.take())
        case .appendRejected: self = try .appendRejected(.init(index: reader.take(), hint: reader.take()))
        case .heartbeat: self = try .heartbeat(commit: reader.take(), round: reader.counter())
        case .heartbeatAnswer: self = try .heartbeatAnswer(round: reader.counter())
        case .superseded: self = .superseded
        case .campaignNow: self = .campaignNow
        case .snapshot: self = try .snapshot(Snapshot(mark: reader.take(), configuration: reader.take()))
        }
    }
}

extension Message.VoteRequest: PackedRecord {
    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        let (last, commit) = try (coder.next(\.last), coder.next(\.commit))
        return try Self(last: last, isTransfer: coder.next(\.isTransfer), commit: commit)
    }
}

/// An entry's index is not sent. It follows from the entry's position.
extension Message.Append: FixedLayout {
    package func write(to writer: inout ByteWriter) {
        writer.put(previous, commit, entries.count)
        var index = previous.index
        for entry in entries {
            index = index.next
            precondition(entry.index == index, "the entries of an append are consecutive")
            writer.put(entry.term)
            writer.put(entry.payload)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        let (previous, commit) = try (reader.take(LogMark.self), reader.take(LogIndex.self))
        var entries: [Entry] = []
        var index = previous.index
        for _ in try 0..<reader.take(Int.self) {
            index = index.next
            entries.append(try Entry(index: index, term: reader.take(), payload: reader.take()))
        }
        self.init(previous: previous, entries: entries, commit: commit)
    }
}

// MARK: Log contents

extension Entry.Payload: Coded {
    /// The log on disk uses the same numbers.
    package enum Tag: UInt8, CaseTag { case empty, command, configuration }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .empty: writer.put(Tag.empty)
        case .command(let bytes):
            writer.put(Tag.command)
            writer.put(bytes)
        case .configuration(let configuration): writer.put(Tag.configuration, configuration)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .empty: self = .empty
        case .command:
            let length = try reader.take(Int.self)
            guard length <= Limits.commandBytes else { throw .malformed("command length \(length)") }
            self = try .command(Array(reader.raw(length)))
        case .configuration: self = try .configuration(reader.take())
        }
    }
}

/// Each list must be in ascending order, so that a configuration has only one encoding.
extension Configuration: FixedLayout {
    package func write(to writer: inout ByteWriter) {
        for list in [voters, outgoing, learners, nextLearners] { writer.shortList(list) }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        func list() throws(CodingError) -> [ReplicaID] {
            let count = Int(try reader.byte())
            guard count <= Limits.replicas else { throw .malformed("replica count \(count)") }
            let ids: [ReplicaID] = try reader.take(count: count)
            guard zip(ids, ids.dropFirst()).allSatisfy(<) else { throw .malformed("replica order") }
            return ids
        }
        try self.init(voters: list(), outgoing: list(), learners: list(), nextLearners: list())
    }
}

extension LogMark: PackedRecord {
    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(index: coder.next(\.index), term: coder.next(\.term))
    }
}

// MARK: Numbers

extension ReplicaID: CodedByProxy {
    package var proxy: UInt64 { rawValue }
    package init(proxy: UInt64) { self.init(proxy) }
}

extension Term: Coded {
    package func write(to writer: inout ByteWriter) { writer.put(rawValue) }

    package init(from reader: inout ByteReader) throws(CodingError) { try self.init(reader.counter()) }
}

extension LogIndex: Coded {
    package func write(to writer: inout ByteWriter) { writer.put(rawValue) }

    package init(from reader: inout ByteReader) throws(CodingError) { try self.init(reader.counter()) }
}

extension ByteReader {
    /// Reads a term, an index or a round, and checks its range.
    fileprivate mutating func counter() throws(CodingError) -> UInt64 {
        let value = try take(UInt64.self)
        guard value <= WireLimits.counter else { throw .malformed("counter \(value)") }
        return value
    }
}
