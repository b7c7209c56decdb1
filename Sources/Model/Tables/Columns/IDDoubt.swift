/// Judges the ids that a file gives beside its names, by what their look-ups have found.
///
/// A column such as `user_id` may have the numbers of another system. Its rows would get the answers of strangers.
package struct IDDoubt: Sendable {
    /// What the look-up of such an id has found.
    package enum Finding: Sendable { case sameName, otherName, nobody }

    private var sameNames: Int = 0, otherNames: Int = 0, nobodies: Int = 0

    package init() {}

    /// Call it for the answered rows that have ``TableRow/hasUnprovenID``.
    package mutating func count(_ finding: Finding, times: Int = 1) {
        switch finding {
        case .sameName: sameNames += times
        case .otherName: otherNames += times
        case .nobody: nobodies += times
        }
    }

    /// Whether the rows whose id has not led to their name are doubtful. One such row is an ordinary rename, and an
    /// old list may have many accounts that are gone.
    package var isRaised: Bool { otherNames + nobodies > 1 && (otherNames > sameNames || sameNames == 0) }
}
