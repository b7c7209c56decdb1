/// Reads a text once, from front to back, by recursive descent; the depth limit bounds the stack.
struct JSONParser {
    let input: UnsafeBufferPointer<UInt8>
    var position = 0
    /// The first `count` nodes are initialized.
    private let nodes: UnsafeMutableBufferPointer<JSONNode>
    private var count = 0
    private var depth = 0
    private let isLenient: Bool

    private init(input: UnsafeBufferPointer<UInt8>, nodes: UnsafeMutableBufferPointer<JSONNode>, isLenient: Bool) {
        (self.input, self.nodes, self.isLenient) = (input, nodes, isLenient)
    }

    static func parse(_ bytes: [UInt8], isLenient: Bool) throws(JSONSyntaxError) -> [JSONNode] {
        guard bytes.count <= JSONLimits.bytes else { throw JSONSyntaxError(reason: .tooLong, offset: JSONLimits.bytes) }
        var failure: JSONSyntaxError?
        // A value takes two bytes with its separator or closing bracket, unless it is still open. Pages that are not
        // used cost no memory.
        let room: Int = bytes.count / 2 + JSONLimits.lenientDepth + 1
        let nodes = [JSONNode](unsafeUninitializedCapacity: room) { nodes, count in
            bytes.withUnsafeBufferPointer { input in
                var parser = JSONParser(input: input, nodes: nodes, isLenient: isLenient)
                do throws(JSONSyntaxError) { try parser.text() } catch { failure = error }
                count = parser.count
            }
        }
        if let failure { throw failure }
        return nodes
    }

    private mutating func text() throws(JSONSyntaxError) {
        skipWhitespace()
        try value()
        skipWhitespace()
        guard position == input.count else { throw failure(.trailingBytes) }
    }

    private mutating func value() throws(JSONSyntaxError) {
        switch try peek() {
        case UInt8(ascii: "\""):
            position += 1
            try string()
        case UInt8(ascii: "{"): try nested { (parser) throws(JSONSyntaxError) in try parser.object() }
        case UInt8(ascii: "["): try nested { (parser) throws(JSONSyntaxError) in try parser.array() }
        case UInt8(ascii: "N") where isLenient: try literal("NaN", .null)
        case UInt8(ascii: "I") where isLenient: try literal("Infinity", .null)
        case UInt8(ascii: "-") where isLenient && input[position...].starts(with: "-I".utf8):
            try literal("-Infinity", .null)
        case UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"): try number()
        case UInt8(ascii: "t"): try literal("true", .true)
        case UInt8(ascii: "f"): try literal("false", .false)
        case UInt8(ascii: "n"): try literal("null", .null)
        default: throw failure(.unexpectedByte)
        }
    }

    private mutating func nested(
        _ body: (inout JSONParser) throws(JSONSyntaxError) -> Void
    ) throws(JSONSyntaxError) {
        guard depth < (isLenient ? JSONLimits.lenientDepth : JSONLimits.depth) else { throw failure(.tooDeep) }
        depth += 1
        position += 1
        skipWhitespace()
        try body(&self)
        depth -= 1
    }

    private mutating func array() throws(JSONSyntaxError) {
        let index = open(.array)
        var elements = 0
        while try !skipClosing(UInt8(ascii: "]"), after: elements) {
            do throws(JSONSyntaxError) {
                try value()
            } catch {
                throw error.within(.index(elements))
            }
            elements += 1
            guard try skipComma(orClosing: UInt8(ascii: "]")) else { break }
        }
        close(index, count: elements)
    }

    private mutating func object() throws(JSONSyntaxError) {
        let index = open(.object)
        var keys = JSONKeys(object: index)
        var members: Int = 0
        while try !skipClosing(UInt8(ascii: "}"), after: members) {
            guard try peek() == UInt8(ascii: "\"") else { throw failure(.unexpectedByte) }
            let keyOffset = position
            position += 1
            let key = count
            try string()
            guard isLenient || keys.insert(key, nodes: UnsafeBufferPointer(nodes), input: input) else {
                throw JSONSyntaxError(reason: .duplicateKey, offset: keyOffset).within(.key(keyText(key)))
            }
            skipWhitespace()
            guard try peek() == UInt8(ascii: ":") else { throw failure(.unexpectedByte) }
            position += 1
            skipWhitespace()
            do throws(JSONSyntaxError) {
                try value()
            } catch {
                throw error.within(.key(keyText(key)))
            }
            members += 1
            guard try skipComma(orClosing: UInt8(ascii: "}")) else { break }
        }
        close(index, count: members)
    }

    /// Skips a closing bracket that stands in place of an item: of the first one, or in a lenient text of any.
    @inline(__always)
    private mutating func skipClosing(_ bracket: UInt8, after items: Int) throws(JSONSyntaxError) -> Bool {
        guard items == 0 || isLenient, try peek() == bracket else { return false }
        position += 1
        return true
    }

    /// Skips what follows an item. Returns `false` if that is the closing bracket.
    @inline(__always)
    private mutating func skipComma(orClosing bracket: UInt8) throws(JSONSyntaxError) -> Bool {
        skipWhitespace()
        let byte: UInt8 = try peek()
        guard byte == UInt8(ascii: ",") || byte == bracket else { throw failure(.unexpectedByte) }
        position += 1
        guard byte != bracket else { return false }
        skipWhitespace()
        return true
    }

    private mutating func open(_ kind: JSONKind) -> Int {
        append(kind, start: position - 1, length: 0)
        return count - 1
    }

    private mutating func close(_ index: Int, count length: Int) {
        nodes[index].length = UInt32(length)
        nodes[index].end = UInt32(count)
    }

    private func keyText(_ key: Int) -> String {
        JSONText.decoded(nodes[key], in: input)
    }
}

extension JSONParser {
    func failure(_ reason: JSONSyntaxError.Reason) -> JSONSyntaxError {
        JSONSyntaxError(reason: reason, offset: position)
    }

    @inline(__always)
    func peek() throws(JSONSyntaxError) -> UInt8 {
        guard position < input.count else { throw failure(.unexpectedEnd) }
        return input[position]
    }

    @inline(__always)
    mutating func skipWhitespace() {
        while position < input.count, input[position] <= 0x20 {
            switch input[position] {
            case 0x20, 0x0A, 0x0D, 0x09: position += 1
            case _ where isLenient: position += 1
            default: return
            }
        }
    }

    private mutating func literal(_ text: StaticString, _ kind: JSONKind) throws(JSONSyntaxError) {
        let start = position
        for offset in 0..<text.utf8CodeUnitCount {
            guard try peek() == text.utf8Start[offset] else { throw failure(.unexpectedByte) }
            position += 1
        }
        append(kind, start: start, length: text.utf8CodeUnitCount)
    }

    @inline(__always)
    mutating func append(_ kind: JSONKind, start: Int, length: Int, isEscaped: Bool = false) {
        precondition(count < nodes.count, "there is room for every value of the text")
        // The size of the text was checked, so the numbers fit.
        nodes.initializeElement(
            at: count,
            to: JSONNode(
                kind: kind, isEscaped: isEscaped, start: UInt32(truncatingIfNeeded: start),
                length: UInt32(truncatingIfNeeded: length), end: UInt32(truncatingIfNeeded: count + 1)))
        count += 1
    }
}

extension JSONParser {
    /// `-? (0 | [1-9][0-9]*) (. [0-9]+)? ([eE] [+-]? [0-9]+)?`; the text is kept, nothing is converted.
    mutating func number() throws(JSONSyntaxError) {
        let start = position
        if input[position] == UInt8(ascii: "-") { position += 1 }
        let leading = try peek()
        try digits()
        if leading == UInt8(ascii: "0"), position - start > (input[start] == UInt8(ascii: "-") ? 2 : 1) {
            throw JSONSyntaxError(reason: .invalidNumber, offset: start)
        }
        if position < input.count, input[position] == UInt8(ascii: ".") {
            position += 1
            try digits()
        }
        if position < input.count, input[position] | 0x20 == UInt8(ascii: "e") {
            position += 1
            if let sign = try? peek(), sign == UInt8(ascii: "+") || sign == UInt8(ascii: "-") { position += 1 }
            try digits()
        }
        append(.number, start: start, length: position - start)
    }

    private mutating func digits() throws(JSONSyntaxError) {
        let start = position
        while position < input.count, input[position] &- UInt8(ascii: "0") < 10 { position += 1 }
        guard position > start else { throw failure(position < input.count ? .invalidNumber : .unexpectedEnd) }
    }

    /// Parses a string, starting after its opening quote. Plain text is scanned eight bytes at a time.
    mutating func string() throws(JSONSyntaxError) {
        let start = position
        var isEscaped = false
        while true {
            skipPlain()
            let byte = try peek()
            switch byte {
            case UInt8(ascii: "\""):
                append(.string, start: start, length: position - start, isEscaped: isEscaped)
                position += 1
                return
            case UInt8(ascii: "\\"):
                isEscaped = true
                position += 1
                try escape()
            case 0..<0x20 where !isLenient: throw failure(.controlCharacter)
            case 0x80...0xFF where !isLenient: try multibyte(byte)
            default: position += 1
            }
        }
    }

    /// Stops at, or up to seven bytes before, the next quote, backslash, control character or byte above 0x7F.
    @inline(__always)
    private mutating func skipPlain() {
        guard let base = UnsafeRawPointer(input.baseAddress) else { return }
        let ones: UInt64 = 0x0101_0101_0101_0101
        let high: UInt64 = 0x8080_8080_8080_8080
        while position + 8 <= input.count {
            let word = UInt64(littleEndian: base.loadUnaligned(fromByteOffset: position, as: UInt64.self))
            let quote = word ^ (ones &* 0x22)
            let backslash = word ^ (ones &* 0x5C)
            // "Has a byte less than n" (Bit Twiddling Hacks): only the lowest hit is exact, and only that is used.
            let control = (word &- ones &* 0x20) & ~word
            let special = ((quote &- ones) & ~quote) | ((backslash &- ones) & ~backslash) | control | word
            let hits = special & high
            if hits != 0 {
                position += hits.trailingZeroBitCount >> 3
                return
            }
            position += 8
        }
    }

    private mutating func escape() throws(JSONSyntaxError) {
        let byte = try peek()
        switch byte {
        case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "/"), UInt8(ascii: "b"), UInt8(ascii: "f"),
            UInt8(ascii: "n"), UInt8(ascii: "r"), UInt8(ascii: "t"):
            position += 1
        case UInt8(ascii: "u"):
            position += 1
            let unit = try hexUnit()
            if isLenient { return }
            if (0xDC00...0xDFFF).contains(unit) { throw failure(.unpairedSurrogate) }
            guard (0xD800...0xDBFF).contains(unit) else { return }
            guard position + 1 < input.count, input[position] == UInt8(ascii: "\\"),
                input[position + 1] == UInt8(ascii: "u")
            else { throw failure(.unpairedSurrogate) }
            position += 2
            guard (0xDC00...0xDFFF).contains(try hexUnit()) else { throw failure(.unpairedSurrogate) }
        default: throw failure(.invalidEscape)
        }
    }

    private mutating func hexUnit() throws(JSONSyntaxError) -> UInt16 {
        var unit: UInt16 = 0
        for _ in 0..<4 {
            guard let digit = JSONText.hexValue(try peek()) else { throw failure(.invalidEscape) }
            unit = unit << 4 | UInt16(digit)
            position += 1
        }
        return unit
    }

    /// The well-formed sequences of Unicode 3.9, table 3-7: no overlong form, no surrogate, nothing above U+10FFFF.
    private mutating func multibyte(_ lead: UInt8) throws(JSONSyntaxError) {
        let second: ClosedRange<UInt8>
        let length: Int
        switch lead {
        case 0xC2...0xDF: (second, length) = (0x80...0xBF, 2)
        case 0xE0: (second, length) = (0xA0...0xBF, 3)
        case 0xED: (second, length) = (0x80...0x9F, 3)
        case 0xE1...0xEF: (second, length) = (0x80...0xBF, 3)
        case 0xF0: (second, length) = (0x90...0xBF, 4)
        case 0xF1...0xF3: (second, length) = (0x80...0xBF, 4)
        case 0xF4: (second, length) = (0x80...0x8F, 4)
        default: throw failure(.invalidUTF8)
        }
        guard position + length <= input.count, second.contains(input[position + 1]) else {
            throw failure(.invalidUTF8)
        }
        for offset in 2..<max(length, 2) where input[position + offset] & 0xC0 != 0x80 {
            throw failure(.invalidUTF8)
        }
        position += length
    }
}

/// Why a text is not JSON, and where.
package struct JSONSyntaxError: Error, Equatable, Sendable {
    package enum Reason: String, Sendable {
        case unexpectedEnd = "the text ends too early"
        case unexpectedByte = "an unexpected byte"
        case trailingBytes = "extra data after the value"
        case duplicateKey = "a key appears twice"
        case tooDeep = "nested too deeply"
        case tooLong = "too long"
        case invalidUTF8 = "not valid UTF-8"
        case controlCharacter = "a control character in a string"
        case invalidEscape = "an invalid escape"
        case unpairedSurrogate = "half of a surrogate pair"
        case invalidNumber = "not a number"
    }

    package var reason: Reason
    /// Bytes from the beginning of the text.
    package var offset: Int
    /// The path of the value that was being parsed.
    package var path = JSONPath()

    func within(_ component: JSONPath.Component) -> JSONSyntaxError {
        var error = self
        error.path.prepend(component)
        return error
    }
}

/// The path of a value, such as `users[3].screenName`.
///
/// It is built while an error unwinds, so valid input pays nothing for it.
package struct JSONPath: Equatable, Sendable, CustomStringConvertible {
    package enum Component: Equatable, Sendable {
        case key(String)
        case index(Int)
    }

    /// Innermost first.
    private var components: [Component] = []

    package init(_ components: Component...) {
        self.components = components.reversed()
    }

    package var isEmpty: Bool { components.isEmpty }

    package mutating func prepend(_ component: Component) {
        components.append(component)
    }

    /// Keys come from the sender: they are shortened, so that an answer stays small.
    package var description: String {
        var text = ""
        for component in components.reversed() {
            switch component {
            case .index(let index): text += "[\(index)]"
            case .key(let key): text += (text.isEmpty ? "" : ".") + String(key.unicodeScalars.prefix(64))
            }
        }
        return text
    }
}
