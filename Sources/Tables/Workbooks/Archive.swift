import CExpat
import CZip
import Files
import Foundation

/// The ZIP archive of a workbook. Its parts are unpacked piece by piece.
final class Archive {
    private let archive: OpaquePointer
    private let size: Int

    static let damaged: TableError = TableError("the workbook is damaged or cut off; save it again as .xlsx, or as CSV")

    init(_ file: ScratchFile) throws(TableError) {
        // The library closes the descriptor that it is given.
        let copy = fcntl(file.number, F_DUPFD_CLOEXEC, 0)
        guard let archive = zip_fdopen(copy, 0, nil) else {
            close(copy)
            throw Self.damaged
        }
        self.archive = archive
        size = file.size
    }

    deinit { zip_discard(archive) }

    func contains(_ path: String) -> Bool { zip_name_locate(archive, path, zip_flags_t(ZIP_FL_NOCASE)) >= 0 }

    /// Calls `each` with the pieces of a part. The checksum is compared at the end.
    func read(_ path: String, pieceBytes: Int = TableLimits.blockBytes, each: ([UInt8]) async throws -> Void)
        async throws
    {
        var facts = zip_stat_t()
        guard zip_stat(archive, path, zip_flags_t(ZIP_FL_NOCASE), &facts) == 0 else { throw Self.damaged }
        let packed = min(Int(clamping: facts.comp_size), size)
        try TableLimits.check(unpacked: Int(clamping: facts.size), packed: packed)
        guard let part = zip_fopen_index(archive, facts.index, 0) else { throw Self.damaged }
        defer { zip_fclose(part) }
        var unpacked = 0
        while true {
            var count = 0
            let piece = [UInt8](unsafeUninitializedCapacity: pieceBytes) { buffer, filled in
                guard let start = buffer.baseAddress else { return }
                count = Int(zip_fread(part, start, zip_uint64_t(pieceBytes)))
                filled = max(count, 0)
            }
            guard count >= 0 else { throw Self.damaged }
            if count == 0 { return }
            // The stated size can be false.
            unpacked += count
            try TableLimits.check(unpacked: unpacked, packed: packed)
            try await each(piece)
            guard unpacked % TableLimits.batchBytes < count else { continue }
            try Task.checkCancellation()
            await Task.yield()
        }
    }

    /// Parses a part, and calls `afterPiece` whenever a few rows may have been read.
    func parse(_ path: String, with handler: any XMLHandler, afterPiece: () async throws -> Void = {}) async throws {
        let stream = try XMLStream(handler)
        try await read(path, pieceBytes: TableLimits.pieceBytes) { piece in
            try stream.push(piece, isLast: false)
            try await afterPiece()
        }
        try stream.push([], isLast: true)
    }

    /// Calls `each` with every start tag of a part.
    func tags(in path: String, each: @escaping (XMLTag) throws(TableError) -> Void) async throws {
        try await parse(path, with: TagHandler(each))
    }
}

/// A tag, valid during one call of its handler. Prefixes of namespaces are ignored.
struct XMLTag {
    private let name: UnsafePointer<CChar>
    private let attributes: UnsafeMutablePointer<UnsafePointer<CChar>?>?

    fileprivate init(_ name: UnsafePointer<CChar>, attributes: UnsafeMutablePointer<UnsafePointer<CChar>?>? = nil) {
        self.name = Self.withoutPrefix(name)
        self.attributes = attributes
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

protocol XMLHandler: AnyObject {
    func start(_ tag: XMLTag) throws(TableError)
    func end(_ tag: XMLTag) throws(TableError)
    func text(_ bytes: UnsafeRawBufferPointer) throws(TableError)
}

private final class TagHandler: XMLHandler {
    private let each: (XMLTag) throws(TableError) -> Void

    init(_ each: @escaping (XMLTag) throws(TableError) -> Void) { self.each = each }

    func start(_ tag: XMLTag) throws(TableError) { try each(tag) }
    func end(_ tag: XMLTag) {}
    func text(_ bytes: UnsafeRawBufferPointer) {}
}

/// Parses XML that arrives in pieces. Foundation's parser cannot pause, so rows could not wait for a slow receiver.
private final class XMLStream {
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
            XMLStream.handle(context, depth: 1) { handler throws(TableError) in
                if let name { try handler.start(XMLTag(name, attributes: attributes)) }
            }
        }
        XML_SetEndElementHandler(parser) { context, name in
            XMLStream.handle(context, depth: -1) { handler throws(TableError) in
                if let name { try handler.end(XMLTag(name)) }
            }
        }
        XML_SetCharacterDataHandler(parser) { context, text, count in
            XMLStream.handle(context, depth: 0) { handler throws(TableError) in
                try handler.text(UnsafeRawBufferPointer(start: text, count: Int(count)))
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
        _ context: UnsafeMutableRawPointer?, depth: Int, _ event: (any XMLHandler) throws(TableError) -> Void
    ) {
        guard let context else { return }
        let stream = Unmanaged<XMLStream>.fromOpaque(context).takeUnretainedValue()
        guard stream.failure == nil else { return }
        stream.pending = 0
        stream.depth += depth
        do throws(TableError) {
            guard stream.depth <= deepest else { throw Archive.damaged }
            try event(stream.handler)
        } catch {
            stream.failure = error
            XML_StopParser(stream.parser, 0)
        }
    }
}
