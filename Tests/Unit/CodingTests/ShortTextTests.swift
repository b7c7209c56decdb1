import Coding
import Testing

@Suite("Short text")
struct ShortTextTests {
    /// On both sides of the longest inline text.
    private static let lengths = 0...24

    private static func text(_ bytes: [UInt8]) -> ShortText { bytes.withUnsafeBytes(ShortText.init) }

    @Test("it keeps its bytes", arguments: lengths)
    func keepsBytes(length: Int) {
        let bytes = (0..<length).map { UInt8(65 + $0) }
        let text = Self.text(bytes)
        #expect(text.count == length)
        #expect(text.withBytes { Array($0) } == bytes)
        #expect(ShortText(text.string) == text)
        #expect(Self.text(bytes + [0]) != text)
    }

    @Test("every byte at every position is counted if and only if it is in the range", arguments: lengths)
    func counts(length: Int) {
        let ranges: [(Unicode.Scalar, Unicode.Scalar)] = [("a", "z"), ("0", "9"), ("_", "_"), (" ", "~")]
        var wrong: [[UInt8]] = []
        for position in 0..<length {
            for byte in UInt8.min...UInt8.max {
                var bytes = (0..<length).map { $0.isMultiple(of: 2) ? UInt8(ascii: "z") : 0xFF }
                bytes[position] = byte
                for (low, high) in ranges {
                    let expected = bytes.count { (low.value...high.value).contains(UInt32($0)) }
                    if Self.text(bytes).count(from: low, through: high) != expected { wrong.append(bytes) }
                }
            }
        }
        #expect(wrong.isEmpty)
    }

    @Test("a short word has 1 to 15 small letters, digits and underscores", arguments: 0...21)
    func shortWords(length: Int) {
        let allowed = Set("abcdefghijklmnopqrstuvwxyz0123456789_".utf8)
        let word = [UInt8](repeating: UInt8(ascii: "q"), count: length)
        #expect(Self.text(word).isShortWord == (1...15).contains(length))
        for position in word.indices {
            let accepted = (UInt8.min...UInt8.max).filter { byte in
                var bytes = word
                bytes[position] = byte
                return Self.text(bytes).isShortWord
            }
            #expect(Set(accepted) == (length <= 15 ? allowed : []))
        }
    }

    @Test("texts sort like their strings")
    func order() {
        let strings =
            ["", "a", "ab", "b", "aaaaaaaab", "aaaaaaaba", "_", "0"]
            + [20, 21].map { String(repeating: "a", count: $0) }
        #expect(strings.map { ShortText($0) }.sorted().map(\.string) == strings.sorted())
    }
}
