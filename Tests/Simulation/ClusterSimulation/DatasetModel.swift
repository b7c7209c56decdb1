import ShardMessages
import Values

/// What the operators of a run have asked of datasets, and so what a reader may see.
final class DatasetModel {
    /// One file that was brought.
    final class Upload {
        let record: DatasetRecord
        let rows: [DatasetRow]
        /// When it began, and when all shards had added its accounts.
        let began: Duration
        var adopted: Duration?

        init(record: DatasetRecord, rows: [DatasetRow], began: Duration) {
            self.record = record
            self.rows = rows
            self.began = began
        }
    }

    /// The uploads that one name has stood for, in order; `nil` for none. Only one operator changes it.
    final class Entry {
        let name: DatasetName
        private(set) var states: [Upload?] = [nil]
        /// The last state that was acknowledged. Later ones are asked for.
        private(set) var settled = 0

        fileprivate init(name: DatasetName) { self.name = name }

        var current: Upload? { states[settled] }

        func expect(_ state: Upload?) { states.append(state) }
        func settle() { settled = states.count - 1 }
    }

    /// The deletion of a user.
    final class Deletion {
        let sent: Duration
        var acknowledged: Duration?
        /// Whether a lost call may repeat it at any later time.
        var mayRecur = false

        fileprivate init(sent: Duration) { self.sent = sent }
    }

    private static let prefix = "member"
    /// So few that accounts stand in several rows and datasets.
    static let members = (0..<120).compactMap { ScreenName("\(prefix)\($0)") }

    static func isMember(_ name: ScreenName) -> Bool { name.folded.hasPrefix(prefix) }

    private(set) var entries: [Entry] = []
    private var deletions: [ScreenName: [Deletion]] = [:]

    var everDeleted: Set<ScreenName> { Set(deletions.keys) }

    func newEntry() -> Entry {
        guard let name = DatasetName("sheet\(entries.count)") else { preconditionFailure("the name is valid") }
        entries.append(Entry(name: name))
        return entries[entries.count - 1]
    }

    func beginDeletion(of name: ScreenName, at time: Duration) -> Deletion {
        let deletion = Deletion(sent: time)
        deletions[name, default: []].append(deletion)
        return deletion
    }

    /// The first fault of a table whose reading began at `start`, if it has one.
    func fault(in table: [AnsweredRow], of upload: Upload, readFrom start: Duration) -> String? {
        var rest = table[...]
        for row in upload.rows {
            let deletions = row.user.flatMap { self.deletions[$0.screenName] } ?? []
            guard let found = rest.first, found.number == row.number else {
                if deletions.contains(where: { $0.mayRecur || $0.acknowledged ?? upload.began >= upload.began }) {
                    continue
                }
                return "row \(row.number) is missing or out of place"
            }
            rest.removeFirst()
            if found.cells != row.cells || found.answer?.user.screenName != row.user?.screenName {
                return "row \(row.number) has other cells or another account"
            }
            if deletions.contains(where: { $0.sent > upload.adopted ?? start && $0.acknowledged ?? start < start }) {
                return "row \(row.number) has outlived its deleted user"
            }
        }
        return rest.first.map { "row \($0.number) is repeated, out of place or was never brought" }
    }
}
