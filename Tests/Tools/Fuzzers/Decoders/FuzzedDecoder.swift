/// A decoder of bytes that come from outside, as the fuzzer and the corpora drive it.
///
/// For any bytes, the decoder must give a value or one of its errors, in bounded time and memory. Its guarantees about
/// the value are checked too: usually, that it encodes to the same bytes.
package struct FuzzedDecoder: Sendable {
    /// How a decoder is driven.
    package enum Run: Sendable {
        case atOnce(@Sendable ([UInt8]) throws(ViolatedGuarantee) -> Void)
        case asynchronously(@Sendable ([UInt8]) async throws(ViolatedGuarantee) -> Void)
    }

    /// Its name, and that of its folder in `Corpora`.
    package let name: String
    package let run: Run

    init(_ name: String, _ run: @escaping @Sendable ([UInt8]) throws(ViolatedGuarantee) -> Void) {
        self.name = name
        self.run = .atOnce(run)
    }

    init(_ name: String, asynchronously run: @escaping @Sendable ([UInt8]) async throws(ViolatedGuarantee) -> Void) {
        self.name = name
        self.run = .asynchronously(run)
    }

    /// All decoders.
    package static let all: [FuzzedDecoder] =
        [.sealedDatagram, .datagram, .pushPull, .raft, .frames, .fileMessage, .peerMessage, .snapshotHeader]
        + [.command, .query, .outcome, .queryResult]
        + [.json, .calls, .csv, .ndjson, .table, .workbook, .tokens, .timestamp]
        + [.forwardedCall, .forwardedAnswer, .joinRequest, .joinAnswer]
        + [.backup, .registry]
}

/// A decoded value violates a guarantee of its decoder.
package struct ViolatedGuarantee: Error, CustomStringConvertible {
    package let description: String
}

/// Checks a guarantee of a decoder.
func expect(_ holds: Bool, _ guarantee: @autoclosure () -> String) throws(ViolatedGuarantee) {
    guard holds else { throw ViolatedGuarantee(description: guarantee()) }
}
