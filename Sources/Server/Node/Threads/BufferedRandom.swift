import Foundation

/// The system's secure random numbers, with one system call for 32 of them.
struct BufferedRandom: RandomNumberGenerator {
    /// `getentropy` returns at most 256 bytes.
    private var words = [UInt64](repeating: 0, count: 32)
    private var remaining = 0
    private var replacement: (any RandomNumberGenerator & Sendable)?

    /// - Parameter replacement: ``NodeConfiguration/seededRandom``.
    init(replacement: (any RandomNumberGenerator & Sendable)?) { self.replacement = replacement }

    mutating func next() -> UInt64 {
        if let word = replacement?.next() { return word }
        if remaining == 0 {
            remaining = words.count
            let status = getentropy(&words, remaining * MemoryLayout<UInt64>.size)
            precondition(status == 0, "the system provides random numbers")
        }
        remaining -= 1
        return words[remaining]
    }
}
