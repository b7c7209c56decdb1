import Coding
import Values

/// A client's reliability, with the evidence. Only operators see it.
package struct Reliability: Hashable, Sendable, PackedRecord {
    /// Results that were compared with a verdict of several clients or with a known answer.
    package var agreement = Agreement()
    /// Of these, the known answers.
    package var known = Agreement()
    /// Results that wait for a third client.
    package var disputes = 0
    package var trustedFor: [ServiceName] = []
    /// The clients that it was compared with most often.
    package var partners: [ClientAgreement] = []
    /// The invite that it first registered with.
    package var invite: InviteID?

    package init() {}

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var record = Self()
        record.agreement = try coder.next(\.agreement)
        record.known = try coder.next(\.known)
        record.disputes = try coder.next(\.disputes)
        record.trustedFor = try coder.next(\.trustedFor)
        record.partners = try coder.next(\.partners)
        record.invite = try coder.next(\.invite)
        return record
    }
}

/// Names an invite without revealing it: the first four bytes of its digest.
package struct InviteID: Hashable, Sendable, CustomStringConvertible, CodedByProxy {
    package let rawValue: UInt32

    init(rawValue: UInt32) { self.rawValue = rawValue }

    package init(digest: [UInt8]) { rawValue = digest.prefix(4).reduce(0) { $0 << 8 | UInt32($1) } }

    package init?(_ text: String) {
        guard text.utf8.count == 8, text.allSatisfy(\.isHexDigit), let number = UInt32(text, radix: 16) else {
            return nil
        }
        rawValue = number
    }

    /// Eight hexadecimal digits.
    package var description: String { String(String(1 << 32 | UInt64(rawValue), radix: 16).dropFirst()) }

    package var proxy: UInt32 { rawValue }
    package init?(proxy: UInt32) { self.init(rawValue: proxy) }
}
