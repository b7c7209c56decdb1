import CUchardet
import Foundation

/// Detects the encoding of a text that does not declare one. Excel saves CSV in the code page of the user's locale.
///
/// The uchardet library always returns a guess, which is often wrong for only a few words. So a text that is plausible
/// as Windows-1252 is read as Windows-1252. For any other text, the guess is accepted only if there is enough text.
enum CodePage {
    static let utf8: String = "UTF-8"
    static let western: String = "Windows-1252"
    private static let macRoman: String = "Macintosh"
    static let remedy: String =
        "name it with --encoding (over HTTP: encoding=), such as Windows-1250, Windows-1251, Windows-1252 or "
        + "Shift_JIS, or save the file as UTF-8"

    /// A guess is accepted only with at least this many different words, or this many non-ASCII bytes.
    private static let enough: (words: Int, bytes: Int) = (3, 10)

    /// Maps each supported guess of uchardet to the encoding to use, which is the Windows code page where there is one.
    private static let pages: [String: String] = [
        "ISO-8859-1": western, "ISO-8859-15": western, "WINDOWS-1252": western, "ISO-8859-2": "Windows-1250",
        "WINDOWS-1250": "Windows-1250", "WINDOWS-1251": "Windows-1251", "ISO-8859-7": "Windows-1253",
        "WINDOWS-1253": "Windows-1253", "ISO-8859-9": "Windows-1254", "WINDOWS-1255": "Windows-1255",
        "WINDOWS-1256": "Windows-1256", "WINDOWS-1257": "Windows-1257", "SHIFT_JIS": "CP932", "EUC-JP": "EUC-JP",
        "GB18030": "GB18030", "BIG5": "Big5", "UHC": "CP949", "EUC-KR": "CP949", "KOI8-R": "KOI8-R",
    ]

    /// The name of a code page, and a sentence for the user if another one fits as well.
    struct Finding {
        let name: String
        var hint: String?
    }

    /// - Parameter isCut: the sample is only the beginning of the text, so it may end within a character.
    /// - Throws: if the encoding cannot be determined reliably.
    static func detect(in sample: [UInt8], isCut: Bool) throws(TableError) -> Finding {
        // Split at control characters and CSV punctuation. These bytes never occur inside a multi-byte character.
        let pieces: [ArraySlice<UInt8>] = sample.split { $0 < .space || $0 == .comma || $0 == 0x3B || $0 == .quote }
        var seen: Set<ArraySlice<UInt8>> = []
        let cells: [ArraySlice<UInt8>] = pieces.dropLast(isCut ? 1 : 0).filter { cell in
            cell.contains { $0 >= 0x80 } && seen.insert(cell).inserted
        }
        let odd: [ArraySlice<UInt8>] = cells.filter { String(validating: $0, as: UTF8.self) == nil }
        guard odd.count * 2 >= max(cells.count, 1) else { return Finding(name: utf8) }
        let words: Set<[Unicode.Scalar]> = Set(odd.flatMap { WesternText.words(in: String(cell: $0)) })
        let strange: Int = words.count { !WesternText.isPlausible($0) }
        let text: [UInt8] = Array(odd.joined(separator: [.lineFeed])) + [.lineFeed]
        // uchardet does not support Mac Roman, and mistakes names in Big5 for other code pages. So test for both here.
        let onMac: [UInt8] = (try? Converter(from: macRoman).convert(text[...])) ?? []
        let macWords: Set<[Unicode.Scalar]> = Set(WesternText.words(in: String(decoding: onMac, as: UTF8.self)))
        let strangeOnMac: Int = macWords.count { !WesternText.isPlausible($0) }
        let likely: String
        if isBig5(text) {
            if text.count(where: { $0 >= 0x80 }) >= enough.bytes { return Finding(name: "Big5") }
            likely = "Big5"
        } else if !onMac.isEmpty, strangeOnMac * 4 <= macWords.count,
            strangeOnMac < strange || strangeOnMac == strange && WesternText.hasMacLetters(text)
        {
            if strangeOnMac == 0, min(strange, macWords.count) >= enough.words { return Finding(name: macRoman) }
            likely = macRoman
        } else {
            let hint: String? = strangeOnMac <= strange ? macRomanHint(for: odd[0]) : nil
            guard strange > 0 else { return Finding(name: western, hint: hint) }
            let guess: String = guess(of: text)
            if let page = page(for: guess, of: text, words: words, strange: strange) {
                return Finding(name: page, hint: page == western ? hint : nil)
            }
            likely = pages[guess].flatMap { (try? Converter(from: $0).convert(text[...])) == nil ? nil : $0 } ?? western
        }
        let example: [UInt8]? = try? Converter(from: likely).convert(odd[0])
        throw TableError(
            "it is not UTF-8, and its encoding is unclear; \(remedy)", field: "encoding",
            remedy: example.map {
                Remedy(
                    if: "\(TableError.quoted(String(decoding: $0, as: UTF8.self))) is right",
                    use: "--encoding \(likely)")
            })
    }

    /// A hint that shows a word decoded as Windows-1252 and as Mac Roman. A few accented letters are not enough to
    /// distinguish the two: `Raúl` in Mac Roman is `Raœl` in Windows-1252.
    private static func macRomanHint(for cell: ArraySlice<UInt8>) -> String? {
        let firstAccent: Int = cell.firstIndex { $0 >= 0x80 } ?? cell.startIndex
        let start: Int = cell[..<firstAccent].lastIndex(of: .space).map { $0 + 1 } ?? cell.startIndex
        let word: ArraySlice<UInt8> = cell[start...].prefix { $0 != .space }
        guard let onMac = try? Converter(from: macRoman).convert(word) else { return nil }
        return "the text is read as \(western); if \(TableError.quoted(String(cell: word))) should be "
            + "\(TableError.quoted(String(decoding: onMac, as: UTF8.self))), give --encoding \(macRoman)"
    }

    /// Whether the text has words made of Big5's common characters. Unlike the other double-byte encodings, Big5 often
    /// has a second byte in the ASCII range in such characters.
    private static func isBig5(_ text: [UInt8]) -> Bool {
        var characters: [(first: UInt8, second: UInt8)] = []
        var words: Int = 0
        var rest: ArraySlice<UInt8> = text[...]
        while let first = rest.popFirst() {
            guard first >= 0x80, let second = rest.popFirst() else { continue }
            characters.append((first, second))
            if rest.first ?? 0 < 0x80 { words += 1 }
        }
        let common: Int = characters.count { (0xA1...0xC6).contains($0.first) }
        let withASCII: Int = characters.count { $0.second < 0x80 }
        return common * 5 >= characters.count * 4 && withASCII * 20 >= characters.count
            && characters.count * 2 > words * 3
            && (try? Converter(from: "Big5").convert(text[...])) != nil
    }

    /// The code page for uchardet's guess; `nil` if the guess is not believable.
    ///
    /// - Parameter strange: how many of the words are implausible in Windows-1252.
    private static func page(for guess: String, of text: [UInt8], words: Set<[Unicode.Scalar]>, strange: Int) -> String?
    {
        guard let page = pages[guess] else { return nil }
        guard page != western else {
            return strange * 4 <= words.count || words.allSatisfy(WesternText.isWord) ? western : nil
        }
        guard words.count >= enough.words || text.count(where: { $0 >= 0x80 }) >= enough.bytes,
            strange * 10 > words.count,
            let decoded = try? Converter(from: page).convert(text[...]),
            !WesternText.hasInnerCapital(Array(String(decoding: decoded, as: UTF8.self).unicodeScalars))
        else { return nil }
        // ISO 8859 encodings have no letters from 0x80 to 0x9F, and encode some letters differently from the Windows
        // code pages. If the text may be ISO 8859, both encodings must give the same result.
        let mayBeISO: Bool = guess.hasPrefix("ISO") && !text.contains { (0x80..<0xA0).contains($0) }
        return mayBeISO && (try? Converter(from: guess).convert(text[...])) != decoded ? nil : page
    }

    private static func guess(of text: [UInt8]) -> String {
        let detector: uchardet_t? = uchardet_new()
        defer { uchardet_delete(detector) }
        _ = uchardet_handle_data(detector, text.map { CChar(truncatingIfNeeded: $0) }, text.count)
        uchardet_data_end(detector)
        return uchardet_get_charset(detector).map { String(cString: $0) } ?? ""
    }
}

/// Distinguishes words of Western European languages from the garbled words that result when text in another code page
/// is decoded as Windows-1252.
private enum WesternText {
    private static let signs: Set<Unicode.Scalar> = Set("\u{A0}‘’“”„–—…•€°§©®™«»´·½×²".unicodeScalars)
    /// The letters of German and Swedish, French, Spanish, Portuguese, Italian and Danish.
    private static let alphabets: [Set<Unicode.Scalar>] = [
        "äöüßåé", "àâçéèêëîïôœûü", "áéíóúüñ", "áâãàçéêíóôõú", "àèéìòù", "æøåé",
    ].map { Set(($0 + $0.uppercased() + "šžŠŽ").unicodeScalars) }

    /// The words that are not all ASCII.
    static func words(in text: String) -> [[Unicode.Scalar]] {
        text.unicodeScalars.split { $0.isASCII ? !UInt8($0.value).isLetter : signs.contains($0) }
            .filter { !$0.allSatisfy(\.isASCII) }.map(Array.init)
    }

    /// Finds the letters of Mac Roman that are punctuation or rare letters in Windows-1252: `Mu–oz`, `Garc’a`, `Kšln`.
    static func hasMacLetters(_ bytes: [UInt8]) -> Bool {
        let pattern =
            #/
            [A-Z] ( [–—] [a-z] | [a-z]+ [–—] (a|o|n|oz|ez|os) \b | [a-z]+ ’ (a|as|o|n|[a-z]*z) \b | [a-z]* o ‘ )
            | [a-z] § | [a-z] [‘“”•™] [a-z] | [B-DF-HJ-NP-TV-Zb-df-hj-np-tv-z] [šŠŽ] [b-df-hj-np-tv-z]
            | [A-Z] [ŠŽÕ] [A-Z]? [a-z] | \s Ñ \s | \b ç [lnv]
            /#
        return String(cell: bytes.prefix(TableLimits.pieceBytes)).contains(pattern.wordBoundaryKind(.simple))
    }

    /// Whether it could be a word of any language in Latin letters.
    static func isWord(_ word: [Unicode.Scalar]) -> Bool {
        word.allSatisfy { $0.properties.isCased && $0 != "ª" && $0 != "º" } && word.contains(where: \.isASCII)
            && !hasInnerCapital(word)
    }

    static func hasInnerCapital(_ text: [Unicode.Scalar]) -> Bool {
        zip(text, text.dropFirst()).contains { $0.properties.isLowercase && !$1.isASCII && $1.properties.isUppercase }
    }

    static func isPlausible(_ written: [Unicode.Scalar]) -> Bool {
        if written.count == 1, "£¼¾³".unicodeScalars.contains(written[0]) { return true }
        if written.count <= 3, written.last == "º" || written.last == "ª" { return true }
        let word: [Unicode.Scalar] = Array(written.drop { $0 == "¡" || $0 == "¿" })
        let accents: [Int] = word.indices.filter { !word[$0].isASCII }
        guard word.count <= 1 || accents.count < word.count, !hasInnerCapital(word),
            alphabets.contains(where: { letters in accents.allSatisfy { letters.contains(word[$0]) } })
        else { return false }
        return accents.allSatisfy { place in
            let (before, after): (Unicode.Scalar, Unicode.Scalar) =
                (place > 0 ? word[place - 1] : " ", place + 1 < word.count ? word[place + 1] : " ")
            // Check the neighbouring letters, because in Windows-1250 the same bytes are č, ă, ń, ő, ć, ě, ň and ů.
            return switch word[place] {
            case "è": before != "a" && !"aeiou".unicodeScalars.contains(after)
            case "ã": "oeis ".unicodeScalars.contains(after)
            case "ñ": !after.isASCII || "aeiou".unicodeScalars.contains(after)
            case "õ": after == "e"
            case "æ": before != "i"
            case "ì", "ò", "ù": after == " "
            default: true
            }
        }
    }
}

/// Converts a text that arrives in pieces to or from UTF-8, with the system's iconv.
final class Converter {
    private let state: iconv_t
    private let name: String
    /// The first bytes of a multi-byte character whose remaining bytes have not arrived yet.
    private var rest: [UInt8] = []

    convenience init(from name: String) throws(TableError) { try self.init(name, from: name, to: CodePage.utf8) }
    convenience init(to name: String) throws(TableError) { try self.init(name, from: CodePage.utf8, to: name) }

    private init(_ name: String, from source: String, to target: String) throws(TableError) {
        // Reject the names that are special to iconv: an empty name means the locale's encoding, and a slash starts
        // options.
        guard name.utf8.contains(where: \.isLetter), !name.contains("/"),
            let state = iconv_open(Self.systemName(target), Self.systemName(source)), Int(bitPattern: state) != -1
        else {
            throw TableError("there is no encoding \(TableError.quoted(name)); \(CodePage.remedy)", field: "encoding")
        }
        self.state = state
        self.name = name
    }

    deinit { iconv_close(state) }

    /// Maps common names to iconv's names. By `Shift-JIS`, people mean the Windows variant CP932. Standard Shift-JIS
    /// has `¥` in place of the backslash, and fewer characters.
    private static func systemName(_ name: String) -> String {
        ["shiftjis": "CP932", "sjis": "CP932", "macroman": "MACINTOSH"][name.lowercased().filter(\.isLetter)] ?? name
    }

    func convert(_ bytes: ArraySlice<UInt8>) throws(TableError) -> [UInt8] {
        var input: [UInt8] = rest + bytes
        guard !input.isEmpty else { return [] }
        var (left, failure): (Int, Int32) = (input.count, 0)
        // In the worst case, the Tamil encoding TSCII, one input byte becomes twelve bytes of UTF-8.
        let output = [UInt8](unsafeUninitializedCapacity: 12 * input.count + 16) { output, count in
            var room: Int = output.count
            input.withUnsafeMutableBytes { input in
                var from: UnsafeMutablePointer<CChar>? = input.baseAddress?.assumingMemoryBound(to: CChar.self)
                var to: UnsafeMutablePointer<CChar>? = UnsafeMutableRawPointer(output.baseAddress)?
                    .assumingMemoryBound(to: CChar.self)
                if iconv(state, &from, &left, &to, &room) == -1 { failure = errno }
            }
            count = output.count - room
        }
        guard failure == 0 || failure == EINVAL else { throw misfit }
        rest = input.suffix(left)
        return output
    }

    /// Returns the last character if iconv has buffered it. iconv does so for code pages with combining accents.
    func finish() throws(TableError) -> [UInt8] {
        guard rest.isEmpty else { throw misfit }
        return [UInt8](unsafeUninitializedCapacity: 32) { output, count in
            var room: Int = output.count
            var to: UnsafeMutablePointer<CChar>? = UnsafeMutableRawPointer(output.baseAddress)?
                .assumingMemoryBound(to: CChar.self)
            _ = iconv(state, nil, nil, &to, &room)
            count = output.count - room
        }
    }

    private var misfit: TableError {
        TableError(
            "its text does not fit the encoding \(TableError.quoted(name)); \(CodePage.remedy)", field: "encoding")
    }
}
