import Coding

/// The optional fields of a result, which only a ``ResultKind`` may interpret. They go from the report to the stored
/// observation, and from there to the user's verdicts, their origin, the trace and exports. Absent fields take no byte.
///
/// A new field needs no change here: declare it in `CheckResult.detailFields` of the module `API`. A shard stores each
/// field with its name, so replicas stay equal even if only some know it.
package struct ResultDetails: Hashable, Sendable {
    /// Free text from the checker. It has a place of its own in the rows, because it is older than the named fields.
    package var note: String? {
        get { contents?.note }
        set { self = Self(note: newValue, fields: fields) }
    }

    /// What the event `reported` in a user's trace shows.
    package var traced: [EventRecord.Detail] {
        (note.map { [.init(name: "note", value: .text($0))] } ?? []) + readableFields
    }

    // MARK: Flags

    /// The field that stores the flags, as one bit for each. Its name is short because most rows of Bluesky have it.
    package static let flagsField: String = "f"
    /// The flags that a checker may set. Their order is stored: only append.
    package static let flagWords: [String] = [
        "followingOnly", "demo", "conditional", "optedOut", "listShort", "disputed",
    ]

    /// The flags that the checker reported with the verdict, in the order of ``flagWords``. The setter drops unknown
    /// words. So a newer checker's result is still accepted, and no free text from a volunteer reaches a table.
    package var flags: [String] {
        get {
            guard hasFields, case .number(let bits) = self[Self.flagsField] else { return [] }
            return Self.flagWords.enumerated().filter { bits >> $0.offset & 1 == 1 }.map(\.element)
        }
        set {
            let bits = newValue.compactMap(Self.flagWords.firstIndex).reduce(0) { $0 | 1 << $1 }
            self[Self.flagsField] = bits == 0 ? nil : .number(bits)
        }
    }

    /// Whether the platform gave far fewer names than the profile counts. An entry that is missing from such a list is
    /// no unfollow.
    package var isListShort: Bool { flags.contains("listShort") }

    /// Whether the account asks not to be shown to viewers who are logged out.
    package var isOptedOut: Bool { hasFields && flags.contains("optedOut") }

    package var isMadeUp: Bool { hasFields && flags.contains("demo") }

    /// The length of a list, according to the account's profile.
    package var listSize: Int? { count("listSize") }

    /// The entries that a list leaves out because they have opted out.
    package var hidden: Int? { count("hidden") }

    /// The follows between the account and the owner of the checker's token, as ``Ties/init(reported:)`` reads them.
    package var ties: Int? { count("ties") }

    /// The limit under which a list was skipped. The shard sets it, from state version 8 on.
    package var maxConnections: Int? {
        get { count("maxConnections") }
        set { self["maxConnections"] = newValue.map { .number($0) } }
    }

    /// The account's profile. It travels with a report, and never reaches an observation: ``Profiles`` keeps it.
    package var profile: String? {
        get { if hasFields, case .text(let text) = self["profile"] { text } else { nil } }
        set { self["profile"] = newValue.map { .text($0) } }
    }

    private func count(_ name: String) -> Int? {
        if case .number(let count) = self[name] { min(max(0, count), Int(Int32.max)) } else { nil }
    }

    /// The named fields without the one that stores the flags.
    package var fieldsBesideFlags: [EventRecord.Detail] { fields?.filter { $0.name != Self.flagsField } ?? [] }

    /// The named fields for people to read, with the flags as words.
    package var readableFields: [EventRecord.Detail] {
        (flags.isEmpty ? [] : [.init(name: "flags", value: .text(flags.joined(separator: " ")))]) + fieldsBesideFlags
    }

    // MARK: Storage

    private struct Contents: Hashable {
        let note: String?
        let fields: [EventRecord.Detail]?
    }

    @Boxed private var contents: Contents?

    package init(note: String? = nil) { self.init(note: note, fields: nil) }

    package init(note: String?, fields: [EventRecord.Detail]?) {
        if note != nil || fields != nil { contents = Contents(note: note, fields: fields) }
    }

    /// In the order of their names; `nil` if there are none.
    package var fields: [EventRecord.Detail]? { contents?.fields }

    // Most rows have no details, and these tests run for every row.
    package var isEmpty: Bool { !_contents.isPresent }
    package var hasNote: Bool { _contents.isPresent && note != nil }
    package var hasFields: Bool { _contents.isPresent && fields != nil }

    /// The bytes that count against ``Limits/noteLength``.
    package var size: Int { _contents.isPresent ? (note?.utf8.count ?? 0) + (fields?.encoded().count ?? 0) : 0 }

    /// A named field; `nil` if it is absent.
    package subscript(name: String) -> EventRecord.Value? {
        get { fields?.first { $0.name == name }?.value }
        set {
            var all = (fields ?? []).filter { $0.name != name }
            if let newValue { all.append(.init(name: name, value: newValue)) }
            self = Self(note: note, fields: all.isEmpty ? nil : all.sorted { $0.name < $1.name })
        }
    }

    /// Writes the parts that are present. The row has a bit for each of them.
    package func write(to writer: inout ByteWriter) {
        guard _contents.isPresent else { return }
        note?.write(to: &writer)
        fields?.write(to: &writer)
    }

    package init(from reader: inout ByteReader, hasNote: Bool, hasFields: Bool) throws(CodingError) {
        guard hasNote || hasFields else { return }
        contents = try Contents(note: reader.take(if: hasNote), fields: reader.take(if: hasFields))
    }

    /// Passes over what ``write(to:)`` has written.
    package static func skip(in reader: inout ByteReader, hasNote: Bool, hasFields: Bool) throws(CodingError) {
        if hasNote { try reader.skip(reader.take(Int.self)) }
        guard hasFields else { return }
        let count: Int = try reader.take()
        for _ in 0..<count {
            try reader.skip(reader.take(Int.self))
            _ = try reader.take(EventRecord.Value.self)
        }
    }
}
