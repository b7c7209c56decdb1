import SwiftProtobuf

extension Message {
    func encodedBytes() -> [UInt8] {
        do {
            return try serializedBytes()
        } catch {
            // Only a required field left out or a message above 2 GiB can fail; the schemas have no such field, and
            // every list is bounded.
            preconditionFailure("a message can always be encoded: \(error)")
        }
    }

    /// Decodes the message. Unknown fields are preserved.
    init(encodedBytes bytes: [UInt8]) throws(CommandDecodingError) {
        do { self = try Self(serializedBytes: bytes) } catch { throw .malformed("\(error)") }
    }
}
