import Checks

/// A well-formed row of an import.
package struct ImportRow: Equatable, Sendable {
    /// The line number, from 1. A CSV header is line 1. In a JSON array it is the index + 1.
    package var line: Int
    package var user: UserReference
}

/// A rejected row, as listed in the response.
package struct InvalidRow: Equatable, Sendable {
    package enum Reason: String, CaseIterable, Sendable {
        case invalidScreenName
        case invalidAccountID
        /// A known answer that is `unknown`, or not a verdict of the service.
        case invalidVerdict
        /// A known user of another platform than the service's.
        case unsuitable
        /// The id has lost its last digits: `1.13403E+18`, as spreadsheets write long numbers.
        case roundedAccountID
        case malformedRow
        case unclosedQuote
        case lineTooLong
        /// The name was deleted with `block`.
        case blocked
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

/// The valid and invalid rows of one part of a list.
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

/// Why a list cannot be read at all. The text includes advice for the user.
package enum ImportError: Error, Equatable, Sendable {
    /// An unsupported file type or encoding.
    case notText(String)
    /// The name column cannot be determined.
    case noNames(String)

    package var reason: String {
        switch self {
        case .notText(let reason), .noNames(let reason): reason
        }
    }
}

package enum ImportLimits {
    /// Maximum size of a record: 256 columns of 255 characters, or one quoted text of 64 KiB.
    package static let lineBytes = 65_536
    /// Maximum lines per record. Beyond it, the opening quote is treated as unclosed.
    static let recordLines = 1000
    /// Number of lines searched for a CSV header, which may follow title rows.
    static let openingLines = 5
    /// Bytes used to detect the encoding; enough for a header with a few Latin names.
    static let beginningBytes = 256
    /// Maximum length of an invalid value in the response.
    static let shownCharacters = 64

    /// A refused value as an answer shows it. A valid name stays whole, so that the caller can find its user.
    static func shown(_ value: String) -> String {
        ScreenName(value) == nil ? String(value.unicodeScalars.prefix(shownCharacters)) : value
    }
}
