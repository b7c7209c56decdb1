extension StringProtocol {
    /// Escapes untrusted text for a terminal, a log or a page.
    ///
    /// Control characters can move the cursor or send commands to a terminal. Other characters are invisible or change
    /// the text direction. All are written as JSON escapes (`\u001b`), so JSON text keeps its meaning.
    ///
    /// - Parameters:
    ///   - keepingLines: Whether to leave line feeds and tabs unescaped.
    ///   - keepingJoiners: The same for the two joiners, which emoji and Persian need.
    package func shown(keepingLines: Bool = false, keepingJoiners: Bool = false) -> String {
        var plain: String = String(self)
        let isPlain: Bool = plain.withUTF8 { bytes in
            bytes.allSatisfy { 0x20 <= $0 && $0 < 0x7F || keepingLines && $0 == 0x0A }
        }
        if isPlain { return plain }

        var text = ""
        text.reserveCapacity(utf8.count)
        for scalar in unicodeScalars {
            if keepingLines && (scalar == "\n" || scalar == "\t")
                || keepingJoiners && (0x200C...0x200D).contains(scalar.value) || !scalar.isHidden
            {
                text.unicodeScalars.append(scalar)
            } else {
                for unit in String(scalar).utf16 {
                    let digits = String(unit, radix: 16)
                    text += "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
                }
            }
        }
        return text
    }
}

extension Unicode.Scalar {
    /// Whether the scalar is invisible: C0 and C1 controls, direction marks, joiners, fillers, variation selectors,
    /// tags, and line and paragraph separators.
    fileprivate var isHidden: Bool {
        switch value {
        case 0x20...0x7E: return false
        case ..<0x20, 0x7F...0x9F, 0x2028, 0x2029: return true
        default: return properties.isDefaultIgnorableCodePoint || properties.generalCategory == .format
        }
    }
}
