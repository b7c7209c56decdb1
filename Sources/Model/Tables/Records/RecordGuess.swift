import Files
import Values

/// What a heading, a sheet's name or a cell seems to record. It is a reason to ask, and never decides.
enum RecordGuess: Hashable, Sendable {
    case refusal, contact

    /// The one table of stems. Each may begin at any word. One that ends with a full stop must end with a word too.
    private static let stems: [(letters: [UInt8], guess: RecordGuess)] =
        [
            "donot", "dont.", "nodm", "nomessage", "nocontact", "optout", "optedout", "unsub", "dnc.", "refus",
            "blocklist", "nepascontacter", "nichtkontaktieren",
        ].map { (Array($0.utf8), .refusal) } + ["contacted", "messaged", "dmsent"].map { (Array($0.utf8), .contact) }
    /// No surname begins with one of these.
    private static let wordsOfRecords: [String] = [
        "Unsubscribe", "Refuse", "Refusé", "Refusal", "Opt", "Blocklist", "Contacted", "Messaged",
    ]
    /// A longer text is a sentence, and no value.
    private static let (mostWords, mostBytes): (Int, Int) = (5, 200)

    init?(heading text: String) {
        var bytes: String = text
        guard let guess = bytes.withUTF8(Self.guess) else { return nil }
        // "Not contacted" and "To be messaged" say the opposite.
        guard guess == .refusal || !text.headingWords.contains(where: { $0 == "not" || $0 == "never" || $0 == "be" })
        else {
            return nil
        }
        self = guess
    }

    /// The values of a cell that seem to be records. Links, handles, people's names and dmcheck's own words are none.
    static func values(in cell: String) -> [(value: String, guess: RecordGuess)] {
        guard cell.utf8.count <= mostBytes, RecordGuess(heading: cell) != nil, !FlagCell(cell).otherWords.isEmpty
        else { return [] }
        let values: [String] = cell.listedValues.map(\.typable).filter { $0.split(separator: " ").count <= mostWords }
        return values.filter { $0.contains(" ") || !$0.dropLast().contains(where: "@./".contains) }
            .compactMap { value in isName(value) ? nil : RecordGuess(heading: value).map { (value, $0) } }
    }

    /// Whether a stem only begins what looks like a surname, as in "Ann Donotti". Every long list has such names.
    private static func isName(_ value: String) -> Bool {
        let words: [String] = value.split(separator: " ").map(String.init)
        let areCapitalised: Bool = words.allSatisfy { $0.first?.isUppercase == true && $0.last?.isLowercase == true }
        return words.count == 2 && areCapitalised && RecordGuess(heading: words[0]) == nil
            && RecordGuess(heading: words[1]) != nil && !wordsOfRecords.contains(where: words[1].hasPrefix)
    }

    /// This runs for every cell, so it allocates nothing.
    private static func guess(in text: UnsafeBufferPointer<UInt8>) -> RecordGuess? {
        func beginsWord(_ index: Int) -> Bool {
            index == 0 || index == text.count || !text[index].isLetter || !text[index - 1].isLetter
                || text[index].isUppercase && text[index - 1].isLowercase
        }
        func has(_ stem: [UInt8], at start: Int) -> Bool {
            var index: Int = start
            for letter in stem {
                guard letter.isLetter else { return beginsWord(index) }
                while index < text.count, !text[index].isLetter { index += 1 }
                guard index < text.count, text[index] | 0x20 == letter else { return false }
                index += 1
            }
            return true
        }
        var found: RecordGuess?
        for start in text.indices where text[start].isLetter && beginsWord(start) && found != .refusal {
            for stem in stems where has(stem.letters, at: start) { found = stem.guess }
        }
        return found
    }
}

/// The accounts on a sheet that is named as a list of refusals, or seems to be one.
struct SheetList: Sendable {
    let name: String
    private(set) var accounts: Set<ScreenName> = []
    /// Why it may have further accounts.
    private(set) var fault: String?

    /// The lists that a reading with these options needs.
    static func all(in file: ScratchFile, _ options: ReadingOptions) async throws -> [SheetList] {
        let named: [String] = options.choices.records.refused.map(\.comparable)
        let guesses: Bool = options.choices.recordUse == .workList && named.isEmpty
        guard guesses || !named.isEmpty else { return [] }
        var lists: [SheetList] = []
        for name in (try? await Workbook(Archive(file)).sheetNames(withHidden: true)) ?? []
        where named.contains(RecordPlaces.sheetPrefix + name.comparable)
            || guesses && RecordGuess(heading: name) == .refusal
        {
            var list = SheetList(name: name)
            do {
                let plain = ReadingOptions(purpose: .dataset, scratchFolder: options.scratchFolder)
                let search = try await AccountSearch(in: file, onlySheet: name, plain) {
                    list.accounts.formUnion($0.names)
                }
                list.accounts.formUnion((search.mentions + search.strays.filter(\.isLikely)).map(\.name))
                if !list.accounts.isEmpty { list.fault = search.skipped.first.map { "there is no account in \($0)" } }
            } catch let error as TableError where !error.isLocal {
                // A sheet without any account matters only if she has named it.
                if !error.isAboutEmptyTable, !guesses || !list.accounts.isEmpty { list.fault = error.cause }
            }
            lists.append(list)
        }
        return lists
    }
}
