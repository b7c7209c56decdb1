/// Compares the entries that a platform has shown of a list with its own count of them.
package enum ListLength {
    /// Lists are normally a few per cent below the count, and small ones more.
    ///
    /// `lists.js` has the same rule, and `Tests/Fixtures/Rules/short-lists.json` has the cases for both.
    package static func isCutShort(shown: Int, counted: Int) -> Bool {
        4 * shown < 3 * min(counted, .max / 3) && counted - shown >= 10
    }
}
