import API
import Synchronization

/// What the long polls of a waiting volunteer have said about its vouching. It saves the ``PrivateWorker`` its requests.
package final class VouchingNews: Sendable {
    /// It lasts until the next poll is answered. The worker of a volunteer that works or rests must ask for itself.
    private static let validity: Duration = .seconds(Limits.idlePollSeconds.longest + 5)

    private let lastDenial: Mutex<ContinuousClock.Instant?> = Mutex(nil)

    package init() {}

    package func note(_ grant: Grant, at now: ContinuousClock.Instant = .now) {
        guard let isVouched = grant.vouched else { return }
        lastDenial.withLock { $0 = isVouched ? nil : now }
    }

    /// Whether the cluster has just said that nobody vouches for the client.
    package func isDenied(at now: ContinuousClock.Instant = .now) -> Bool {
        guard let denial = lastDenial.withLock({ $0 }) else { return false }
        return now < denial + Self.validity
    }
}
