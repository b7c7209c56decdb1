import Foundation

/// A measured number and its goal.
struct Figure: Sendable, Encodable {
    let name: String
    let value: Double
    let unit: String
    let goal: Goal?
    let meaning: String

    var holds: Bool {
        goal?.holds(value) ?? true
    }

    init(_ name: String, _ value: Double, _ unit: String, goal: Goal? = nil, _ meaning: String) {
        self.name = name
        self.value = value
        self.unit = unit
        self.goal = goal
        self.meaning = meaning
    }

    private enum CodingKeys: String, CodingKey {
        case name, value, unit, goal, holds
    }

    /// A figure without a goal is informational: its goal is null, and it counts as met.
    func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(name, forKey: .name)
        try container.encode((value * 1000).rounded() / 1000, forKey: .value)
        try container.encode(unit, forKey: .unit)
        try container.encode(goal?.description, forKey: .goal)
        try container.encode(holds, forKey: .holds)
    }
}

/// A bound for a figure.
enum Goal: Sendable, CustomStringConvertible {
    case atLeast(Double)
    case atMost(Double)

    func holds(_ value: Double) -> Bool {
        switch self {
        case .atLeast(let bound): value >= bound
        case .atMost(let bound): value <= bound
        }
    }

    var description: String {
        switch self {
        case .atLeast(let bound): ">= \(plain(bound))"
        case .atMost(let bound): "<= \(plain(bound))"
        }
    }
}

/// Formats a number: without decimals from 100 on, otherwise with up to three.
func plain(_ value: Double) -> String {
    if value == value.rounded() || abs(value) >= 100 { return String(Int(value.rounded())) }
    let thousandths = Int((abs(value) * 1000).rounded())
    var decimals = String(thousandths % 1000)
    decimals = String(repeating: "0", count: 3 - decimals.count) + decimals
    while decimals.hasSuffix("0") { decimals.removeLast() }
    let sign = value < 0 ? "-" : ""
    return decimals.isEmpty ? "\(sign)\(thousandths / 1000)" : "\(sign)\(thousandths / 1000).\(decimals)"
}

/// Formats the figures as a table.
struct FigureTable {
    private struct Document: Encodable {
        let figures: [Figure]
    }

    let figures: [Figure]

    func json() throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        return String(decoding: try encoder.encode(Document(figures: figures)), as: UTF8.self)
    }

    func text() -> String {
        let rows = figures.map { figure in
            [
                figure.meaning, plain(figure.value), figure.unit, figure.goal?.description ?? "",
                figure.goal == nil ? "" : (figure.holds ? "holds" : "MISSED"),
            ]
        }
        let widths = (0..<5).map { column in rows.map { $0[column].count }.max() ?? 0 }
        return rows.map { row in
            let padded = row.enumerated().map { column, cell in
                let space = String(repeating: " ", count: widths[column] - cell.count)
                return column == 1 ? space + cell : cell + space
            }
            var line = padded.joined(separator: "  ")
            while line.hasSuffix(" ") { line.removeLast() }
            return line
        }
        .joined(separator: "\n")
    }
}

/// How long calls took, each in nanoseconds.
struct Latencies: Sendable {
    private var nanoseconds: [Int64] = []

    var count: Int { nanoseconds.count }

    mutating func record(_ duration: Int64) {
        nanoseconds.append(duration)
    }

    mutating func merge(_ other: Latencies) {
        nanoseconds.append(contentsOf: other.nanoseconds)
    }

    /// The value below which the given share of the calls lies, in milliseconds (nearest rank; 0 without calls).
    func milliseconds(at share: Double) -> Double {
        guard !nanoseconds.isEmpty else { return 0 }
        let rank = Int((share * Double(nanoseconds.count)).rounded(.up))
        let sorted = nanoseconds.sorted()
        return Double(sorted[min(max(rank, 1), sorted.count) - 1]) / 1e6
    }
}
