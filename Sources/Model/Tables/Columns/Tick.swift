import Values

/// What a cell says in a column that records contacts or refusals. Anything but an empty cell or a plain no is a tick.
package enum Tick: Hashable, Sendable {
    case no
    case yes(at: Timestamp?)
    /// The cell has more than a tick, but is no certain date.
    case unclear

    private static let noWords: Set<String> = ["no", "n", "nein", "non", "0", "-"]
    private static let yesWords: Set<String> = ["yes", "true", "1", "x", "✓", "✔"]

    package init(_ cell: String) {
        let text: String = cell.isEmpty ? "" : String(cell.withoutBlanks)
        if text.isEmpty || Self.noWords.contains(text.lowercased()) || Cell(text).isEmptyTick {
            self = .no
        } else if Self.yesWords.contains(text.lowercased()) {
            self = .yes(at: nil)
        } else if let time = CellDate(text).time, time.milliseconds > 0 {
            self = .yes(at: time)
        } else {
            self = .unclear
        }
    }

    /// - Parameter now: the time of a tick without a date.
    package func time(now: Timestamp) -> Timestamp? {
        switch self {
        case .no: nil
        case .yes(let time): time ?? now
        case .unclear: now
        }
    }
}
