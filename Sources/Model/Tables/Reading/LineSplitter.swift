/// Splits chunks of text into lines that end in `LF`, `CRLF` or `CR`.
package struct LineSplitter {
    package struct Line {
        /// From 1.
        var number: Int
        /// The line without its end. Of a line that is too long, only the beginning.
        package var bytes: ArraySlice<UInt8>
        /// What ended the line before this one. A quoted cell keeps it.
        var previousEnd: End
        package var isTooLong: Bool = false
        /// The bytes of the text before it.
        var start: Int

        var end: Int { start + bytes.count }
    }

    enum End {
        case lineFeed, carriageReturn, both

        var bytes: [UInt8] {
            switch self {
            case .lineFeed: [.lineFeed]
            case .carriageReturn: [.carriageReturn]
            case .both: [.carriageReturn, .lineFeed]
            }
        }
    }

    private let limit: Int
    /// The start of an unfinished line.
    private var begun: [UInt8] = []
    /// A line that is too long is handed out at once, and its rest is skipped.
    private var isSkipping: Bool = false
    private var lastEnd: End = .lineFeed
    /// The last byte was `CR`: an `LF` right after it belongs to that end.
    private var isAfterReturn: Bool = false
    private var count: Int = 0
    /// The bytes that were taken, and those before the present line.
    private var offset: Int = 0, lineStart: Int = 0

    package init(limit: Int) { self.limit = limit }

    /// Removes and returns the next line of `text`. If there is no complete line, keeps the text and returns `nil`.
    package mutating func next(_ text: inout ArraySlice<UInt8>) -> Line? {
        while let first = text.first {
            if isAfterReturn, first == .lineFeed {
                (isAfterReturn, lastEnd) = (false, .both)
                text = text.dropFirst()
                offset += 1
                lineStart = offset
                continue
            }
            isAfterReturn = false
            let length = text.withUnsafeBufferPointer { bytes in
                var index = 0
                while index < bytes.count, bytes[index] != .lineFeed, bytes[index] != .carriageReturn { index += 1 }
                return index
            }
            let part = text.prefix(length)
            text = text.dropFirst(length)
            offset += length
            if !isSkipping, begun.count + length > limit {
                isSkipping = true
                return line(ending: part.prefix(limit - begun.count), isTooLong: true)
            }
            guard let end = text.popFirst() else {
                if !isSkipping { begun += part }
                return nil
            }
            let whole = isSkipping ? nil : line(ending: part)
            isSkipping = false
            offset += 1
            lineStart = offset
            isAfterReturn = end == .carriageReturn
            lastEnd = isAfterReturn ? .carriageReturn : .lineFeed
            if let whole { return whole }
        }
        return nil
    }

    /// The last line, if it has no end. DOS closed a file with Ctrl-Z.
    package mutating func finish() -> Line? { begun.isEmpty || begun == [0x1A] ? nil : line(ending: []) }

    private mutating func line(ending part: ArraySlice<UInt8>, isTooLong: Bool = false) -> Line {
        count += 1
        var bytes = part
        if !begun.isEmpty {
            begun += part
            bytes = begun[...]
            begun = []
        }
        return Line(number: count, bytes: bytes, previousEnd: lastEnd, isTooLong: isTooLong, start: lineStart)
    }
}
