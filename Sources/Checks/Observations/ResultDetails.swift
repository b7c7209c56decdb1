import Coding

/// The optional fields of a result that no rule depends on. They go as one value from the report to the stored
/// observation, and from there to the user's verdicts, their origin and the trace. Absent fields take no byte.
///
/// To add a field, add a property with an unused number, and name it in ``traced``:
///
/// ```swift
/// package var language: String? {
///     get { self[1] }
///     set { self[1] = newValue }
/// }
/// ```
///
/// A shard stores numbered fields without decoding them, so replicas stay equal even if only some know a field. But not
/// every program of state version 3 can read such a row: clients must not send a field during an upgrade from one.
package struct ResultDetails: Hashable, Sendable {
    /// Free text from the checker. It has a place of its own in the rows, because it is older than the numbered fields.
    package var note: String? {
        get { contents?.note }
        set { self = Self(note: newValue, fields: fields) }
    }

    /// What the event `reported` in a user's trace shows.
    var traced: [EventRecord.Detail] {
        var details: [EventRecord.Detail] = []
        if let note { details.append(.init(name: "note", value: .text(note))) }
        return details
    }

    // MARK: Storage

    struct EncodedField: Hashable, PackedRecord {
        let number: UInt8
        let bytes: [UInt8]

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(number: coder.next(\.number), bytes: coder.next(\.bytes))
        }
    }

    private struct Contents: Hashable {
        let note: String?
        let fields: [EncodedField]?
    }

    @Boxed private var contents: Contents?

    package init(note: String? = nil) { self.init(note: note, fields: nil) }

    init(note: String?, fields: [EncodedField]?) {
        if note != nil || fields != nil { contents = Contents(note: note, fields: fields) }
    }

    /// In the order of their numbers; `nil` if there are none.
    var fields: [EncodedField]? { contents?.fields }

    /// The bytes that count against ``Limits/noteLength``.
    var size: Int { (note?.utf8.count ?? 0) + (fields?.encoded().count ?? 0) }

    /// A numbered field; `nil` if it is absent or not a valid `Value`.
    package subscript<Value: Coded>(number: UInt8) -> Value? {
        get { fields?.first { $0.number == number }.flatMap { try? Value(encoded: $0.bytes) } }
        set {
            guard newValue != nil || fields != nil else { return }
            var all = (fields ?? []).filter { $0.number != number }
            if let newValue { all.append(EncodedField(number: number, bytes: newValue.encoded())) }
            self = Self(note: note, fields: all.isEmpty ? nil : all.sorted { $0.number < $1.number })
        }
    }

    /// Writes the parts that are present. The row has a bit for each of them.
    func write(to writer: inout ByteWriter) {
        note?.write(to: &writer)
        fields?.write(to: &writer)
    }

    init(from reader: inout ByteReader, hasNote: Bool, hasFields: Bool) throws(CodingError) {
        try self.init(note: reader.take(if: hasNote), fields: reader.take(if: hasFields))
    }
}
