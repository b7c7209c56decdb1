import API
import Coordinator
import Foundation
import Logging
import Synchronization
import Values

/// What is wrong with the volunteer in the node's process. The volunteer sets it, and the status shows it.
package final class VolunteerNews: Sendable {
    private let state: Mutex<(obstacle: String?, outvoted: ClientID?)> = Mutex((nil, nil))

    /// Why it cannot reach Bluesky.
    var obstacle: String? { state.withLock { $0.obstacle } }
    /// Its id, while most volunteers disagree with it.
    var outvoted: ClientID? { state.withLock { $0.outvoted } }

    package func setObstacle(_ cause: String?) { state.withLock { $0.obstacle = cause } }
    package func setOutvoted(_ client: ClientID?) { state.withLock { $0.outvoted = client } }
}

/// This node's warnings about its public certificate, its proxy and its own volunteer.
extension HTTPEnvironment {
    /// Automatic renewals begin about a month before the end, so by now several have failed.
    private static let certificateWarningSeconds: TimeInterval = 14 * 86_400

    var warnings: NodeWarnings {
        var warnings = NodeWarnings()
        warnings.proxyWithoutClients = proxyWatch.proxyWithoutClients
        warnings.blueskyObstacle = volunteerNews.obstacle
        warnings.outvotedClient = volunteerNews.outvoted
        let today: Date = now().date
        if let end = publicCertificateEnd(), end.timeIntervalSince(today) <= Self.certificateWarningSeconds {
            warnings.certificateExpiresAt = Timestamp(end)
            warnings.isCertificateExpired = end < today
        }
        return warnings
    }

    var certificateWarning: String? {
        return warnings.certificateExpiresAt.map {
            Wording.publicCertificate(of: nodeInWords, expiresAt: $0.date, isExpired: warnings.isCertificateExpired)
        }
    }

    package var proxyWarning: String? {
        proxyWatch.proxyWithoutClients.map { Wording.proxyWithoutClients(at: $0, of: nodeInWords) }
    }

    var blueskyWarning: String? { volunteerNews.obstacle.map { Wording.cannotReachBluesky(nodeInWords, because: $0) } }

    private var nodeInWords: String { name ?? "this node" }

    /// Logs each new warning, and passes every change to `report`, until the task is cancelled.
    package func watchWarnings(report: (NodeWarnings) -> Void) async {
        var reported = NodeWarnings()
        var logged: [String] = []
        repeat {
            let present: NodeWarnings = warnings
            guard present != reported else { continue }
            reported = present
            report(present)

            let outvoted: String? = present.outvotedClient.map { Wording.outvoted(nodeInWords, client: "\($0)") }
            let sentences: [String] = [certificateWarning, proxyWarning, blueskyWarning, outvoted].compactMap(\.self)
            for sentence in sentences where !logged.contains(sentence) { logger.warning("\(sentence)") }
            logged = sentences
        } while (try? await Task.sleep(for: .seconds(1))) != nil
    }
}
