import Foundation

/// The data folder of a command that names none.
package struct DefaultFolder: Sendable {
    package static let local: String = "./dmcheck-data"

    /// The folder that `start --open` uses wherever it is started; `nil` for a user without a home.
    private let personal: String?
    private let exists: @Sendable (String) -> Bool

    package init(
        environment: [String: String],
        exists: @escaping @Sendable (String) -> Bool = { FileManager.default.fileExists(atPath: $0) }
    ) {
        let paths: [String: String] = environment.filter { $0.value.hasPrefix("/") }
        personal = (paths["XDG_DATA_HOME"] ?? paths["HOME"].map { "\($0)/.local/share" }).map { "\($0)/dmcheck" }
        self.exists = exists
    }

    /// The folder for `start --open`, which makes it if it is missing.
    package var forConsole: String { exists(Self.local) ? Self.local : personal ?? Self.local }

    /// The folder for every other command.
    package var found: String { exists(forConsole) ? forConsole : Self.local }
}
