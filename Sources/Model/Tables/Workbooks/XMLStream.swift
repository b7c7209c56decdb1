import CExpat
import Foundation

/// A tag, valid during one call of its handler. Prefixes of namespaces are ignored.
struct XMLTag {
    private let written: UnsafePointer<CChar>
    private let name: UnsafePointer<CChar>
    private let attributes: UnsafeMutablePointer<UnsafePointer<CChar>?>?
    private let parser: XML_Parser

    fileprivate init(
        _ name: UnsafePointer<CChar>, attributes: UnsafeMutablePointer<UnsafePointer<CChar>?>? = nil,
        in parser: XML_Parser
    ) {
        written = name
        self.name = Self.withoutPrefix(name)
        self.attributes = attributes
        self.parser = parser
    }

    /// Its bytes in the document. The end of `<a/>` has none, and stands behind it.
    var span: Range<Int> {
        let start = Int(XML_GetCurrentByteIndex(parser))
        return start..<start + Int(XML_GetCurrentByteCount(parser))
    }

    /// A copy that can be changed and written.
    var kept: KeptTag {
        var tag = KeptTag(name: String(cString: written), span: span)
        var pair: UnsafeMutablePointer<UnsafePointer<CChar>?>? = attributes
        while let key = pair?[0], let value = pair?[1] {
            tag.attributes.append((String(cString: key), String(cString: value)))
            pair = pair.map { $0 + 2 }
        }
        return tag
    }

    func isCalled(_ expected: StaticString) -> Bool { Self.equal(name, expected) }

    subscript(attribute: StaticString) -> String? {
        guard var pair = attributes else { return nil }
        while let key = pair[0], let value = pair[1] {
            if Self.equal(Self.withoutPrefix(key), attribute) { return String(cString: value) }
            pair += 2
        }
        return nil
    }

    private static func withoutPrefix(_ name: UnsafePointer<CChar>) -> UnsafePointer<CChar> {
        strchr(name, Int32(UInt8(ascii: ":"))).map { UnsafePointer($0 + 1) } ?? name
    }

    private static func equal(_ name: UnsafePointer<CChar>, _ expected: StaticString) -> Bool {
        strcmp(name, UnsafeRawPointer(expected.utf8Start).assumingMemoryBound(to: CChar.self)) == 0
    }
}

/// A start tag with its prefixes.
struct KeptTag: Sendable {
    var name: String
    /// Where it was read.
    var span: Range<Int> = 0..<0
    var attributes: [(key: String, value: String)] = []

    /// The prefix of its namespace, with the colon.
    var prefix: String { name.firstIndex(of: ":").map { String(name[...$0]) } ?? "" }

    subscript(key: String) -> String? {
        get { attributes.first { $0.key == key }?.value }
        set {
            let place: Int = attributes.firstIndex { $0.key == key } ?? attributes.count
            attributes.removeAll { $0.key == key }
            if let newValue { attributes.insert((key, newValue), at: place) }
        }
    }

    /// - Parameter isEmpty: it is its own end.
    func bytes(isEmpty: Bool) -> [UInt8] {
        var bytes: [UInt8] = Array("<\(name)".utf8)
        for (key, value) in attributes {
            bytes += " \(key)=\"".utf8
            bytes.append(xml: value)
            bytes.append(.quote)
        }
        return bytes + (isEmpty ? "/>" : ">").utf8
    }
}

protocol XMLHandler: AnyObject {
    func start(_ tag: XMLTag) throws(TableError)
    func end(_ tag: XMLTag) throws(TableError)
    func text(_ bytes: UnsafeRawBufferPointer) throws(TableError)
}

final class TagHandler: XMLHandler {
    private let each: (XMLTag) throws(TableError) -> Void

    init(_ each: @escaping (XMLTag) throws(TableError) -> Void) { self.each = each }

    func start(_ tag: XMLTag) throws(TableError) { try each(tag) }
    func end(_ tag: XMLTag) {}
    func text(_ bytes: UnsafeRawBufferPointer) {}
}

/// Parses XML that arrives in pieces. Foundation's parser cannot pause, so rows could not wait for a slow receiver.
final class XMLStream {
    private let parser: XML_Parser
    private let handler: any XMLHandler
    private var failure: TableError?
    private var depth: Int = 0
    /// Bytes since the last event. The parser holds them all, since they are one tag.
    private var pending: Int = 0

    private static let deepest: Int = 64
    private static let longestTag: Int = 1 << 20

    init(_ handler: any XMLHandler) throws(TableError) {
        guard let parser = XML_ParserCreate(nil) else { throw .local("there is no memory to read it; try again") }
        self.parser = parser
        self.handler = handler
        XML_SetUserData(parser, Unmanaged.passUnretained(self).toOpaque())
        XML_SetStartElementHandler(parser) { context, name, attributes in
            XMLStream.handle(context, depth: 1) { stream throws(TableError) in
                if let name { try stream.handler.start(XMLTag(name, attributes: attributes, in: stream.parser)) }
            }
        }
        XML_SetEndElementHandler(parser) { context, name in
            XMLStream.handle(context, depth: -1) { stream throws(TableError) in
                if let name { try stream.handler.end(XMLTag(name, in: stream.parser)) }
            }
        }
        XML_SetCharacterDataHandler(parser) { context, text, count in
            XMLStream.handle(context, depth: 0) { stream throws(TableError) in
                try stream.handler.text(UnsafeRawBufferPointer(start: text, count: Int(count)))
            }
        }
        // No workbook has a document type, and its entities could grow without limit.
        XML_SetStartDoctypeDeclHandler(parser) { context, _, _, _, _ in
            XMLStream.handle(context, depth: 0) { _ throws(TableError) in throw Archive.damaged }
        }
    }

    deinit { XML_ParserFree(parser) }

    func push(_ bytes: [UInt8], isLast: Bool) throws(TableError) {
        pending += bytes.count
        let status = bytes.withUnsafeBytes {
            XML_Parse(parser, $0.baseAddress?.assumingMemoryBound(to: CChar.self), Int32($0.count), isLast ? 1 : 0)
        }
        if let failure { throw failure }
        guard status == XML_STATUS_OK, pending <= Self.longestTag else { throw Archive.damaged }
    }

    private static func handle(
        _ context: UnsafeMutableRawPointer?, depth: Int, _ event: (XMLStream) throws(TableError) -> Void
    ) {
        guard let context else { return }
        let stream = Unmanaged<XMLStream>.fromOpaque(context).takeUnretainedValue()
        guard stream.failure == nil else { return }
        stream.pending = 0
        stream.depth += depth
        do throws(TableError) {
            guard stream.depth <= deepest else { throw Archive.damaged }
            try event(stream)
        } catch {
            stream.failure = error
            XML_StopParser(stream.parser, 0)
        }
    }
}
