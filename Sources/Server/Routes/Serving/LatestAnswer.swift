import HTTPServer
import Synchronization

/// An answer that is made again only when the values behind it have changed.
package final class LatestAnswer<Facts: Equatable & Sendable>: Sendable {
    private let latest: Mutex<(facts: Facts, answer: Answer)?> = Mutex(nil)

    package init() {}

    package func answer(for facts: Facts, make: (Facts) throws -> Answer) rethrows -> Answer {
        if let known = latest.withLock({ $0 }), known.facts == facts { return known.answer }
        let made: Answer = try make(facts)
        latest.withLock { $0 = (facts, made) }
        return made
    }
}
