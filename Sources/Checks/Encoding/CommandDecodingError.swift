/// Why bytes cannot be decoded.
///
/// For a log entry, the replica halts, because skipping the entry would make replicas diverge. For a call from another
/// node, the call is refused. ``description`` is worded for log entries.
package enum CommandDecodingError: Error, Hashable, Sendable {
    /// Written by a later version of the program.
    case unknownVersion(UInt32)
    /// A command that this version does not know; between nodes also a query, an answer or an outcome.
    case unknownCommand
    /// The message or one of its fields is invalid.
    case malformed(String)
}

extension CommandDecodingError: CustomStringConvertible {
    /// What is wrong, and what to do.
    package var description: String {
        switch self {
        case .unknownVersion(let version):
            "the log holds a command of version \(version): start the version of the program that wrote it, or a later one"
        case .unknownCommand:
            "the log holds a command that this program does not know: start the version that wrote it, or a later one"
        case .malformed(let detail):
            "the log holds an entry that cannot be read (\(detail)): let this node join again under a new name"
        }
    }
}
