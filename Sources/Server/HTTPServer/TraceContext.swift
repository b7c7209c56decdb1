import Logging
import Synchronization

/// W3C Trace Context: the `traceparent` field, taken over from the caller or made here.
package struct TraceContext: Equatable, Sendable {
    /// The field in version 00: `00-TRACE-PARENT-FLAGS`.
    package let traceparent: String

    /// 32 lower-case hexadecimal digits, not all zero.
    package var traceID: String { String(traceparent.dropFirst(3).prefix(32)) }

    /// Later versions may be longer than the 55 characters of today's.
    private static let longestField = 256

    /// Returns `nil` for a malformed field. The caller then starts a new trace.
    package init?(traceparent: String) {
        guard traceparent.utf8.count <= Self.longestField else { return nil }
        let parts = traceparent.split(separator: "-", omittingEmptySubsequences: false)
        guard parts.count >= 4, Self.isHex(parts[0], 2), parts[0] != "ff", parts[0] != "00" || parts.count == 4,
            Self.isHex(parts[1], 32), Self.isHex(parts[2], 16), Self.isHex(parts[3], 2),
            parts[1].contains(where: { $0 != "0" }), parts[2].contains(where: { $0 != "0" })
        else { return nil }
        self.traceparent = "00-\(parts[1])-\(parts[2])-\(parts[3])"
    }

    package init(using random: inout some RandomNumberGenerator) {
        var text = Array("00-00000000000000000000000000000000-0000000000000000-00".utf8)
        for start in [3, 19, 36] {
            let word = random.next() | 1
            for offset in 0..<16 {
                let digit = UInt8(word >> (60 - 4 * offset) & 15)
                text[start + offset] = digit + (digit < 10 ? UInt8(ascii: "0") : UInt8(ascii: "a") - 10)
            }
        }
        traceparent = String(decoding: text, as: UTF8.self)
    }

    /// Starts a new trace with random ids.
    package static func new() -> TraceContext {
        var random = HashedCounter()
        return TraceContext(using: &random)
    }

    package func tagging(_ logger: Logger) -> Logger {
        var logger = logger
        logger[metadataKey: "trace"] = "\(traceID)"
        return logger
    }

    private static func isHex(_ text: Substring, _ count: Int) -> Bool {
        text.utf8.count == count
            && text.utf8.allSatisfy { byte in
                byte &- UInt8(ascii: "0") < 10 || byte &- UInt8(ascii: "a") < 6
            }
    }
}

/// Random numbers without a system call. Trace ids must be distinct, but they are not secrets.
private struct HashedCounter: RandomNumberGenerator {
    private static let count = Atomic(UInt64.random(in: .min ... .max))

    func next() -> UInt64 {
        UInt64(truncatingIfNeeded: Self.count.wrappingAdd(1, ordering: .relaxed).newValue.hashValue)
    }
}
