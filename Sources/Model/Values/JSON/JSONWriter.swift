import Coding

/// Appends JSON to a buffer, without an intermediate tree.
///
/// ```swift
/// var json = JSONWriter()
/// json.object {
///     $0.field("granted", 2)
///     $0.array("leases") { for lease in leases { write(lease, to: &$0) } }
/// }
/// ```
@usableFromInline
package struct JSONWriter: ~Copyable {
    @usableFromInline var output: ByteWriter
    @usableFromInline var needsComma = false

    package init(capacity: Int = 512) { output = ByteWriter(capacity: capacity) }

    package var bytes: [UInt8] { output.bytes }

    @inlinable
    package mutating func object(_ body: (inout JSONWriter) throws -> Void) rethrows {
        open(UInt8(ascii: "{"))
        try body(&self)
        close(UInt8(ascii: "}"))
    }

    package mutating func array(_ body: (inout JSONWriter) throws -> Void) rethrows {
        open(UInt8(ascii: "["))
        try body(&self)
        close(UInt8(ascii: "]"))
    }

    @inlinable @inline(__always)
    package mutating func key(_ name: StaticString) {
        comma()
        output.byte(UInt8(ascii: "\""))
        output.raw(UnsafeRawBufferPointer(start: name.utf8Start, count: name.utf8CodeUnitCount))
        output.byte(UInt8(ascii: "\""))
        output.byte(UInt8(ascii: ":"))
        needsComma = false
    }

    /// Writes a key that is known only at run time, with escaping.
    package mutating func key(named name: String) {
        comma()
        quoted(name)
        endKey()
    }

    /// Makes a key of the string that was written last.
    mutating func endKey() {
        output.byte(UInt8(ascii: ":"))
        needsComma = false
    }

    package mutating func null() {
        comma()
        output.raw("null")
        needsComma = true
    }

    package mutating func value(_ flag: Bool) {
        comma()
        output.raw(flag ? "true" : "false")
        needsComma = true
    }

    package mutating func value(_ number: some BinaryInteger) {
        comma()
        output.raw(String(number))
        needsComma = true
    }

    /// A number that is not finite has no spelling in JSON and is written as `null`.
    package mutating func value(_ number: Double) {
        guard number.isFinite else { return null() }
        if number == number.rounded(), abs(number) < 1e15 { return value(Int(number)) }
        comma()
        output.raw(number.description)
        needsComma = true
    }

    package mutating func value(_ text: String) {
        comma()
        quoted(text)
        needsComma = true
    }

    /// Writes a name or an id, which needs no escaping.
    @inlinable @inline(__always)
    package mutating func field(_ name: StaticString, plain text: ShortText) {
        key(name)
        output.byte(UInt8(ascii: "\""))
        text.withBytes { output.raw($0) }
        output.byte(UInt8(ascii: "\""))
        needsComma = true
    }

    /// Appends already encoded JSON.
    @inlinable
    package mutating func raw(_ json: some Collection<UInt8>) {
        comma()
        output.raw(json)
        needsComma = true
    }

    /// Ends a line of NDJSON.
    package mutating func endLine() {
        output.byte(UInt8(ascii: "\n"))
        needsComma = false
    }

    @inlinable
    package mutating func open(_ bracket: UInt8) {
        comma()
        output.byte(bracket)
        needsComma = false
    }

    @inlinable
    package mutating func close(_ bracket: UInt8) {
        output.byte(bracket)
        needsComma = true
    }

    @inlinable
    mutating func comma() {
        if needsComma { output.byte(UInt8(ascii: ",")) }
    }

    private mutating func quoted(_ text: String) {
        output.byte(UInt8(ascii: "\""))
        text.withBytes { utf8 in
            var plainStart = 0
            for index in utf8.indices where Self.needsEscape(utf8[index]) {
                output.raw(UnsafeRawBufferPointer(rebasing: utf8[plainStart..<index]))
                escape(utf8[index])
                plainStart = index + 1
            }
            output.raw(UnsafeRawBufferPointer(rebasing: utf8[plainStart...]))
        }
        output.byte(UInt8(ascii: "\""))
    }

    @inline(__always)
    private static func needsEscape(_ byte: UInt8) -> Bool {
        byte < 0x20 || byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") || byte == 0x7F
    }

    private mutating func escape(_ byte: UInt8) {
        output.byte(UInt8(ascii: "\\"))
        switch byte {
        case UInt8(ascii: "\""), UInt8(ascii: "\\"): output.byte(byte)
        case 0x08: output.byte(UInt8(ascii: "b"))
        case 0x09: output.byte(UInt8(ascii: "t"))
        case 0x0A: output.byte(UInt8(ascii: "n"))
        case 0x0C: output.byte(UInt8(ascii: "f"))
        case 0x0D: output.byte(UInt8(ascii: "r"))
        default:
            let hex: StaticString = "0123456789abcdef"
            output.raw("u00")
            output.byte(hex.utf8Start[Int(byte >> 4)])
            output.byte(hex.utf8Start[Int(byte & 15)])
        }
    }
}

extension JSONWriter {
    package mutating func field(_ name: StaticString, _ text: String) {
        key(name)
        value(text)
    }

    package mutating func field(_ name: StaticString, _ number: some BinaryInteger) {
        key(name)
        value(number)
    }

    package mutating func field(_ name: StaticString, _ number: Double) {
        key(name)
        value(number)
    }

    package mutating func field(_ name: StaticString, _ flag: Bool) {
        key(name)
        value(flag)
    }

    /// Omits the field if the value is `nil`.
    package mutating func field(_ name: StaticString, ifPresent text: String?) {
        if let text { field(name, text) }
    }

    package mutating func field(_ name: StaticString, ifPresent number: Int?) {
        if let number { field(name, number) }
    }

    /// Writes `null` if the value is `nil`.
    package mutating func field(_ name: StaticString, orNull text: String?) {
        key(name)
        if let text { value(text) } else { null() }
    }

    package mutating func field(_ name: StaticString, time: Timestamp) {
        key(name)
        value(time.text)
    }

    package mutating func object(_ name: StaticString, _ body: (inout JSONWriter) throws -> Void) rethrows {
        key(name)
        try object(body)
    }

    package mutating func array(_ name: StaticString, _ body: (inout JSONWriter) throws -> Void) rethrows {
        key(name)
        try array(body)
    }

    package mutating func strings(_ name: StaticString, _ texts: some Sequence<String>) {
        array(name) { for text in texts { $0.value(text) } }
    }
}
