import Coding

/// The Bluesky group, such as somebody's followers, that a dataset is kept in sync with. The API calls it the *source*.
/// A *reading* is one download of its members. It is identified by the time at which it began, so the pages of a reading
/// that has failed never count for a later one.
package struct DatasetGroup: Hashable, Sendable, NumberedRecord {
    /// How a reading has ended. The raw values are stored: never renumber them.
    package enum Ending: UInt8, Sendable, CodedByProxy {
        case whole = 1
        /// The platform has not given all members, so nobody counts as having left.
        case cutShort = 2
        /// The group cannot be read.
        case refused = 3
    }

    /// In a ``DatasetChange``, `nil` removes the group.
    package var kind: AccountGroup.Kind?
    /// The version of the terms in which this group was set. Reports about an earlier group are refused.
    package private(set) var edition: Int = 0
    /// The last reading that has ended with members, and the one before it.
    package private(set) var reading = Timestamp(milliseconds: 0)
    package private(set) var previousReading = Timestamp(milliseconds: 0)
    /// When the last reading began, or the group was set.
    package private(set) var readAt = Timestamp(milliseconds: 0)
    package private(set) var ending: Ending?
    /// Why the last reading was incomplete, as the volunteer has reported it.
    package private(set) var fault: String = ""
    package private(set) var readBy: WorkSource?
    /// The members that the last reading has left out because they have opted out; `nil` if its reader has not said.
    package var optedOut: Int?

    package init(_ kind: AccountGroup.Kind?) { self.kind = kind }

    init(_ kind: AccountGroup.Kind, optedOut: Int?, edition: Int, at now: Timestamp) {
        self.kind = kind
        self.optedOut = optedOut
        self.edition = edition
        reading = now
        previousReading = now
        readAt = now
    }

    var stateVersion: UInt32 { optedOut == nil ? StateVersion.reach : StateVersion.contacts }

    /// Whether the group's owner is stored by id, so that a later owner of the same name cannot replace it.
    package var isBound: Bool { kind?.owner.flatMap { AccountID($0) } != nil }

    package func needsReading(since recheck: Timestamp?) -> Bool { recheck.map { readAt < $0 } ?? false }

    package mutating func noteReading(begunAt time: Timestamp, ending: Ending, fault: String, from source: WorkSource) {
        readAt = max(readAt, time)
        readBy = source
        self.ending = ending
        self.fault = fault
        guard ending != .refused else { return }
        previousReading = reading
        reading = time
    }

    /// If the last reading was part of the reverted work, schedules a new one. Until then no member counts as missing.
    package mutating func revert(_ work: ClientWork) {
        guard readBy?.isPart(of: work) == true else { return }
        readAt = Timestamp(milliseconds: 0)
        readBy = nil
        ending = nil
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var group = try Self(coder.field(1, \.kind))
        group.edition = try coder.field(2, \.edition)
        group.reading = try coder.field(3, \.reading)
        group.readAt = try coder.field(4, \.readAt)
        group.ending = try coder.field(5, \.ending)
        group.fault = try coder.field(6, \.fault)
        group.readBy = try coder.field(7, \.readBy)
        group.previousReading = try coder.field(8, \.previousReading)
        group.optedOut = try coder.field(9, \.optedOut)
        return group
    }
}

extension AccountGroup.Kind: Coded {
    private enum Tag: UInt8, CaseTag { case followers = 1, followings = 2, list = 3, pack = 4, shortLink = 5 }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .followers(let owner): writer.put(Tag.followers, owner)
        case .followings(let owner): writer.put(Tag.followings, owner)
        case .list(let owner, let key): writer.put(Tag.list, owner, key)
        case .pack(let owner, let key): writer.put(Tag.pack, owner, key)
        case .shortLink(let code): writer.put(Tag.shortLink, code)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .followers: self = try .followers(of: reader.take())
        case .followings: self = try .followings(of: reader.take())
        case .list: self = try .list(owner: reader.take(), key: reader.take())
        case .pack: self = try .pack(owner: reader.take(), key: reader.take())
        case .shortLink: self = try .shortLink(reader.take())
        }
    }
}
