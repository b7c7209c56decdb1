import Coding
import HashRing
import ShardMessages
import ShardStore
import Values

/// The slots of a home shard. Open slots are in memory. Closed slots are kept while a replay or an event may need them.
///
/// Rows are written at commit, so a slot that is opened and discarded between two commits costs no row.
final class SlotsTable {
    private var slots: [SlotID: Slot] = [:]
    private var open: [ClientID: Set<SlotID>] = [:]
    private var changed: Set<SlotID> = []
    private var nextID: UInt64
    private let sql: StatementCache
    private var earliest = Earliest()

    static let tables = """
        CREATE TABLE slots(
            id INTEGER PRIMARY KEY, client INTEGER NOT NULL, service TEXT NOT NULL, lane INTEGER NOT NULL,
            state INTEGER NOT NULL, lease BLOB NOT NULL, asks INTEGER NOT NULL, allowance INTEGER NOT NULL,
            requested INTEGER NOT NULL, ended INTEGER, dead INTEGER NOT NULL, counted INTEGER NOT NULL, keyed INTEGER NOT NULL
        ) STRICT;
        CREATE INDEX slots_by_end ON slots(ended, id) WHERE ended IS NOT NULL;
        """

    init(_ sql: StatementCache) throws {
        self.sql = sql
        nextID = 1
        for slot in try sql.all("SELECT * FROM slots WHERE ended IS NULL ORDER BY id", read: Self.slot) {
            remember(slot)
        }
    }

    /// Continues numbering after `last`, which comes from the shard's stored state.
    func start(after last: UInt64) { nextID = last + 1 }

    var lastID: UInt64 { nextID - 1 }

    func makeID() -> SlotID {
        defer { nextID += 1 }
        return SlotID(rawValue: nextID)
    }

    func find(_ id: SlotID) throws -> Slot? {
        if let slot = slots[id] { return slot }
        if changed.contains(id) { return nil }
        return try sql.first("SELECT * FROM slots WHERE id = ?", id, read: Self.slot)
    }

    /// A client's open slots, in the order in which they were opened.
    func open(of client: ClientID) -> [Slot] {
        (open[client] ?? []).sorted().compactMap { slots[$0] }
    }

    /// Slots whose last ask has no committed outcome, in order.
    var undecided: [Slot] { slots.keys.sorted().compactMap { slots[$0] }.filter { $0.state == .asking } }

    /// Slots that count against a cap, in order.
    var living: [Slot] { slots.keys.sorted().compactMap { slots[$0] }.filter(\.isOpen) }

    /// Saves a slot, or deletes it if it is closed and no longer needed.
    func save(_ slot: Slot) {
        changed.insert(slot.id)
        let isNeeded = slot.isOpen || slot.isKeyed && slot.wasGranted || slot.state == .cancelled
        if isNeeded { remember(slot) } else { forget(slot.id, of: slot.client) }
    }

    /// Deletes a closed slot whose idempotency key was deleted.
    func forgetClosed(_ id: SlotID) throws {
        guard let slot = try find(id), !slot.isOpen, slot.state != .cancelled else { return }
        changed.insert(id)
        forget(id, of: slot.client)
    }

    private func remember(_ slot: Slot) {
        slots[slot.id] = slot
        if slot.isOpen {
            open[slot.client, default: []].insert(slot.id)
        } else {
            close(slot.id, of: slot.client)
        }
    }

    private func forget(_ id: SlotID, of client: ClientID) {
        slots[id] = nil
        close(id, of: client)
    }

    private func close(_ id: SlotID, of client: ClientID) {
        open[client]?.remove(id)
        if open[client]?.isEmpty == true { open[client] = nil }
    }

    /// The earliest end time of the stored closed slots.
    func oldestEnd() throws -> Timestamp? {
        try earliest.value { try sql.value("SELECT min(ended) FROM slots WHERE ended IS NOT NULL") }
    }

    /// Deletes slots that were closed up to `moment`.
    func purge(before moment: Timestamp, limit: Int) throws {
        try flush()
        let ids: [SlotID] = try sql.all(
            "SELECT id FROM slots WHERE ended <= ? ORDER BY ended, id LIMIT ?", moment, limit
        ) {
            try $0[0]
        }
        for id in ids { try delete(id) }
        earliest.forget()
    }

    /// Writes pending changes in id order.
    func flush() throws {
        for id in changed.sorted() {
            guard let slot = slots[id] else {
                try delete(id)
                continue
            }
            try write(slot)
            if !slot.isOpen { slots[id] = nil }
        }
        if !changed.isEmpty { earliest.forget() }
        changed = []
    }

    private func delete(_ id: SlotID) throws { try sql.run("DELETE FROM slots WHERE id = ?", id) }

    private func write(_ slot: Slot) throws {
        try sql.run(
            """
            INSERT INTO slots VALUES(?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13)
            ON CONFLICT(id) DO UPDATE SET state = ?5, lease = ?6, asks = ?7, allowance = ?8, ended = ?10, dead = ?11,
                counted = ?12
            """, slot.id, slot.client, slot.service, slot.lane, slot.state, slot.lease, slot.asks, slot.allowance,
            slot.requestedAt, slot.endedAt, slot.isDead, slot.isCounted, slot.isKeyed)
    }

    private static func slot(_ row: StoredRow) throws -> Slot {
        try Slot(
            id: row[0], client: row[1], service: row[2], lane: row[3], state: row[4], lease: row[5],
            asks: UInt64(row.count(6)), allowance: row.count(7), requestedAt: row[8], endedAt: row[9], isDead: row[10],
            isCounted: row[11], isKeyed: row[12])
    }
}
