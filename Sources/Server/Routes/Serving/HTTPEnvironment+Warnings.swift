import API
import Coordinator
import Foundation
import Logging
import Values

/// This node's warnings about its public certificate and its proxy.
extension HTTPEnvironment {
    /// Automatic renewals begin about a month before the end, so by now several have failed.
    private static let certificateWarningSeconds: TimeInterval = 14 * 86_400

    var httpPortWarnings: HTTPPortWarnings {
        var warnings = HTTPPortWarnings()
        warnings.proxyWithoutClients = proxyWatch.proxyWithoutClients
        let today: Date = now().date
        if let end = publicCertificateEnd(), end.timeIntervalSince(today) <= Self.certificateWarningSeconds {
            warnings.certificateExpiresAt = Timestamp(end)
            warnings.isCertificateExpired = end < today
        }
        return warnings
    }

    var certificateWarning: String? {
        let warnings: HTTPPortWarnings = httpPortWarnings
        return warnings.certificateExpiresAt.map {
            Wording.publicCertificate(of: nodeInWords, expiresAt: $0.date, isExpired: warnings.isCertificateExpired)
        }
    }

    package var proxyWarning: String? {
        proxyWatch.proxyWithoutClients.map { Wording.proxyWithoutClients(at: $0, of: nodeInWords) }
    }

    private var nodeInWords: String { name ?? "this node" }

    /// Logs each new warning, and passes every change to `report`, until the task is cancelled.
    package func watchHTTPPort(report: (HTTPPortWarnings) -> Void) async {
        var reported = HTTPPortWarnings()
        var logged: [String] = []
        repeat {
            let warnings: HTTPPortWarnings = httpPortWarnings
            guard warnings != reported else { continue }
            reported = warnings
            report(warnings)

            let sentences: [String] = [certificateWarning, proxyWarning].compactMap(\.self)
            for sentence in sentences where !logged.contains(sentence) { logger.warning("\(sentence)") }
            logged = sentences
        } while (try? await Task.sleep(for: .seconds(1))) != nil
    }
}
