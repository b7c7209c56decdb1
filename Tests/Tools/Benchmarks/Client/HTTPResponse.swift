import Foundation
import NIOCore

/// An HTTP/1.1 response, as far as a measurement needs it.
struct HTTPResponse: Sendable {
    let status: Int
    var body: ByteBuffer

    var text: String {
        String(buffer: body)
    }
}

/// Splits the bytes of a connection into responses: those with a length, those in chunks, and those without a body.
///
/// It is lean on purpose: the client shares two cores with the node that it measures.
struct ResponseParser: ReplyParser {
    enum Failure: Error {
        case malformedHead, malformedChunk, tooLarge
    }

    private struct Head {
        let status: Int
        let length: Int?
    }

    private var buffer = ByteBuffer()
    private var head: Head?
    private var chunks = ByteBuffer()

    mutating func append(_ bytes: inout ByteBuffer) throws(Failure) {
        if buffer.readableBytes == 0 {
            buffer = bytes
            bytes.moveReaderIndex(to: bytes.writerIndex)
        } else {
            buffer.writeBuffer(&bytes)
        }
        guard buffer.readableBytes <= Limits.responseBytes else { throw .tooLarge }
    }

    /// The next whole response; nil if more bytes are needed.
    mutating func next() throws(Failure) -> HTTPResponse? {
        while true {
            guard let head else {
                guard let parsed = try parseHead() else { return nil }
                // 100 Continue and the like announce another head.
                if parsed.status >= 200 { self.head = parsed }
                continue
            }
            let body: ByteBuffer
            if let length = head.length {
                guard let slice = buffer.readSlice(length: length) else { return nil }
                body = slice
            } else {
                guard let whole = try parseChunks() else { return nil }
                body = whole
            }
            self.head = nil
            return HTTPResponse(status: head.status, body: body)
        }
    }

    /// Parses the status and the framing, and ignores other fields. It relies on the node's spelling of field names.
    private mutating func parseHead() throws(Failure) -> Head? {
        let found = buffer.withUnsafeReadableBytes { bytes -> (end: Int, status: Int?, length: Int?, Bool)? in
            guard let end = bytes.index(after: "\r\n\r\n") else { return nil }
            let head = UnsafeRawBufferPointer(rebasing: bytes[..<end])
            let isChunked = head.index(after: "\r\nTransfer-Encoding: chunked") != nil
            return (end, head.number(after: "HTTP/1.1 "), head.number(after: "\r\nContent-Length: "), isChunked)
        }
        guard let (end, status, length, isChunked) = found else { return nil }
        buffer.moveReaderIndex(forwardBy: end)
        guard let status else { throw .malformedHead }
        if status == 204 || status == 304 || status < 200 { return Head(status: status, length: 0) }
        guard length != nil || isChunked else { throw .malformedHead }
        return Head(status: status, length: isChunked ? nil : length)
    }

    /// Chunks up to the last one, of length 0; trailers are not expected.
    private mutating func parseChunks() throws(Failure) -> ByteBuffer? {
        while true {
            let view = buffer.readableBytesView
            guard let lineEnd = view.firstIndex(of: 10) else { return nil }
            let digits = String(decoding: view[view.startIndex..<lineEnd], as: UTF8.self)
                .prefix { $0.isHexDigit }
            guard let length = Int(digits, radix: 16), length <= Limits.responseBytes else { throw .malformedChunk }
            let lineBytes = lineEnd - view.startIndex + 1
            guard view.count >= lineBytes + length + 2 else { return nil }
            buffer.moveReaderIndex(forwardBy: lineBytes)
            if var chunk = buffer.readSlice(length: length) { chunks.writeBuffer(&chunk) }
            buffer.moveReaderIndex(forwardBy: 2)
            if length == 0 {
                let whole = chunks
                chunks = ByteBuffer()
                return whole
            }
        }
    }
}

extension UnsafeRawBufferPointer {
    /// The index behind the first occurrence of `text` from `start` on.
    @inline(__always)
    func index(after text: StaticString, from start: Int = 0) -> Int? {
        let (pattern, length) = (text.utf8Start, text.utf8CodeUnitCount)
        guard let base = baseAddress else { return nil }
        var index = start
        while index + length <= count {
            if self[index] == pattern[0], memcmp(base + index, pattern, length) == 0 { return index + length }
            index += 1
        }
        return nil
    }

    fileprivate func number(after text: StaticString) -> Int? {
        index(after: text).map { self[$0...].prefix { $0 &- 48 < 10 }.prefix(18).reduce(0) { $0 * 10 + Int($1 - 48) } }
    }
}
