/// What the file `node.damaged` says about `node.db`.
///
/// The file holds one line, `FILE: DETAIL`, which operators and earlier releases read too. Only this type knows its wording.
package struct DamageMarker: Hashable, Sendable, CustomStringConvertible {
    package enum State: Hashable, Sendable {
        case damagedLog
        /// The log itself may be intact.
        case damagedChecksums
        /// A recovery has opened a log that had lost its end, and was then refused or interrupted.
        case unfinishedRecovery
    }

    /// The line is a stored format: never reword it.
    package static let unfinishedRecovery: DamageMarker = DamageMarker(file: "node.db-wal", detail: storedUnfinished)
    static let storedUnfinished: String = "it has lost transactions, and its recovery is not complete"

    package let state: State
    /// The line in the file.
    package let description: String

    package init(line: String) {
        description = line
        if line.hasSuffix(Self.storedUnfinished) {
            state = .unfinishedRecovery
        } else {
            state = line.contains("node.db-sums: ") ? .damagedChecksums : .damagedLog
        }
    }

    init(file: String, detail: String) { self.init(line: "\(file): \(detail)") }

    /// The folder's marker; `nil` if it has none.
    static func read(in folder: DataFolder) throws -> DamageMarker? {
        try PrivateFile.read(folder.damageMarker).map { DamageMarker(line: String(decoding: $0, as: UTF8.self)) }
    }

    func write(in folder: DataFolder) throws { try PrivateFile.write(description.utf8, to: folder.damageMarker) }
}
