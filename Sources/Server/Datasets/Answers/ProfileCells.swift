import API
import Foundation
import HTTPServer
import Tables
import Values

/// A profile on its way from a report, through a shard, into the cells of an answer table.
extension AccountProfile {
    /// Reads the member `profile` of a result. A wrong field is left out, so that no bio can cost a verdict.
    package init(_ json: ParsedJSON) {
        self.init(text: { json.member($0.rawValue)?.string }, count: { json.member($0.rawValue)?.number?.integer })
    }

    /// The text that a shard keeps: the JSON of the model. That is a stored format.
    package var stored: String? {
        bounded.flatMap { try? JSONCoding.encode($0) }.map { String(decoding: $0, as: UTF8.self) }
    }

    package init?(stored: String) {
        guard !stored.isEmpty, let document = try? JSONDocument(parsing: Array(stored.utf8)) else { return nil }
        self.init(document.root)
    }

    /// Reads the cells of an earlier answer table; `nil` if all are empty.
    package init?(cells: [String]) {
        guard cells.contains(where: { !$0.isEmpty }) else { return nil }
        let text = Dictionary(uniqueKeysWithValues: zip(ProfileField.allCases, cells))
        self.init(text: { text[$0] }, count: { text[$0].flatMap { Int($0) } })
    }
}
