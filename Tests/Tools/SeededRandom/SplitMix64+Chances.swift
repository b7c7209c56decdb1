extension SplitMix64 {
    /// Returns `true` with the given probability in percent.
    package mutating func happens(_ percent: Int) -> Bool { Int.random(in: 0..<100, using: &self) < percent }

    /// A random number of seconds.
    package mutating func seconds(_ range: ClosedRange<Double>) -> Double { .random(in: range, using: &self) }
}
