import Coding
import Cryptography
import Values

/// An account from which an organiser wants to write.
package struct Sender: Hashable, Sendable, NumberedRecord {
    /// The result of the sender's last look-up. The raw values are stored: never renumber them.
    package enum State: UInt8, Sendable, CodedByProxy {
        case notChecked = 0, active = 1, missing = 2, suspended = 3, optedOut = 4
        /// An operator has deleted the account, so its name and id are erased.
        case deleted = 5
    }

    /// The name or `id:ID` that the organiser gave.
    package private(set) var written: ScreenName?
    package private(set) var id: AccountID?
    /// Its name at the last look-up.
    package private(set) var name: ScreenName?
    package private(set) var state: State = .notChecked
    /// The report that found the sender's id. Reverting that report removes the id.
    private var boundBy: WorkSource?

    package init(_ written: ScreenName) {
        self.written = written
        id = written.id
    }

    private init() {}

    fileprivate static var deleted: Sender {
        var sender = Sender()
        sender.state = .deleted
        return sender
    }

    package var platform: Platform { written?.platform ?? .bluesky }
    /// Its present name, as far as that is known.
    package var label: String { name?.folded ?? id?.text ?? written?.folded ?? "a deleted account" }
    /// The id, or else the name, by which the sender is looked up.
    package var actor: String { id?.text ?? label }

    /// Applies the result of a look-up. A sender's id never changes once it is known.
    package mutating func take(_ found: FoundSender, from source: WorkSource? = nil) {
        guard found.state == .active else {
            state = found.state
            return
        }
        guard let foundID = found.id, id ?? foundID == foundID else {
            state = .missing
            return
        }
        if id == nil { boundBy = source }
        id = foundID
        name = found.name
        state = .active
    }

    fileprivate func reverting(_ work: ClientWork) -> Sender {
        guard let written, boundBy?.isPart(of: work) == true else { return self }
        return Sender(written)
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var sender = Self()
        sender.written = try coder.field(1, \.written)
        sender.id = try coder.field(2, \.id)
        sender.name = try coder.field(3, \.name)
        sender.state = try coder.field(4, \.state)
        sender.boundBy = try coder.field(5, \.boundBy)
        return sender
    }
}

/// The result of looking a sender up.
package struct FoundSender: Hashable, Sendable, PackedRecord {
    package let state: Sender.State
    package let id: AccountID?
    package let name: ScreenName?

    package init(state: Sender.State, id: AccountID? = nil, name: ScreenName? = nil) {
        self.state = state
        self.id = id
        self.name = name
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(state: coder.next(\.state), id: coder.next(\.id), name: coder.next(\.name))
    }
}

/// The client that has reported something, and the time of the report. A revert selects work by these two.
package struct WorkSource: Hashable, Sendable, PackedRecord {
    package let client: ClientID
    package let at: Timestamp

    package init(client: ClientID, at: Timestamp) {
        self.client = client
        self.at = at
    }

    func isPart(of work: ClientWork) -> Bool { client == work.client && work.lease == nil && work.includes(at) }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(client: coder.next(\.client), at: coder.next(\.at))
    }
}

/// The senders of a dataset, in the organiser's order.
package struct Senders: Hashable, Sendable, NumberedRecord {
    package private(set) var all: [Sender] = []
    /// A hash of the ids of the senders on Bluesky; `nil` unless all of them are active. Ties are stored with it, and
    /// count only while it is the same.
    package private(set) var fingerprint: Int64?
    /// When the last look-up began; `nil` if one is needed.
    package private(set) var checkedAt: Timestamp?
    private var checkedBy: WorkSource?
    /// The version of the terms in which these senders were set. Reports about earlier senders are refused.
    package var edition: Int = 0

    /// If an account is given several times, only its first occurrence is kept.
    ///
    /// - Parameter checkedAt: when they were looked up, if the caller has done that.
    package init(_ senders: [Sender], checkedAt: Timestamp? = nil) {
        var seen: Set<String> = []
        all = senders.filter { $0.state == .deleted || seen.insert($0.actor).inserted }
        self.checkedAt = checkedAt
        fingerprint = hash(ifAll: { $0.state == .active })
    }

    /// The fingerprint that they will have again when those that are deactivated or suspended have returned. It is `nil`
    /// if one has no id, has opted out or was deleted.
    package var fingerprintOnReturn: Int64? { hash(ifAll: { $0.id != nil && $0.state != .optedOut }) }

    private func hash(ifAll isKnown: (Sender) -> Bool) -> Int64? {
        let own: [Sender] = on(.bluesky)
        guard !own.isEmpty, own.allSatisfy(isKnown) else { return nil }
        let hash: [UInt8] = SHA256.hash(Array(own.map(\.actor).joined(separator: " ").utf8))
        return hash.prefix(7).reduce(0) { $0 << 8 | Int64($1) }
    }

    package func on(_ platform: Platform) -> [Sender] { all.filter { $0.platform == platform } }

    /// The position in ``Ties`` of the sender whose followers or follows are this group; `nil` for any other group.
    package func position(ofOwnerOf group: AccountGroup.Kind, on platform: Platform) -> Int? {
        guard let owner = group.ownerOfFollows else { return nil }
        return on(platform).firstIndex { [$0.actor, $0.label].contains(owner.lowercased()) }
    }

    /// The senders that are gone, have opted out or were deleted. No ties are read while there are any.
    package var unusable: [Sender] { all.filter { $0.state != .active && $0.state != .notChecked } }

    /// Returns these senders, with the ids that `earlier` already knows for them.
    ///
    /// - Parameter matchesFormerNames: whether the name under which a sender was first given still means it. That holds
    ///   for a replaced dataset, as it does for its rows.
    func keepingIDs(of earlier: Senders?, matchesFormerNames: Bool) -> Senders {
        guard checkedAt == nil else { return self }
        return Senders(
            all.map { sender in
                earlier?.all.first { known in
                    guard known.state == .active, let written = sender.written else { return false }
                    return sender.id.map { $0 == known.id }
                        ?? (known.name == written || matchesFormerNames && known.written == written)
                } ?? sender
            })
    }

    /// Whether the senders must be looked up before any tie is read.
    package func needLookUp(since recheck: Timestamp?) -> Bool {
        checkedAt.map { $0 < recheck ?? $0 } ?? true
    }

    package mutating func take(_ found: [FoundSender], checkedAt: Timestamp, from source: WorkSource) {
        var senders: [Sender] = all
        for (index, result) in zip(senders.indices, found) {
            if result.state == .deleted { senders[index] = .deleted } else { senders[index].take(result, from: source) }
        }
        replace(by: senders, checkedAt: checkedAt)
        checkedBy = source
    }

    package mutating func erase(where isDeleted: (AccountID) -> Bool) {
        guard all.contains(where: { $0.id.map(isDeleted) == true }) else { return }
        replace(by: all.map { $0.id.map(isDeleted) == true ? .deleted : $0 }, checkedAt: checkedAt)
    }

    package mutating func revert(_ work: ClientWork) {
        let senders: [Sender] = all.map { $0.reverting(work) }
        if senders != all || checkedBy?.isPart(of: work) == true { replace(by: senders, checkedAt: nil) }
    }

    private mutating func replace(by senders: [Sender], checkedAt: Timestamp?) {
        let edition: Int = edition
        self = Senders(senders, checkedAt: checkedAt)
        self.edition = edition
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var senders = Self([])
        senders.all = try coder.repeated(1, \.all)
        senders.fingerprint = try coder.field(2, \.fingerprint)
        senders.checkedAt = try coder.field(3, \.checkedAt)
        senders.checkedBy = try coder.field(4, \.checkedBy)
        senders.edition = try coder.field(5, \.edition)
        try coder.require(senders.all.count <= CommonLimits.senders, "senders")
        return senders
    }
}
