// Random numbers and logarithms that are identical on every machine.

import SeededRandom

/// Seeded random numbers. It maps them to ranges itself, because the standard library's method may change.
package struct RandomSource: RandomNumberGenerator, Sendable {
    private var generator: SplitMix64

    package init(seed: UInt64) { generator = SplitMix64(seed: seed) }

    package mutating func next() -> UInt64 { generator.next() }

    /// Uniform in `0 ..< bound`; `bound` above 0.
    package mutating func index(below bound: Int) -> Int {
        precondition(bound > 0, "the bound must be positive")
        return Int(next().multipliedFullWidth(by: UInt64(bound)).high)
    }

    /// Returns true with probability `favourable / cases`.
    package mutating func chance(_ favourable: Int, in cases: Int) -> Bool {
        favourable >= cases || index(below: cases) < favourable
    }

    /// Uniform in `.zero ..< bound`, by whole microseconds.
    package mutating func duration(below bound: Duration) -> Duration {
        let microseconds = Int(bound / .microseconds(1))
        return microseconds > 0 ? .microseconds(index(below: microseconds)) : .zero
    }
}

/// Logarithms without a math library, so that every machine computes the same timeouts.
enum Logarithm {
    /// log10(max(`count`, 1)) to nine digits, from the exponent and the artanh series of the significand.
    static func decimal(_ count: Int) -> Double {
        let value = Double(max(count, 1))
        let ratio = (value.significand - 1) / (value.significand + 1)
        let square = ratio * ratio
        var sum = 0.0
        var power = ratio
        for divisor in stride(from: 1.0, through: 21.0, by: 2.0) {
            sum += power / divisor
            power *= square
        }
        let natural = 2 * sum + Double(value.exponent) * 0.693_147_180_559_945_3
        return natural * 0.434_294_481_903_251_8
    }

    /// ceil(log10(`count` + 1)): the number of decimal digits of `count`.
    static func digits(_ count: Int) -> Int {
        var digits = 1
        var rest = count / 10
        while rest > 0 {
            digits += 1
            rest /= 10
        }
        return digits
    }
}
