/// Splits chunks of text into lines that end in `LF`, `CRLF` or `CR`.
struct LineSplitter: Sendable {
    /// A line without its terminator.
    struct Line: Sendable {
        /// The line number, from 1.
        var number: Int
        /// The line's bytes, truncated if it is too long.
        var bytes: ArraySlice<UInt8>
        var isTooLong = false
    }

    /// The buffered start of an unfinished line, at most ``ImportLimits/lineBytes``.
    private var begun: [UInt8] = []
    private var isTooLong = false
    /// The last line ended with `CR`: an `LF` right after it belongs to that end.
    private var endedWithReturn = false
    private var count = 0

    /// Removes and returns the next line of `text`. If there is no complete line, buffers the text and returns `nil`.
    mutating func next(_ text: inout ArraySlice<UInt8>) -> Line? {
        if endedWithReturn, let first = text.first {
            endedWithReturn = false
            if first == UInt8(ascii: "\n") { text = text.dropFirst() }
        }
        guard let end = text.firstIndex(where: { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r") }) else {
            keep(text)
            text = []
            return nil
        }
        endedWithReturn = text[end] == UInt8(ascii: "\r")
        let last = text[..<end]
        text = text[(end + 1)...]
        count += 1
        if begun.isEmpty, last.count <= ImportLimits.lineBytes { return Line(number: count, bytes: last) }
        keep(last)
        return takeBegun()
    }

    /// The last line, if it has no terminator.
    mutating func finish() -> Line? {
        guard !begun.isEmpty else { return nil }
        count += 1
        return takeBegun()
    }

    private mutating func keep(_ part: ArraySlice<UInt8>) {
        let room = ImportLimits.lineBytes - begun.count
        if part.count > room { isTooLong = true }
        begun += part.prefix(room)
    }

    private mutating func takeBegun() -> Line {
        defer {
            begun = []
            isTooLong = false
        }
        return Line(number: count, bytes: begun[...], isTooLong: isTooLong)
    }
}
