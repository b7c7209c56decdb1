import ArgumentParser

/// A number of nodes and of shards, written as `3x16`.
struct ClusterShape: Hashable, ExpressibleByArgument, CustomStringConvertible {
    /// More nodes with at least two shards for each, and then more shards.
    static let usual: [ClusterShape] = ["3x16", "6x16", "12x32", "24x48", "3x104", "6x104", "3x1024"]
        .compactMap { ClusterShape(argument: $0) }

    let nodes: Int
    let shards: Int

    init?(argument: String) {
        let numbers = argument.split(separator: "x").map { Int($0) ?? 0 }
        guard numbers.count == 2, (3...24).contains(numbers[0]), (1...1024).contains(numbers[1]) else { return nil }
        nodes = numbers[0]
        shards = numbers[1]
    }

    var description: String { "\(nodes)x\(shards)" }
}
