/// What a node has counted while it wrote a dataset's table or graph. With `counts=true` it follows the file, so that nobody
/// has to read the dataset a second time.
package struct ExportCounts: Model {
    /// The JSON is filled up with spaces to this many bytes, so that a reader knows where the file ends.
    package static let length: Int = 8192
    /// So many of the longest names fit into ``length``.
    package static let mostAccounts: Int = 25
    static let note: String =
        "true: the file is followed by \(length) bytes of JSON, {madeUp, madeUpAccounts, doubtful, leftOut}: the rows flagged demo, "
        + "the first of their accounts, and the rows that the filters have left out, by reason. "
        + "A graph's also has follows, the number of its edges"

    package var madeUp: Int = 0
    package var madeUpAccounts: [String] = []
    package var doubtful: Int = 0
    package var leftOut: DatasetView.LeftOut = DatasetView.LeftOut()
    /// Only for a graph.
    package var follows: Int?

    package init() {}
}
