/// A node's ideal load as an exact fraction. In floating point, 1.1 × 10 would be above 11.
package struct FairShare: Hashable, Sendable {
    let numerator: Int
    let denominator: Int

    /// `denominator` must be positive.
    package init(numerator: Int, denominator: Int) {
        self.numerator = numerator
        self.denominator = denominator
    }

    /// The maximum load: ⌈1.1 × share⌉.
    package var limit: Int {
        let top = numerator * Limits.excess.numerator
        let bottom = denominator * Limits.excess.denominator
        return (top + bottom - 1) / bottom
    }

    /// The minimum number of leaderships: ⌈0.8 × share⌉, but at most ⌊share⌋, so that all nodes can reach it.
    var floor: Int {
        let top = numerator * Limits.leading.numerator
        let bottom = denominator * Limits.leading.denominator
        return min(numerator / denominator, (top + bottom - 1) / bottom)
    }

    package var value: Double { Double(numerator) / Double(denominator) }
}
