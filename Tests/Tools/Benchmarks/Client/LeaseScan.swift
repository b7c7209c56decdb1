import NIOCore

/// Extracts the id and the names from a lease answer by searching for two keys instead of decoding the JSON.
///
/// It relies on a guarantee of the API: names and ids hold no character that JSON escapes.
enum LeaseScan {
    /// The report for a lease answer: the path to send it to, and its body. Nil if the answer grants nothing.
    struct Report {
        let lease: String
        let body: ByteBuffer
        let users: Int
    }

    private static let idKey: StaticString = "\"id\":\""
    private static let nameKey: StaticString = "\"screenName\":\""

    static func report(for answer: ByteBuffer, by checker: Checker, allocator: ByteBufferAllocator) -> Report? {
        answer.withUnsafeReadableBytes { bytes in
            guard let id = string(after: idKey, in: bytes, from: 0) else { return nil }
            var body = allocator.buffer(capacity: 16 << 10)
            body.writeStaticString("{\"results\":[")
            var users = 0
            var index = id.upperBound
            while let name = string(after: nameKey, in: bytes, from: index) {
                body.writeStaticString(users == 0 ? "{\"screenName\":\"" : "},{\"screenName\":\"")
                body.writeBytes(UnsafeRawBufferPointer(rebasing: bytes[name.lowerBound...name.upperBound]))
                checker.write(UnsafeRawBufferPointer(rebasing: bytes[name]), &body)
                users += 1
                index = name.upperBound
            }
            body.writeStaticString(users == 0 ? "]}" : "}]}")
            return Report(lease: String(decoding: bytes[id], as: UTF8.self), body: body, users: users)
        }
    }

    /// The bytes between a key and the quote that ends its string.
    @inline(__always)
    private static func string(after key: StaticString, in bytes: UnsafeRawBufferPointer, from start: Int) -> Range<
        Int
    >? {
        guard let first = bytes.index(after: key, from: start),
            let end = bytes[first...].firstIndex(of: UInt8(ascii: "\""))
        else { return nil }
        return first..<end
    }
}
