import FoundationEssentials
import ShardStore

/// A record whose fields are encoded in sequence, without tags. A layout never changes: a new layout gets a new field
/// number in the schema.
protocol PackedRecord {
    func pack(into writer: inout PackedWriter)

    /// Decodes the output of ``pack(into:)``. The result is invalid if ``PackedReader/failed`` is set.
    init(from reader: inout PackedReader) throws(CommandDecodingError)
}

extension PackedRecord {
    /// The record encoded as a protobuf `bytes` field.
    var packed: WireBytes {
        var writer = PackedWriter(capacity: 128)
        pack(into: &writer)
        return WireBytes(writer.bytes)
    }

    /// Reads a field of the schema that holds one record and nothing else.
    init(packed bytes: WireBytes) throws(CommandDecodingError) {
        var reader = PackedReader([UInt8](bytes))
        self = try Self(from: &reader)
        guard !reader.failed, reader.atEnd else { throw .malformed("\(Self.self)") }
    }
}

/// Layout: count, elements.
extension Array: PackedRecord where Element: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        writer.count(count)
        for record in self { record.pack(into: &writer) }
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        let count = reader.count()
        self.init()
        // The count is untrusted, so the remaining input limits the allocation.
        reserveCapacity(Swift.min(count, reader.remaining, Limits.recordsReserved))
        for _ in 0..<count {
            if reader.atEnd { throw .malformed("\(Self.self)") }
            append(try Element(from: &reader))
        }
    }
}

/// Layout: a presence flag, then the record if present.
extension Optional: PackedRecord where Wrapped: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        writer.flag(self != nil)
        self?.pack(into: &writer)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self = reader.flag() ? try Wrapped(from: &reader) : nil
    }
}

/// Layout: items, optional cursor.
extension Listing: PackedRecord where Item: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        items.pack(into: &writer)
        writer.flag(next != nil)
        if let next { writer.blob(next) }
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        let items = try [Item](from: &reader)
        self.init(items: items, next: reader.flag() ? reader.blob() : nil)
    }
}

/// Layout: optional cursor, limit.
extension Page: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        writer.flag(after != nil)
        if let after { writer.blob(after) }
        writer.count(limit)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init(after: reader.flag() ? reader.blob() : nil, limit: try reader.tally())
    }
}

extension Statement {
    func bind(_ position: Int32, record: some PackedRecord) { bind(position, [UInt8](record.packed)) }

    /// Runs a query whose first column holds a packed record.
    func records<Record: PackedRecord>(of type: Record.Type) throws -> [Record] {
        var rows: [WireBytes] = []
        while try next() { rows.append(WireBytes(blob(0))) }
        return try rows.map { try Record(packed: $0) }
    }
}
