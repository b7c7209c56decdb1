/// Compares clusters of several shapes with the first one.
///
/// All nodes share this machine, so the measure is processor time. The busiest node sets the rate that separate machines
/// would reach.
struct ScaleRun {
    let run: Run
    let shapes: [ClusterShape]
    private(set) var figures: [Figure] = []

    mutating func measure() async throws {
        var first: [ShapeRun.Cost]?
        for shape in shapes {
            var measured = ShapeRun(shape, in: run)
            let (general, costs) = try await measured.measure()
            var found = general + costs.flatMap { Self.figures(of: $0, in: shape) }
            found += zip(costs, first ?? []).flatMap { comparison(of: $0, with: $1, in: shape) }
            first = first ?? costs

            // The whole run takes long, so these are shown at once.
            for figure in found { run.note("\(figure.name): \(plain(figure.value)) \(figure.unit)") }
            figures += found
        }
    }

    private static func figures(of cost: ShapeRun.Cost, in shape: ClusterShape) -> [Figure] {
        [
            Figure(
                "\(cost.job)Processor\(shape)", cost.total, "s", "\(shape), \(cost.job): processor time for a million"),
            Figure(
                "\(cost.job)Busiest\(shape)", 100 * cost.busiest / cost.total, "%", "the busiest node's share of that"),
        ]
    }

    private func comparison(of cost: ShapeRun.Cost, with base: ShapeRun.Cost, in shape: ClusterShape) -> [Figure] {
        let first = shapes[0]
        let hasGoals = first == ClusterShape.usual[0]
        guard shape.nodes != first.nodes else {
            let goal: Goal? = hasGoals && shape.shards == 104 && cost.job == .crawl ? .atMost(1.5) : nil
            return [
                Figure("\(cost.job)Cost\(shape)", cost.total / base.total, "times", goal: goal, "the time of \(first)")
            ]
        }

        let gain = base.busiest / cost.busiest
        return [
            Figure("\(cost.job)Gain\(shape)", gain, "times", "the rate of \(first), on separate machines"),
            Figure(
                "\(cost.job)PerNode\(shape)", gain * Double(first.nodes) / Double(shape.nodes), "times",
                goal: hasGoals && shape.nodes == 12 ? .atLeast(0.8) : nil, "the same for each node"),
        ]
    }
}
