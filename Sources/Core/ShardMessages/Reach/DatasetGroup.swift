import AnswerRules
import Coding
import Values

/// The Bluesky groups, such as somebody's followers, that a dataset is kept in sync with. The API calls each a *source*.
/// A *reading* is one download of the members of all of them. It is identified by the time at which it began, so the
/// pages of a reading that has failed never count for a later one.
package struct DatasetGroup: Hashable, Sendable, NumberedRecord {
    /// How a reading has ended. The raw values are stored: never renumber them.
    package enum Ending: UInt8, Sendable, CodedByProxy {
        case whole = 1
        /// The platform has not given all members, so only ties can show that an account has left.
        case cutShort = 2
        /// The group cannot be read.
        case refused = 3
    }

    /// What a volunteer reports about one source.
    package struct Finding: Hashable, Sendable, NumberedRecord {
        /// The group with the id of its owner.
        package let kind: AccountGroup.Kind?
        package let title: String
        package let ending: Ending?
        package let fault: String

        package init(kind: AccountGroup.Kind? = nil, title: String = "", ending: Ending? = nil, fault: String = "") {
            self.kind = kind
            self.title = title
            self.ending = ending
            self.fault = fault
        }

        package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
            try Self(
                kind: coder.field(1, \.kind), title: coder.field(2, \.title), ending: coder.field(3, \.ending),
                fault: coder.field(4, \.fault))
        }
    }

    /// One of the groups. A lone one has only its kind, its ending and its fault, because no column names it.
    package struct Source: Hashable, Sendable, NumberedRecord {
        package fileprivate(set) var kind: AccountGroup.Kind
        /// How its last reading has ended and, if that was incomplete, the reason that the volunteer has given.
        package fileprivate(set) var ending: Ending?
        package fileprivate(set) var fault: String = ""
        /// The number under which its members are stored. It stays when other sources come and go.
        package fileprivate(set) var key: Int = 0
        /// Untrusted text; empty until it is known.
        package fileprivate(set) var title: String = ""
        /// Its last two whole readings, so that a revert of one brings the other back.
        fileprivate var wholeReadings: [Reading] = []

        /// When its last whole reading began. Who was listed only before then is no longer in it.
        package var renewedAt: Timestamp? { wholeReadings.last?.begunAt }

        /// Whether its owner is stored by id, so that a later owner of the same name cannot replace it.
        fileprivate var isBound: Bool { kind.owner.flatMap { AccountID($0) } != nil }

        package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
            try Self(
                kind: coder.field(1, \.kind), ending: coder.field(2, \.ending), fault: coder.field(3, \.fault),
                key: coder.field(4, \.key), title: coder.field(5, \.title),
                wholeReadings: coder.rows(6, \.wholeReadings))
        }
    }

    fileprivate struct Reading: Hashable, Sendable, PackedRecord {
        let begunAt: Timestamp
        let reader: WorkSource

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(begunAt: coder.next(\.begunAt), reader: coder.next(\.reader))
        }
    }

    /// In a ``DatasetChange``, an empty list removes the groups.
    package private(set) var sources: [Source]
    /// The version of the terms in which the sources were set. Reports about earlier ones are refused.
    package private(set) var edition: Int = 0
    /// The last reading that has ended with members, and the one before it.
    package private(set) var reading = Timestamp(milliseconds: 0)
    package private(set) var previousReading = Timestamp(milliseconds: 0)
    /// When the last reading began, or the sources were set.
    package private(set) var readAt = Timestamp(milliseconds: 0)
    package private(set) var readBy: WorkSource?
    /// The members that the last reading has left out because they have opted out; `nil` if its reader has not said.
    package var optedOut: Int?
    /// The titles in the column `groups` of the dataset's file. Rows have only their positions here, so that a title is
    /// erased in one place, by making it empty.
    package var filedTitles: [String] = []

    package init(_ kind: AccountGroup.Kind?) { self.init(kinds: kind.map { [$0] } ?? []) }

    /// - Parameter titles: those of the first kinds, as far as they are known.
    package init(kinds: [AccountGroup.Kind], titles: [String] = []) {
        sources = kinds.map { Source(kind: $0) }
        for (position, title) in zip(sources.indices, titles) where areSeveral { sources[position].title = title }
    }

    /// The groups that a change sets. A source that `old` has too keeps its title and its members.
    init(_ wanted: DatasetGroup, replacing old: DatasetGroup?, edition: Int, at now: Timestamp) {
        sources = wanted.sources
        optedOut = wanted.optedOut
        self.edition = edition
        reading = now
        previousReading = now
        readAt = now
        guard areSeveral else { return }
        for position in sources.indices { sources[position].key = edition * GroupList.mostGroups + position }
        guard let old, let column = GroupColumn(of: old) else { return }
        filedTitles = column.filedTitlesInUse
        var former: [Source] = old.sources
        for (position, source) in sources.enumerated() {
            // An address has its owner's name, and a stored source the id. If the rest is alike by chance, only the
            // cells are wrong, until the next whole reading.
            let place: Int? =
                former.firstIndex { $0.kind == source.kind }
                ?? former.firstIndex {
                    !source.isBound && !wanted.kinds.contains($0.kind)
                        && [$0.kind.label, $0.title].contains(source.kind.label)
                }
            guard let kept = place.map({ former.remove(at: $0) }) else { continue }
            sources[position] = Source(
                kind: source.kind, key: kept.key, title: kept.title, wholeReadings: kept.wholeReadings)
        }
    }

    package var kinds: [AccountGroup.Kind] { sources.map(\.kind) }
    /// Whether the dataset has the column `groups`.
    package var areSeveral: Bool { sources.count > 1 }

    /// How the last reading has ended. It is whole or refused only if that holds for every source.
    package var ending: Ending? {
        let endings: Set<Ending?> = Set(sources.map(\.ending))
        return endings.count > 1 ? .cutShort : sources.first?.ending
    }

    /// Whether it takes a volunteer that can read several groups, and a post's audience.
    package var needsAllGroups: Bool { areSeveral || sources.contains { $0.kind.stateVersion > StateVersion.reach } }

    var stateVersion: UInt32 { optedOut != nil || needsAllGroups ? StateVersion.contacts : StateVersion.reach }

    /// Whether a volunteer has yet to find the id of a source's owner, or its title.
    package var needsFinding: Bool {
        sources.contains { $0.ending == nil && (!$0.isBound || areSeveral && $0.title.isEmpty) }
    }

    package func needsReading(since recheck: Timestamp?) -> Bool { recheck.map { readAt < $0 } ?? false }

    /// Takes a report, if it has a finding for each source.
    ///
    /// - Parameter isReading: whether the lease was for the members. Otherwise only a refusal counts as an ending.
    package mutating func take(
        _ report: PrivateReport, isReading: Bool, begunAt time: Timestamp, from reader: WorkSource
    ) {
        let findings = report.findings
        guard findings.count == sources.count else { return }
        // A source without an ending would keep that of an earlier reading, and its members would seem to have left.
        let isComplete: Bool = findings.allSatisfy { $0.ending != nil }
        var endings: [Ending] = []
        for (position, finding) in findings.enumerated() {
            if !sources[position].isBound, let kind = finding.kind { sources[position].kind = kind }
            let ending: Ending? = (isReading ? isComplete : finding.ending == .refused) ? finding.ending : nil
            // The title changes only with a whole reading, because until then it is the key to the file's cells.
            if areSeveral, let kind = finding.kind, ending == .whole || sources[position].title.isEmpty {
                sources[position].title = finding.title.isEmpty ? kind.label : finding.title
            }
            guard let ending else { continue }
            endings.append(ending)
            sources[position].ending = ending
            sources[position].fault = finding.fault
            guard areSeveral, ending == .whole else { continue }
            sources[position].wholeReadings =
                sources[position].wholeReadings.suffix(1) + [Reading(begunAt: time, reader: reader)]
        }
        // Two addresses may have turned out to be one group.
        var seen: Set<AccountGroup.Kind> = []
        keepSources { seen.insert($0).inserted }
        guard !endings.isEmpty else { return }
        readAt = max(readAt, time)
        readBy = reader
        guard endings.contains(where: { $0 != .refused }) else { return }
        previousReading = reading
        reading = time
        optedOut = report.optedOut
    }

    /// If the last reading was part of the reverted work, schedules a new one. Until then no member counts as missing.
    package mutating func revert(_ work: ClientWork) {
        for position in sources.indices { sources[position].wholeReadings.removeAll { $0.reader.isPart(of: work) } }
        if readBy?.isPart(of: work) == true { discardLastReading() }
    }

    /// Schedules a new reading in place of the last one.
    package mutating func discardLastReading() {
        guard let reader = readBy else { return }
        let last = Reading(begunAt: reading, reader: reader)
        for position in sources.indices { sources[position].wholeReadings.removeAll { $0 == last } }
        readAt = Timestamp(milliseconds: 0)
        readBy = nil
        for position in sources.indices { sources[position].ending = nil }
    }

    /// The groups without those of a deleted owner, and without the titles that name it; `nil` if none is left.
    package func erasing(owner isOwner: (String) -> Bool, titles namesOwner: (String) -> Bool) -> DatasetGroup? {
        let erased: [AccountGroup.Kind] = kinds.filter { $0.owner.map(isOwner) == true }
        let titles: GroupTitles = self.titles
        var rest: DatasetGroup = self
        rest.filedTitles = filedTitles.map { title in
            namesOwner(title) || titles.position(of: title).map { erased.contains(sources[$0].kind) } == true
                ? "" : title
        }
        rest.keepSources { !erased.contains($0) }
        // A running reading names the sources by their positions.
        if !erased.isEmpty { rest.edition += 1 }
        return rest.sources.isEmpty ? nil : rest
    }

    package var titles: GroupTitles { GroupTitles(sources.map { ($0.kind, $0.title) }) }

    private mutating func keepSources(where isKept: (AccountGroup.Kind) -> Bool) {
        sources = sources.filter { isKept($0.kind) }
        guard !areSeveral else { return }
        sources = sources.map { Source(kind: $0.kind, ending: $0.ending, fault: $0.fault) }
        filedTitles = []
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var group = try Self(coder.field(1, \.sources.first?.kind))
        group.edition = try coder.field(2, \.edition)
        group.reading = try coder.field(3, \.reading)
        group.readAt = try coder.field(4, \.readAt)
        let ending: Ending? = try coder.field(5, \.sources.first?.ending)
        let fault: String = try coder.field(6) { $0.sources.first?.fault ?? "" }
        group.readBy = try coder.field(7, \.readBy)
        group.previousReading = try coder.field(8, \.previousReading)
        group.optedOut = try coder.field(9, \.optedOut)
        let several: [Source] = try coder.repeated(10) { $0.areSeveral ? $0.sources : [] }
        try coder.require(several.count != 1, "sources")
        group.sources = several.isEmpty ? group.kinds.map { Source(kind: $0, ending: ending, fault: fault) } : several
        group.filedTitles = try coder.repeated(11, \.filedTitles)
        return group
    }
}

extension AccountGroup.Kind: Coded {
    private enum Tag: UInt8, CaseTag {
        case followers = 1, followings = 2, list = 3, pack = 4, shortLink = 5, likes = 6, reposts = 7
    }

    /// The state version that added this kind.
    var stateVersion: UInt32 {
        switch self {
        case .followers, .followings, .list, .pack, .shortLink: StateVersion.reach
        case .likes, .reposts: StateVersion.contacts
        }
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .followers(let owner): writer.put(Tag.followers, owner)
        case .followings(let owner): writer.put(Tag.followings, owner)
        case .list(let owner, let key): writer.put(Tag.list, owner, key)
        case .pack(let owner, let key): writer.put(Tag.pack, owner, key)
        case .shortLink(let code): writer.put(Tag.shortLink, code)
        case .likes(let owner, let key): writer.put(Tag.likes, owner, key)
        case .reposts(let owner, let key): writer.put(Tag.reposts, owner, key)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .followers: self = try .followers(of: reader.take())
        case .followings: self = try .followings(of: reader.take())
        case .list: self = try .list(owner: reader.take(), key: reader.take())
        case .pack: self = try .pack(owner: reader.take(), key: reader.take())
        case .shortLink: self = try .shortLink(reader.take())
        case .likes: self = try .likes(owner: reader.take(), key: reader.take())
        case .reposts: self = try .reposts(owner: reader.take(), key: reader.take())
        }
    }
}
