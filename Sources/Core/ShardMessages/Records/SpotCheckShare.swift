import Coding
import Values

/// How many of a trusted client's verdicts a shard's leader wants repeated for now, in place of the service's setting.
package struct SpotCheckShare: Hashable, Sendable, PackedRecord {
    package let service: ServiceName
    /// In parts of ``ServiceSettings/wholeShare``.
    package let share: Int

    package init(service: ServiceName, share: Int) { (self.service, self.share) = (service, share) }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(service: coder.next(\.service), share: coder.next(\.share))
    }
}
