import Values

/// Reads NDJSON, arrays and the pages of an API. Each key is a column.
struct JSONRecords {
    enum Shape {
        /// A value on each line. A broken line is one invalid row.
        case lines
        /// Arrays or objects in any layout. A syntax error rejects the whole file, because the next row cannot be
        /// found.
        case document

        /// `nil` if the text is not JSON.
        init?(beginning: ArraySlice<UInt8>, isNDJSON: Bool) {
            let second = beginning.dropFirst().first { $0 > .space } ?? 0
            let lines = beginning.split { $0 == .lineFeed || $0 == .carriageReturn }
            let isOneLine = lines.first?.last { $0 > .space }.map { $0 == .closeBrace || $0 == .closeBracket } ?? false
            let nextLine = lines.dropFirst().first?.first { $0 > .space }
            if beginning.first == .openBracket,
                "{[\"]".utf8.contains(second) || second.isDigit && !isNDJSON && (lines.count == 1 || !isOneLine)
            {
                self = isNDJSON && isOneLine && nextLine == .openBrace ? .lines : .document
            } else if beginning.first == .openBrace, "{\"}".utf8.contains(second) {
                self = !isOneLine && nextLine == .quote ? .document : .lines
            } else if isNDJSON {
                self = .lines
            } else {
                return nil
            }
        }
    }

    /// A value that waits to be read.
    private struct Value {
        var bytes: ArraySlice<UInt8>
        /// Set for a row of a page, which was parsed with it.
        var parsed: ParsedJSON?
        /// The line number; `nil` in a document, where rows are numbered by counting them.
        var line: Int?
        var isTooLong: Bool = false
        /// Whether the value is an element of an array or of a page. Such a value need not be an object.
        var isElement: Bool = false
        /// The bytes of its line in the decoded text.
        var span: Range<Int> = 0..<0
    }

    private let shape: Shape
    private let collector: RowCollector
    /// Whether each row is wrapped in an object with a single key, as in an X archive.
    private let isWrapped: Bool
    private var lines: LineSplitter = LineSplitter(limit: TableLimits.pageBytes)
    private var splitter: JSONSplitter = JSONSplitter()
    private var waiting: ArraySlice<Value> = []
    /// The line of the page that is being read, and its remaining rows.
    private var page: (line: Int?, rows: ArraySlice<ParsedJSON>) = (nil, [])
    private var columns: [String: Int] = [:]
    private var keyBytes: Int = 0
    private var hasEnded: Bool = false
    private var count: Int = 0

    /// The keys under which APIs and exports have their list.
    private static let listKeys: [String] = [
        "data", "users", "profiles", "follows", "followers", "following", "actors", "accounts", "members", "items",
        "results", "records", "rows", "repostedBy", "likes", "feed", "posts", "statuses",
    ]
    /// Lists of Bluesky's API whose entries have the account under a key: a like, and an item of a list.
    private static let wrappers: [String: String] = ["likes": "actor", "items": "subject"]
    /// The keys that an X API response may have when it contains no users.
    private static let emptyPageKeys: Set<String> = ["meta", "errors", "includes"]

    init(_ shape: Shape, _ collector: RowCollector, isWrapped: Bool = false) {
        self.isWrapped = isWrapped
        self.shape = shape
        self.collector = collector
        collector.origin = .objects
        collector.isPage = isWrapped
        collector.shape.kind = .json(isLines: shape == .lines)
    }

    static func tooLong(line: Int) -> TableError {
        .tooLarge(
            "the JSON value at row \(line) is too long: the limit is \(TableLimits.lineBytes >> 10) KiB for a user and "
                + "\(TableLimits.pageBytes >> 20) MiB for a page; write one object on each line")
    }

    mutating func push(_ text: ArraySlice<UInt8>) throws(TableError) {
        var text = text
        switch shape {
        case .lines:
            while let line = lines.next(&text) { add(line) }
        case .document:
            while let (bytes, isElement) = try splitter.next(&text) {
                waiting.append(Value(bytes: bytes[...], isElement: isElement))
            }
        }
    }

    mutating func finish() throws(TableError) {
        if let last = lines.finish() { add(last) }
        try splitter.finish()
        hasEnded = true
    }

    private mutating func add(_ line: LineSplitter.Line) {
        // Concatenated files may have a byte-order mark at the start of each part.
        let text = line.bytes.dropFirst(line.bytes.starts(with: [0xEF, 0xBB, 0xBF]) ? 3 : 0).drop { $0 <= .space }
        guard let last = text.lastIndex(where: { $0 > .space && $0 != .comma }) else { return }
        waiting.append(
            Value(bytes: text[...last], line: line.number, isTooLong: line.isTooLong, span: line.start..<line.end))
    }

    /// Reads one value; `false` if none is waiting.
    mutating func step() throws(TableError) -> Bool {
        if let row = page.rows.popFirst() {
            try read(Value(bytes: row.written, parsed: row, line: page.line, isElement: true), mayBePage: false)
        } else if count == 0, waiting.count == 1, !hasEnded {
            // Wait for more input, because the first value is read differently if it is the only one in the file.
            return false
        } else if let value = waiting.popFirst() {
            try read(value, mayBePage: true)
        } else {
            waiting = []
            return false
        }
        return true
    }

    private mutating func read(_ value: Value, mayBePage: Bool) throws(TableError) {
        let line = value.line ?? count + 1
        guard !value.isTooLong else { return try refuse(value, line: line, .lineTooLong) }
        let isObject = value.bytes.first == .openBrace
        let items: [JSONItem]? = (value.parsed ?? ParsedJSON.inFile(value.bytes)).map { parsed in
            isObject || parsed.kind == .array ? parsed.items : [JSONItem(key: "account", value: parsed)]
        }
        guard let items, !items.contains(where: \.key.hasEndlessMarks) else {
            let isLong = collector.options.purpose == .users && value.bytes.count > TableLimits.lineBytes
            if shape == .lines { return try refuse(value, line: line, isLong ? .lineTooLong : .malformedRow) }
            throw TableError("row \(line) is not valid JSON; correct it, or save the file again")
        }
        if isWrapped, isObject, mayBePage, items.count == 1 {
            page = (value.line, [items[0].value])
            return
        }
        if isObject, mayBePage, let rows = rows(ofPage: items, value) {
            page = (value.line, rows[...])
            collector.shape.kind = .json(isLines: false)
            return
        }
        if isObject, !value.isElement, count == 0, waiting.isEmpty,
            !items.contains(where: { "\(collector.options.choices.column ?? "").".hasPrefix($0.key + ".") }),
            let people = Self.people(in: String(decoding: value.bytes, as: UTF8.self))
        {
            waiting = people.map { Value(bytes: $0[...], isElement: true) }[...]
            collector.shape.kind = .json(isLines: false)
            return
        }
        let limit = collector.options.purpose == .users ? TableLimits.lineBytes : 8 * TableLimits.rowBytes
        guard value.bytes.count <= limit else { return try refuse(value, line: line, .lineTooLong) }
        let cells: [Cell] = items.map(\.cell)
        // An array of arrays is a grid like a sheet, whose first row may be a header.
        if count == 0, value.isElement, value.bytes.first == .openBracket { collector.origin = .text }
        if collector.origin == .text {
            count += 1
            return try collector.add(Record(line: count, cells: cells))
        }
        guard isObject || value.isElement && value.bytes.first != .openBracket,
            let row = try arrange(cells, items, line: line)
        else { return try refuse(value, line: line, .malformedRow) }
        // A list of users must account for every object, so one without values is reported as invalid, and not skipped.
        if collector.options.purpose == .users, row.allSatisfy(\.isBlank) {
            return try refuse(value, line: line, .malformedRow)
        }
        count += 1
        try collector.add(Record(line: line, cells: row, span: value.span))
    }

    /// Extracts the rows from a file that is a single object, with a key for each person or for each list of people.
    /// Returns `nil` for any other object. Each row keeps its key in the column `_key`.
    private static func people(in object: String) -> [[UInt8]]? {
        let members: [(key: String, cell: Cell)] = NestedColumn.members(of: object)
        guard !members.contains(where: { $0.cell.isValue && Heading($0.key).meaning >= .phrase }) else { return nil }
        let withAccounts: [(key: String, cell: Cell)] = members.filter { key, cell in
            CellShape(key).certainty == 2 || NestedColumn.paths(to: cell, at: [key]).contains { $0.weight > 1 }
        }
        func row(_ key: String, _ cell: Cell) -> [UInt8] {
            let own: [(key: String, cell: Cell)] =
                cell.kind == .json && cell.text.hasPrefix("{")
                ? NestedColumn.members(of: cell.text) : [("account", cell)]
            return TableWriter.jsonObject(
                keys: TableWriter.keys(for: ["_key"] + own.map(\.key)), cells: [Cell(key)] + own.map(\.cell))
        }
        func isList(_ cell: Cell) -> Bool { cell.kind == .json && cell.text.hasPrefix("[") }
        guard let first = withAccounts.first else { return nil }
        if withAccounts.allSatisfy({ isList($0.cell) }) {
            // Also read the other arrays with the same kind of elements, so that no row is silently dropped.
            let openings: Set<Substring> = Set(withAccounts.map { $0.cell.text.prefix(2) })
            return members.filter { isList($0.cell) && openings.contains($0.cell.text.prefix(2)) }.flatMap { list in
                NestedColumn.members(of: list.cell.text).map { row(list.key, $0.cell) }
            }
        }
        guard withAccounts.count > 1 else { return first.cell.text.hasPrefix("{") ? people(in: first.cell.text) : nil }
        let areAlike: Bool = members.allSatisfy {
            $0.cell.text.isEmpty || $0.cell.kind == first.cell.kind && !isList($0.cell)
        }
        return areAlike ? members.map { row($0.key, $0.cell) } : nil
    }

    /// Puts each cell into the column of its key; `nil` if a key appears twice.
    private mutating func arrange(_ cells: [Cell], _ items: [JSONItem], line: Int) throws(TableError) -> [Cell]? {
        // Most objects have the keys of the first one, in the same order.
        if items.count <= collector.keys.count, zip(items, collector.keys).allSatisfy({ $0.key == $1 }) { return cells }
        guard Set(items.map(\.key)).count == items.count else { return nil }
        // A list of users distinguishes a missing name from an empty one, so a missing key becomes `null` there.
        let missing = Cell("", kind: collector.options.purpose == .users ? .json : .text)
        var row: [Cell] = []
        for (item, cell) in zip(items, cells) {
            guard let column = try column(for: item.key, line: line) else { continue }
            if column >= row.count { row += repeatElement(missing, count: column + 1 - row.count) }
            row[column] = cell
        }
        return row
    }

    /// The column of a key, which is added if it is new. A list of users ignores keys beyond the limits, and gets
    /// `nil`.
    private mutating func column(for key: String, line: Int) throws(TableError) -> Int? {
        if let known = columns[key] { return known }
        guard columns.count < TableLimits.columns, keyBytes + key.utf8.count <= TableLimits.headingBytes else {
            if collector.options.purpose == .users { return nil }
            throw .tooLarge(
                "line \(line) adds too many keys: the limit is \(TableLimits.columns) columns, with "
                    + "\(TableLimits.headingBytes >> 10) KiB for their headings; remove some")
        }
        keyBytes += key.utf8.count
        columns[key] = columns.count
        try collector.addKey(key)
        return columns.count - 1
    }

    private mutating func refuse(_ value: Value, line: Int, _ reason: InvalidRow.Reason) throws(TableError) {
        if reason == .lineTooLong, collector.options.purpose == .dataset {
            throw value.isTooLong ? Self.tooLong(line: line) : .rowTooLarge(line: line)
        }
        count += 1
        let cells = reason == .lineTooLong ? [] : [Cell(String(decoding: value.bytes, as: UTF8.self))]
        try collector.add(
            Record(line: line, cells: cells, fault: InvalidRow(line: line, bytes: value.bytes, reason: reason)))
    }

    /// The rows in a page of an API response; `nil` if the object is itself a row.
    private func rows(ofPage members: [JSONItem], _ value: Value) -> [ParsedJSON]? {
        guard members.contains(where: \.isNested) else { return nil }
        let hasCursor: Bool = members.contains { $0.key == "cursor" }
        let lists: [JSONItem] =
            members.filter { $0.isNested && Self.listKeys.contains($0.key) } + members.filter { _ in hasCursor }
        let wanted: String = collector.options.choices.column ?? ""
        guard let list = lists.first(where: { $0.key == "data" }) ?? lists.first(where: { $0.value.kind == .array })
        else { return members.allSatisfy { Self.emptyPageKeys.contains($0.key) } ? [] : nil }
        let isRow = members.contains { member in
            guard !member.isNested else { return wanted.hasPrefix(member.key + ".") }
            let meaning: Heading.Meaning = Heading(member.key).meaning
            return meaning >= .account || meaning == .phrase || member.key == AnswerColumn.checkedAt.rawValue
                || meaning > .name && CellShape(member.cell.text).isCertain
                || member.key == wanted
                || member.key == "name" && (value.isElement || shape == .lines)
        }
        guard !isRow else { return nil }
        if list.key == "data" { collector.isPage = true }
        // The API's response for a single user has an object in place of the array.
        guard list.value.kind == .array else { return [list.value] }
        let wrapper: String? = Self.wrappers[list.key].flatMap { wanted.hasPrefix($0 + ".") ? nil : $0 }
        return list.value.elements.map { entry in
            guard let wrapper else { return entry }
            let parts: [JSONItem] = entry.items
            guard !parts.contains(where: { Heading($0.key).meaning >= .accountID }) else { return entry }
            return parts.first { $0.key == wrapper && $0.value.kind == .object }?.value ?? entry
        }
    }
}

/// Splits a JSON stream of any length into its top-level objects and the elements of its top-level arrays.
private struct JSONSplitter {
    private var value: [UInt8] = []
    private var depth: Int = 0
    private var isInArray: Bool = false
    private var isInString: Bool = false
    private var isEscaped: Bool = false
    private var count: Int = 0

    /// Removes and returns the next value of `text`. If there is no complete one, keeps the text and returns `nil`.
    mutating func next(_ text: inout ArraySlice<UInt8>) throws(TableError) -> (bytes: [UInt8], isElement: Bool)? {
        while let byte = text.first {
            let isOutside = depth == 0 && !isInString
            let isDivider = byte <= .space || byte == .comma || byte == .closeBracket
            // A number or a literal such as `true` has no closing character, so it ends at the next delimiter.
            if isOutside, isDivider, !value.isEmpty { return take() }
            text = text.dropFirst()
            if isOutside, value.isEmpty, try isBetweenValues(byte, isDivider: isDivider) { continue }
            value.append(byte)
            guard value.count <= TableLimits.pageBytes else { throw JSONRecords.tooLong(line: count + 1) }
            if isInString {
                isInString = isEscaped || byte != .quote
                isEscaped = !isEscaped && byte == .backslash
                if !isInString, depth == 0 { return take() }
            } else if byte == .quote {
                isInString = true
            } else if byte == .openBrace || byte == .openBracket {
                depth += 1
            } else if byte == .closeBrace || byte == .closeBracket {
                depth = max(depth - 1, 0)
                if depth == 0 { return take() }
            }
        }
        return nil
    }

    func finish() throws(TableError) {
        guard isInArray || !value.isEmpty else { return }
        throw TableError("the JSON is cut off after \(count) values; copy or save the file again")
    }

    private mutating func isBetweenValues(_ byte: UInt8, isDivider: Bool) throws(TableError) -> Bool {
        if byte == (isInArray ? .closeBracket : .openBracket) {
            isInArray.toggle()
            return true
        }
        guard isInArray || byte == .openBrace || isDivider && byte != .closeBracket else {
            throw TableError("other text follows the JSON after \(count) values; remove it")
        }
        return isDivider
    }

    private mutating func take() -> (bytes: [UInt8], isElement: Bool) {
        defer { value = [] }
        count += 1
        return (value, isInArray)
    }
}
