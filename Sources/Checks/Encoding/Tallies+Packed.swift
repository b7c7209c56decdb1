// A tally is a whole field of a message. It ends with `unsuitable` only if there are such users, so state version 1 can read it.

/// Added, existing, marked, then the rows whose account differs.
extension UserTally: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        for count in [added, existing, marked, accountMismatches.count] { writer.count(count) }
        for row in accountMismatches { writer.count(row) }
        if unsuitable > 0 || !blocked.isEmpty { writer.count(unsuitable) }
        if !blocked.isEmpty { blocked.pack(into: &writer) }
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init()
        added = try reader.tally()
        existing = try reader.tally()
        marked = try reader.tally()
        for _ in 0..<reader.count() {
            if reader.atEnd { throw .malformed("rows") }
            accountMismatches.append(try reader.tally())
        }
        if !reader.atEnd { unsuitable = try reader.tally() }
        if !reader.atEnd { blocked = try [Int](from: &reader) }
    }
}

/// Marked, already marked, names that no user has.
extension MarkTally: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        writer.count(marked)
        writer.count(already)
        unknown.pack(into: &writer)
        if !unsuitable.isEmpty { unsuitable.pack(into: &writer) }
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init()
        marked = try reader.tally()
        already = try reader.tally()
        unknown = try [ScreenName](from: &reader)
        if !reader.atEnd { unsuitable = try [ScreenName](from: &reader) }
    }
}

/// Requeued, running, names that no user has.
extension RecheckTally: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        writer.count(requeued)
        writer.count(running)
        unknown.pack(into: &writer)
        if !unsuitable.isEmpty { unsuitable.pack(into: &writer) }
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init()
        requeued = try reader.tally()
        running = try reader.tally()
        unknown = try [ScreenName](from: &reader)
        if !reader.atEnd { unsuitable = try [ScreenName](from: &reader) }
    }
}
