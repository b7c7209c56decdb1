import Coding
import Testing

private enum Color: UInt8, CodedByProxy { case red = 0, blue = 200 }

private struct Point: Equatable, PackedRecord {
    var x: UInt16
    var y: Int64
    var label: String?
    var weight: Int?
    var colors: [Color]?

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        let hasWeight = try coder.next { $0.weight != nil }
        return try Self(
            x: coder.next(\.x), y: coder.next(\.y), label: coder.next(\.label),
            weight: coder.next(if: hasWeight, \.weight), colors: coder.trailing(\.colors))
    }
}

private enum Shape: Equatable, Numbered {
    case nothing
    case circle(Int)
    case box(Int, String)
    case path([String], closed: Bool)

    private enum Tag: UInt8, CaseTag { case nothing = 10, circle, box, path }

    func write(to writer: inout ByteWriter) {
        switch self {
        case .nothing: writer.message(Tag.nothing)
        case .circle(let radius): writer.value(Tag.circle, radius)
        case .box(let width, let name): writer.message(Tag.box, width, name)
        case .path(let names, let closed):
            writer.message(Tag.path) {
                $0.repeated(2, names)
                $0.field(1, closed)
            }
        }
    }

    init(from reader: inout ByteReader) throws(CodingError) {
        let (tag, payload) = try reader.choice(Tag.self)
        switch tag {
        case .nothing: self = .nothing
        case .circle: self = try .circle(payload.value())
        case .box: self = try .box(payload.field(1), payload.field(2))
        case .path: self = try .path(payload.repeated(2), closed: payload.field(1))
        }
    }
}

private struct Style: Equatable, NumberedRecord {
    var name = ""
    var width = 0
    var limit: Int?
    var color = Color.red
    var dashes: [UInt32] = []
    var seed: UInt32 = 0
    var image: [UInt8] = []
    var origin: Point?

    static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        let style = try Self(
            name: coder.field(2, \.name), width: coder.field(1, \.width), limit: coder.field(3, \.limit),
            color: coder.field(4, \.color), dashes: coder.rows(6, \.dashes),
            seed: coder.field(7) { LittleEndian($0.seed) }.value, image: coder.field(8, \.image),
            origin: coder.field(70, \.origin))
        try coder.require(style.width != 13, "width")
        return style
    }
}

private struct Drawing: Equatable, NumberedRecord {
    var style = Style()
    var others: [Style] = []
    var shape = Shape.nothing

    static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        try coder.version(1, is: 1)
        return try Self(
            style: coder.field(2, \.style), others: coder.repeated(3, \.others), shape: coder.inline(\.shape))
    }
}

private func expect<Value: Coded & Equatable>(
    _ value: Value, _ integers: IntegerLayout = .varint, is bytes: [UInt8], at line: SourceLocation = #_sourceLocation
) {
    #expect(value.encoded(integers) == bytes, sourceLocation: line)
    #expect((try? Value(encoded: bytes, integers)) == value, sourceLocation: line)
}

@Suite struct PackedLayoutTests {
    @Test func fieldsFollowEachOther() {
        expect(Point(x: 300, y: -2), is: [0, 0xAC, 2, 3, 0])
        expect(Point(x: 1, y: 1, label: "é", weight: 7, colors: [.blue]), is: [1, 1, 2, 1, 2, 0xC3, 0xA9, 7, 1, 200])
    }

    @Test func fixedWidthIsBigEndian() {
        expect(Point(x: 300, y: 2, label: "a"), .fixedWidth, is: [0, 1, 44, 0, 0, 0, 0, 0, 0, 0, 2, 1, 0, 0, 0, 1, 97])
        expect([9] as [UInt8], .fixedWidth, is: [0, 0, 0, 1, 9])
    }

    @Test func aCountedMessageKeepsItsLayoutAndEnds() throws {
        var writer = ByteWriter(.fixedWidth)
        writer.put(Counted(Style(width: 1)))
        writer.shortList([7] as [UInt16])
        #expect(writer.bytes == [0, 0, 0, 2, 8, 1, 1, 0, 7])
        var reader = ByteReader(writer.bytes, .fixedWidth)
        #expect(try Counted(from: &reader).value == Style(width: 1))
        #expect(try reader.shortList() == [UInt16(7)])
    }

    @Test func extremeIntegersSurvive() {
        let longest = [UInt8](repeating: 0xFF, count: 9) + [1]
        expect(UInt64.max, is: longest)
        expect(Int64.min, is: longest)
        #expect(throws: CodingError.malformed("varint")) { try UInt64(encoded: longest.dropLast() + [2]) }
    }

    @Test func invalidInputIsRefused() {
        #expect(throws: CodingError.cutShort) { try Point(encoded: [0, 1]) }
        #expect(throws: CodingError.leftOver(1)) { try Bool(encoded: [0, 0]) }
        #expect(throws: CodingError.malformed("Bool")) { try Bool(encoded: [2]) }
        #expect(throws: CodingError.malformed("Color")) { try Color(encoded: [1]) }
        #expect(throws: CodingError.malformed("String")) { try String(encoded: [1, 0xFF]) }
        #expect(throws: CodingError.malformed("UInt16")) { try UInt16(encoded: 65536.encoded()) }
        #expect(throws: CodingError.self) { try Int(encoded: Int.max.encoded()) }
        #expect(throws: CodingError.cutShort) { try [Point](encoded: Int(UInt32.max).encoded()) }
    }
}

@Suite struct NumberedLayoutTests {
    @Test func theExamplesOfTheProtobufGuideMatch() {
        expect(Style(width: 150), is: [0x08, 0x96, 0x01])
        expect(Style(name: "testing"), is: [0x12, 7] + "testing".utf8)
        expect(Style(dashes: [3, 270, 86942]), is: [0x32, 6, 0x03, 0x8E, 0x02, 0x9E, 0xA7, 0x05])
    }

    @Test func defaultsAreLeftOutUnlessPresenceMatters() {
        expect(Style(), is: [])
        expect(Style(limit: 0), is: [0x18, 0])
        expect(Shape.circle(0), is: [0x58, 0])
        expect(Drawing(others: [Style()]), is: [0x08, 1, 0x12, 0, 0x1A, 0, 0x52, 0])
    }

    @Test func fieldsAreWrittenInAscendingOrder() {
        expect(
            Style(name: "a", width: 1, color: .blue, seed: 1), is: [8, 1, 0x12, 1, 97, 0x20, 200, 1, 0x3D, 1, 0, 0, 0])
        expect(Shape.box(0, "a"), is: [0x62, 3, 0x12, 1, 97])
        expect(Shape.path(["b", ""], closed: true), is: [0x6A, 7, 8, 1, 0x12, 1, 98, 0x12, 0])
    }

    @Test(arguments: [127, 128, 16383, 16384]) func longContentGetsALongerLength(count: Int) {
        let image = (0..<count).map(UInt8.init(truncatingIfNeeded:))
        expect(Style(image: image), is: [0x42] + count.encoded() + image)
    }

    @Test func aFieldHoldsVarintsEvenInAFrame() {
        expect(Style(origin: Point(x: 1, y: 1)), .fixedWidth, is: [0xB2, 4, 4, 0, 1, 2, 0])
    }

    @Test func unknownFieldsAreSkipped() throws {
        let unknown: [UInt8] = [0x78, 0x80, 1, 0x79, 1, 2, 3, 4, 5, 6, 7, 8, 0x7A, 2, 8, 9, 0x7D, 1, 2, 3, 4]
        let drawing = Drawing(style: Style(width: 2), shape: .circle(3))
        #expect(try Drawing(encoded: unknown + drawing.encoded() + unknown) == drawing)
    }

    @Test func invalidInputIsRefused() {
        #expect(throws: CodingError.unknownVersion(2)) { try Drawing(encoded: [8, 2, 0x7A, 0]) }
        #expect(throws: CodingError.unknownCase) { try Drawing(encoded: [8, 1, 0x7A, 0]) }
        #expect(throws: CodingError.malformed("width")) { try Style(encoded: Style(width: 13).encoded()) }
        #expect(throws: CodingError.malformed("wire type")) { try Style(encoded: [0x0A, 0]) }
        #expect(throws: CodingError.malformed("field")) { try Style(encoded: [0, 0]) }
        #expect(throws: CodingError.cutShort) { try Style(encoded: [0x12] + UInt64.max.encoded()) }
        // A nested field may not reach into its parent.
        #expect(throws: CodingError.cutShort) { try Drawing(encoded: [8, 1, 0x12, 2, 0x12, 2, 0x52, 0]) }
    }

    @Test func damagedInputGivesAnErrorOrAStableValue() throws {
        let origin = Point(x: 300, y: -9, label: "l", weight: 4, colors: [.red])
        let style = Style(
            name: "n", width: 2, limit: 3, color: .blue, dashes: [300], seed: 5, image: [1], origin: origin)
        let bytes = Drawing(style: style, others: [style], shape: .path(["a"], closed: true)).encoded()
        for index in bytes.indices {
            #expect(throws: CodingError.self) { try Drawing(encoded: Array(bytes[..<index])) }
            for byte in UInt8.min ... .max {
                var damaged = bytes
                damaged[index] = byte
                guard let drawing = try? Drawing(encoded: damaged) else { continue }
                #expect(try Drawing(encoded: drawing.encoded()) == drawing)
            }
        }
    }
}
