import Coding
import Values

/// A request for one page of a listing. Cursors are opaque outside this module.
package struct Page: Hashable, Sendable, NumberedRecord {
    /// The `next` cursor of the previous page; `nil` for the first page.
    package var after: [UInt8]?
    /// The maximum number of items.
    package var limit: Int

    package init(after: [UInt8]? = nil, limit: Int) {
        self.after = after
        self.limit = limit
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        try Self(after: coder.field(1, \.after), limit: coder.field(2, \.limit))
    }

    /// Decodes the cursor. The caller's node has refused an invalid one.
    package func cursor<Cursor: Coded>(_ type: Cursor.Type) -> Cursor? { after.flatMap { try? Cursor(encoded: $0) } }
}

/// One page of a listing. `next` is `nil` on the last page. Other pages may also be short, or even empty.
package struct Listing<Item: Hashable & Sendable>: Hashable, Sendable {
    /// The items, in order.
    package var items: [Item]
    /// The cursor of the next page.
    package var next: [UInt8]?

    package init(items: [Item], next: [UInt8]?) {
        self.items = items
        self.next = next
    }
}

extension Listing {
    /// One page of an in-memory list. The cursor is an index.
    package init(all: [Item], _ page: Page) {
        let start = min(page.cursor(Int.self) ?? 0, all.count)
        let end = min(all.count, start + max(1, page.limit))
        self.init(items: Array(all[start..<end]), next: end < all.count ? end.encoded() : nil)
    }
}

extension Listing: Coded, PackedRecord where Item: Coded {
    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(items: coder.next(\.items), next: coder.next(\.next))
    }
}

/// Which users to list; `nil` means any.
package struct UserFilter: Hashable, Sendable, NumberedRecord {
    /// The service whose tasks are shown.
    package var service: ServiceName
    /// Only those in this state.
    package var state: TaskState?
    /// Only those whose task is in this lane.
    package var lane: Lane?
    /// A name prefix in lower case.
    package var prefix: String?
    /// Only users with an account mismatch, or whose id another user has too.
    package var possiblyRenamed: Bool

    package init(
        service: ServiceName, state: TaskState? = nil, lane: Lane? = nil, prefix: String? = nil,
        possiblyRenamed: Bool = false
    ) {
        self.possiblyRenamed = possiblyRenamed
        self.service = service
        self.state = state
        self.lane = lane
        self.prefix = prefix
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        // Field 5 is the page.
        try Self(
            service: coder.field(1, \.service), state: coder.field(2, \.state?.position).map(TaskState.init(position:)),
            lane: coder.field(3, \.lane), prefix: coder.field(4, \.prefix),
            possiblyRenamed: coder.field(6, \.possiblyRenamed))
    }
}

/// A user in a listing, as one service sees it.
package struct UserListItem: Hashable, Sendable, PackedRecord {
    package var user: UserReference
    package var state: TaskState
    /// In which lane; `nil` when unmarked.
    package var lane: Lane?
    /// Attempts that were begun.
    package var attempt: Int
    /// Why the task failed, if it did.
    package var failure: TaskFailure?

    package init(user: UserReference, state: TaskState, lane: Lane?, attempt: Int, failure: TaskFailure? = nil) {
        self.failure = failure
        self.user = user
        self.state = state
        self.lane = lane
        self.attempt = attempt
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        let user = try coder.next(\.user)
        let (hasLane, isUrgent): (UInt8, UInt8) = (0x08, 0x10)
        let head = try coder.next {
            $0.state.position | hasLane.when($0.lane != nil) | isUrgent.when($0.lane == .urgent)
        }
        let lane: Lane? = head.has(isUrgent) ? .urgent : head.has(hasLane) ? .normal : nil
        var item = try Self(
            user: user, state: TaskState(position: head & ~(hasLane | isUrgent)), lane: lane,
            attempt: coder.next(\.attempt))
        if item.state == .failed { item.failure = try coder.next(\.failure) }
        return item
    }
}

/// One user of an export.
package struct ExportRow: Hashable, Sendable, PackedRecord {
    package var user: UserReference
    package var state: TaskState
    /// The current verdict, conditional or not.
    package var verdict: Verdict?
    /// Whether the verdict holds only under a condition.
    package var conditional: Bool
    /// When the verdict became valid.
    package var validFrom: Timestamp?
    /// The clients whose observations made the verdict.
    package var clients: [ClientID]
    /// The details of the current verdict.
    package var details: ResultDetails
    package var flags: Set<AnswerFlag> = []
    /// The result that waits for a second client, if `flags` says that there is one.
    package var unconfirmedVerdict: Verdict?
    /// The new name, if `flags` says that there is one.
    package var currentName: ScreenName?

    /// The checker's note. It travels among the named fields, which every release can read.
    package var note: String? {
        get { if case .text(let text) = details["note"] { text } else { nil } }
        set { details["note"] = newValue.map { .text($0) } }
    }

    /// Only in a service of one's own is the note a part of the answer.
    package static func hasNotes(in service: ServiceName) -> Bool { !service.isBuiltIn }

    package init(
        user: UserReference, state: TaskState, verdict: Verdict?, conditional: Bool, validFrom: Timestamp?,
        clients: [ClientID], details: ResultDetails = ResultDetails()
    ) {
        self.user = user
        self.state = state
        self.verdict = verdict
        self.conditional = conditional
        self.validFrom = validFrom
        self.clients = clients
        self.details = details
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        let user = try coder.next(\.user)
        let (isConditional, hasVerdict, hasStart, hasFields): (UInt8, UInt8, UInt8, UInt8) = (0x08, 0x10, 0x20, 0x40)
        let hasFlags: UInt8 = 0x80
        let head = try coder.next {
            $0.state.position | isConditional.when($0.conditional) | hasVerdict.when($0.verdict != nil)
                | hasStart.when($0.validFrom != nil) | hasFields.when($0.details.fields != nil)
                | hasFlags.when(!$0.flags.isEmpty)
        }
        var row = try Self(
            user: user,
            state: TaskState(position: head & ~(isConditional | hasVerdict | hasStart | hasFields | hasFlags)),
            verdict: coder.next(if: head.has(hasVerdict), \.verdict), conditional: head.has(isConditional),
            validFrom: coder.next(if: head.has(hasStart), \.validFrom), clients: coder.next(\.clients),
            details: ResultDetails(note: nil, fields: coder.next(if: head.has(hasFields), \.details.fields)))
        if head.has(hasFlags) {
            row.flags = try Set(coder.next(\.flags.inOrder))
            row.unconfirmedVerdict = try coder.next(\.unconfirmedVerdict)
            row.currentName = try coder.next(if: row.flags.contains(.renamed), \.currentName)
        }
        return row
    }
}
