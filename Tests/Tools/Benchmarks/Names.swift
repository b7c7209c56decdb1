import SeededRandom

/// Distinct generated screen names. Like real ones they are scattered: neighbours share no prefix.
struct Names {
    private let count: Int

    init(count: Int) {
        self.count = count
    }

    func all() -> [String] {
        var random = SplitMix64(seed: 11)
        return (0..<count).map { index in
            var name: [UInt8] = []
            append(name: index, to: &name, random: &random)
            return String(decoding: name, as: UTF8.self)
        }
    }

    /// The position of a name in the list.
    static func index(of name: UnsafeRawBufferPointer) -> Int {
        let digits = name.split(separator: UInt8(ascii: "_")).last
        return digits.flatMap { Int(String(decoding: $0, as: UTF8.self), radix: 36) } ?? 0
    }

    /// The list as a CSV with its header, every third user with a 19-digit account id.
    func csv() -> [UInt8] {
        var text: [UInt8] = Array("screenName,accountID\n".utf8)
        text.reserveCapacity(count * 20)
        var random = SplitMix64(seed: 11)
        for index in 0..<count {
            append(name: index, to: &text, random: &random)
            text.append(UInt8(ascii: ","))
            if index % 3 == 0 {
                text.append(
                    contentsOf: String(9_000_000_000_000_000_000 + random.next() % 200_000_000_000_000_000).utf8)
            }
            text.append(UInt8(ascii: "\n"))
        }
        return text
    }

    /// 3 to 10 random letters, then the index in base 36, so that no two are alike: 11 to 12 characters on average.
    private func append(name index: Int, to text: inout [UInt8], random: inout SplitMix64) {
        let letters = Array("etaoinshrdlucmfwypvbgkjqxz_".utf8)
        var draw = random.next()
        let digits = String(index, radix: 36).utf8
        // A screen name has at most 15 characters.
        for _ in 0..<min(3 + Int(draw % 8), 14 - digits.count) {
            draw = random.next()
            text.append(letters[Int(draw % UInt64(letters.count))])
        }
        text.append(UInt8(ascii: "_"))
        text.append(contentsOf: digits)
    }
}
