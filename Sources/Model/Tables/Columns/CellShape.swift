import Values

/// What a cell looks like, as evidence for a column of accounts.
enum CellShape: Hashable {
    case empty
    /// `@name`, or a handle that ends in `.bsky.social`. It can only be an account.
    case marked
    /// A profile URL.
    case address
    /// A DID, or a profile URL that contains an id.
    case certainID
    /// A domain name: a handle, or a web site.
    case domain
    /// A valid name of X, such as `old_gate`.
    case plain
    /// A capitalised word, such as `Berlin`. It is a valid account name, but more often a first name, a place or a
    /// heading.
    case word
    case digits
    /// A number or a date that is not only digits.
    case number
    case other

    init(_ text: String) {
        guard text.utf8.count <= Self.longest, let plain = WrittenName.trimmed(text) else {
            self = .other
            return
        }
        let bytes = plain.utf8
        if AccountCell.isPlaceholder(plain) {
            self = .empty
        } else if bytes.allSatisfy(\.isDigit) {
            self = .digits
        } else if let name = ScreenName(plain) {
            self = Self.bare(name, written: plain)
        } else if ScreenName(typed: text) != nil {
            self = bytes.first == UInt8(ascii: "@") ? .marked : .address
        } else if AccountCell.certainID(in: text) != nil {
            // A table of posts has many URLs of Bluesky records. They contain DIDs, but are no evidence that the column
            // lists the accounts to check.
            self = plain.contains("/app.bsky.") ? .other : .certainID
        } else {
            let isNumber =
                bytes.contains(where: \.isDigit) && bytes.allSatisfy { !$0.isLetter || "ETZe".utf8.contains($0) }
            self = isNumber ? .number : .other
        }
    }

    private static func bare(_ name: ScreenName, written: Substring) -> CellShape {
        if name.isID { return .marked }
        let folded = name.folded
        guard name.platform.definition.namesResemble == .domains else {
            if answers.contains(folded) { return .other }
            let bytes = written.utf8
            return bytes.first?.isUppercase == true && bytes.dropFirst().allSatisfy(\.isLowercase) ? .word : .plain
        }
        if name.isUnmistakable { return .marked }
        return folded.hasPrefix("www.") || fileEndings.contains(folded.split(separator: ".").last ?? "")
            ? .other : .domain
    }

    /// The shapes of the first words of a text, such as `Ann (ann.example)`.
    static func ofWords(in text: String) -> [CellShape] {
        text.utf8.prefix(longest).split(whereSeparator: " (),;".utf8.contains).map {
            CellShape(String(decoding: $0.dropLast($0.last == UInt8(ascii: ":") ? 1 : 0), as: UTF8.self))
        }
    }

    /// Whether the cell can be nothing but an account.
    var isCertain: Bool { self == .marked || self == .address || self == .certainID }
    var isName: Bool { certainty > 0 || self == .word }
    var isNumeric: Bool { self == .digits || self == .number }

    /// How much the cell looks like a name, from 0 to 2.
    var certainty: Int {
        switch self {
        case .marked, .address, .domain: 2
        case .plain: 1
        case .empty, .certainID, .word, .digits, .number, .other: 0
        }
    }

    /// The maximum length of a name or URL, in bytes.
    private static let longest: Int = 1024
    private static let answers: Set<String> = ["yes", "no", "true", "false"]
    private static let fileEndings: Set<Substring> = [
        "csv", "doc", "docx", "gif", "htm", "html", "jpeg", "jpg", "json", "mp3", "mp4", "pdf", "png", "pptx", "svg",
        "txt", "webp", "xls", "xlsx", "xml",
    ]
}

/// Counts how often each ``CellShape`` occurs in the sampled cells of a column.
struct ColumnShape {
    private var counts: [CellShape: Int] = [:]

    init(_ records: ArraySlice<Record>, column: Int) {
        for record in records { counts[CellShape(record.account(at: column)), default: 0] += 1 }
    }

    subscript(shapes: CellShape...) -> Int { shapes.reduce(0) { $0 + counts[$1, default: 0] } }

    var filled: Int { counts.values.reduce(0, +) - self[.empty] }
    var names: Int { self[.marked, .address, .domain, .plain, .word] }
    var isMostlyNames: Bool { names > 0 && names * 2 >= filled }
    /// Whether the cells alone show that the column holds accounts.
    var isCertain: Bool { self[.marked, .address] > 0 && self[.marked, .address, .certainID] * 3 >= filled }
    /// Whether the cells look like the names of people or things: `Ann`, `Bob Smith`.
    var isProse: Bool { self[.word, .other] * 2 > filled || names * 2 < filled }
    /// Whether at least a third of the cells cannot be account names, and no cell is an `@name`, a profile URL or a
    /// domain.
    var isFreeText: Bool { self[.other] * 3 >= filled && self[.marked, .address, .domain] == 0 }
    var isCertainIDs: Bool { names == 0 && self[.certainID] * 2 > filled }
    var isNumbers: Bool { names == 0 && self[.digits, .number] * 2 > filled }
}
