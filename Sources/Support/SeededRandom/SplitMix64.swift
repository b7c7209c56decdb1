/// A random number generator that gives the same numbers for the same seed, on every machine. Not for secrets.
///
/// The placement of shards and the choices in apply depend on its exact output, so that must never change.
/// Source: Steele, Lea and Flood, "Fast splittable pseudorandom number generators" (OOPSLA 2014).
@usableFromInline package struct SplitMix64: RandomNumberGenerator, Sendable {
    /// The step between two states: 2^64 divided by the golden ratio, made odd.
    @inlinable package static var gamma: UInt64 { 0x9E37_79B9_7F4A_7C15 }

    @usableFromInline var state: UInt64

    package init(seed: UInt64) { state = seed }

    @inlinable package mutating func next() -> UInt64 {
        state &+= Self.gamma
        return Self.mix(state)
    }

    /// The output function: a bijection in which each input bit affects about half of the output bits.
    @inlinable package static func mix(_ bits: UInt64) -> UInt64 {
        var mixed: UInt64 = (bits ^ (bits >> 30)) &* 0xBF58_476D_1CE4_E5B9
        mixed = (mixed ^ (mixed >> 27)) &* 0x94D0_49BB_1331_11EB
        return mixed ^ (mixed >> 31)
    }

    /// Returns `true` with the given probability in percent.
    package mutating func happens(_ percent: Int) -> Bool { Int.random(in: 0..<100, using: &self) < percent }

    /// A random number of seconds.
    package mutating func seconds(_ range: ClosedRange<Double>) -> Double { .random(in: range, using: &self) }
}
