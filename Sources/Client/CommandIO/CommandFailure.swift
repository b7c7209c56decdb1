import Files
import Foundation

/// A command's failure, as one line with the cause and a remedy.
package struct CommandFailure: Error, Hashable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }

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
