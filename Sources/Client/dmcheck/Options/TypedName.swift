import ShardMessages
import Tables
import Values

/// Cleans the names that people type or paste.
enum TypedName {
    /// The name in `@name`, in a profile's address or between blanks. Any other text stays, for the node to refuse.
    @Sendable static func plain(_ text: String) -> String {
        ScreenName(text) != nil ? text : ScreenName(typed: text)?.folded ?? text
    }

    /// The same for the beginning of a name.
    @Sendable static func prefix(_ text: String) -> String {
        ScreenName(typed: text)?.folded ?? String(text.filter { !$0.isWhitespace }.trimmingPrefix("@"))
    }
}
