import Files
import Foundation
import Tables

/// A command's failure, as one line with the cause and a remedy.
package struct CommandFailure: Error, Hashable, CustomStringConvertible {
    package let description: String
    /// Options that the description advises, and with which the command can be repeated.
    package private(set) var advisedOptions: String?
    /// The places of a file that seem to hold records, and about which it asks.
    package private(set) var question: RecordPlaces = RecordPlaces()
    /// Whether `--not-contacted` has no other column of contacts than those.
    package var needsContacts: Bool = false

    package init(_ description: String) { self.description = description }

    /// The refusal of a file, after words that say which file it is.
    package init(_ context: String, _ error: TableError) {
        description = "\(context): \(error)"
        advisedOptions = error.advisedOptions
        question = error.question
    }

    /// The failure of an interrupted command whose progress is saved.
    package static let interrupted = CommandFailure("interrupted; the same command goes on where it stopped")
}

extension CommandFailure: FileFailure {
    package static func reading(_ path: String, _ code: Int32) -> CommandFailure {
        CommandFailure(
            "cannot read \(path): \(String(cString: strerror(code)).lowercased()); check its name and permissions")
    }

    package static func writing(_ path: String, _ code: Int32) -> CommandFailure {
        CommandFailure("cannot write \(path): \(String(cString: strerror(code)).lowercased()); choose another place")
    }
}

/// Options that do not fit each other or their file. The command exits with 2.
package struct WrongUsage: Error {
    package let message: String

    package init(_ message: String) { self.message = message }
}
