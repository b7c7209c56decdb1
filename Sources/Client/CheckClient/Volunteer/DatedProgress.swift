import Foundation

/// The progress of all volunteers together, with its age. Nodes keep these figures for a few seconds, and with spot
/// checks they delay them by minutes.
package struct DatedProgress: Sendable {
    /// The `Date` header has whole seconds, so figures that were just made can seem half a second old.
    private static let newSeconds: Double = 0.6
    /// Older figures were delayed on purpose, so asking again brings no newer ones.
    private static let delayedSeconds: Double = 60

    private let figures: PublicProgress
    private let ageSeconds: Double

    package init(_ figures: PublicProgress, ageSeconds: Double) {
        self.figures = figures
        self.ageSeconds = ageSeconds
    }

    package var percent: Int { 100 * figures.finished / max(1, figures.finished + figures.remaining) }

    /// `nil` if the figures are some seconds old, because they would contradict the volunteer's latest lines.
    ///
    /// - Parameter isOverdue: whether to give even those, with their age. A node with many clients seldom has new ones.
    package func sentence(withTimeLeft: Bool, isOverdue: Bool = false) -> String? {
        let share = "\(percent) % (\(figures.finished) of \(figures.finished + figures.remaining) checks)"
        if ageSeconds >= Self.delayedSeconds { return "the whole job, \(Int(ageSeconds / 60)) min ago: \(share)" }
        guard ageSeconds <= Self.newSeconds else {
            return isOverdue ? "the whole job, \(Int(ageSeconds.rounded(.up))) s ago: \(share)" : nil
        }
        let left = figures.timeLeftSeconds.map { ", about \(Wording.duration(seconds: $0)) left" } ?? ""
        return "the whole job: \(share)\(withTimeLeft ? left : "")"
    }
}

extension ClusterClient {
    /// The age is measured by the node's clock, if the answer shows it.
    package func datedProgress() async throws(ClientError) -> DatedProgress {
        let reply = try await exchange(.progress())
        return DatedProgress(reply.answer, ageSeconds: (reply.nodeTime ?? Date()).timeIntervalSince(reply.answer.at))
    }
}
