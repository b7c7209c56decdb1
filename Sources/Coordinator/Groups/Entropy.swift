import Consensus

/// A small pool of random words, so that operations do not need a generator parameter.
///
/// One event needs only a few words: one for a permutation, two for an invite. The seeds of commands, from which lease
/// ids are derived, come directly from the caller's generator.
struct Entropy: Sendable {
    /// Words that one event may use.
    static let words = 16
    private var pool: [UInt64] = []

    mutating func fill(using random: inout some RandomNumberGenerator) {
        while pool.count < Self.words { pool.append(random.next()) }
    }

    mutating func word() -> UInt64 {
        precondition(!pool.isEmpty, "one event uses at most \(Self.words) random words")
        return pool.removeLast()
    }

    /// 32 random bytes, from four words.
    mutating func key() -> [UInt8] {
        (0..<4).flatMap { _ in withUnsafeBytes(of: word().bigEndian) { Array($0) } }
    }

    /// A random permutation of `elements`, from one word.
    mutating func permutation<Element>(of elements: [Element]) -> [Element] {
        guard elements.count > 1 else { return elements }
        var generator = SplitMix64(seed: word())
        return elements.shuffled(using: &generator)
    }
}
