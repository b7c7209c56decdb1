import Checks

/// A well-formed row of an import.
package struct ImportRow: Equatable, Sendable {
    /// From 1; a CSV's header is line 1, in a JSON array it is the index + 1.
    package var line: Int
    package var user: UserReference
}

/// A row that is not stored, in the words of the answer.
package struct InvalidRow: Equatable, Sendable {
    package enum Reason: String, CaseIterable, Sendable {
        case invalidScreenName
        case invalidAccountID
        /// The id has lost its last digits: `1.13403E+18`, as spreadsheets write long numbers.
        case roundedAccountID
        case malformedRow
        case unclosedQuote
        case lineTooLong
        /// The id differs from the one that is stored.
        case accountMismatch
    }

    package var line: Int
    /// What was refused, shortened by ``ImportLimits/shown(_:)``.
    package var value: String
    package var reason: Reason

    package init(line: Int, value: String, reason: Reason) {
        self.line = line
        self.value = ImportLimits.shown(value)
        self.reason = reason
    }
}

/// What one part of a list gave.
package struct ImportBatch: Equatable, Sendable {
    package var rows: [ImportRow] = []
    package var invalid: [InvalidRow] = []

    package init() {}

    package var isEmpty: Bool { rows.isEmpty && invalid.isEmpty }

    /// Takes a row if its fields are a name and an account id of the same platform, or none.
    mutating func judge(_ screenName: String, _ accountID: String, line: Int) {
        guard let name = ImportedField.screenName(screenName) else {
            return refuse(line, screenName.utf8, .invalidScreenName)
        }
        switch ImportedField.account(accountID) {
        case .none: rows.append(ImportRow(line: line, user: UserReference(screenName: name)))
        case .known(let id) where id.platform != name.platform: refuse(line, accountID.utf8, .invalidAccountID)
        case .known(let id): rows.append(ImportRow(line: line, user: UserReference(screenName: name, accountID: id)))
        case .invalid(let reason): refuse(line, accountID.utf8, reason)
        }
    }

    mutating func refuse(_ line: LineSplitter.Line, _ reason: InvalidRow.Reason) {
        refuse(line.number, line.bytes, reason)
    }

    mutating func refuse(_ line: Int, _ bytes: some Collection<UInt8>, _ reason: InvalidRow.Reason) {
        // Four bytes a character at most.
        let shown = String(decoding: bytes.prefix(ImportLimits.shownCharacters * 4), as: UTF8.self)
        invalid.append(InvalidRow(line: line, value: shown, reason: reason))
    }
}

/// A list that cannot be read at all: what it is, and what to do.
package enum ImportError: Error, Equatable, Sendable {
    /// Another kind of file, or an encoding that is not read.
    case notText(String)
    /// Nothing says where the names are.
    case noNames(String)

    package var reason: String {
        switch self {
        case .notText(let reason), .noNames(let reason): reason
        }
    }
}

package enum ImportLimits {
    /// A row of 256 columns with 255 characters, or a text of 64 KiB within quotation marks.
    package static let lineBytes = 65_536
    /// Lines of one record: longer texts are rows behind a quotation mark that was never closed.
    package static let recordLines = 1000
    /// Lines among which a CSV's header is looked for: some titles may stand above it.
    static let openingLines = 5
    /// From so many bytes the encoding is recognized: a header has a few names in Latin letters.
    static let beginningBytes = 256
    /// Of an invalid value that is shown in the answer.
    package static let shownCharacters = 64

    /// A refused value as an answer shows it. A valid name stays whole, so that the caller can find its user.
    static func shown(_ value: String) -> String {
        ScreenName(value) == nil ? String(value.unicodeScalars.prefix(shownCharacters)) : value
    }
}
