import AnswerRules
import Values

/// The column `groups` of a dataset with several sources.
///
/// A row's cell begins as the dataset's file has it. The first whole reading of a source takes the place of what the
/// file has said about that source.
package struct GroupColumn: Sendable {
    private let group: DatasetGroup
    private let titles: GroupTitles
    /// For each title of the file, the position of the source that it names.
    private let filedPositions: [Int?]
    /// The titles of the file, with those empty that no row shows any more.
    let filedTitlesInUse: [String]

    /// `nil` if the dataset has no such column.
    package init?(of group: DatasetGroup?) {
        guard let group, group.areSeveral else { return nil }
        let titles: GroupTitles = group.titles
        let positions: [Int?] = group.filedTitles.map(titles.position)
        let unread: [Int] = group.sources.indices.filter { group.sources[$0].renewedAt == nil }
        // A title that names no source may be that of one whose title is not known yet, or has changed.
        let keepsUnknown: Bool = unread.contains { !positions.contains($0) }
        self.group = group
        self.titles = titles
        filedPositions = positions
        filedTitlesInUse = zip(group.filedTitles, positions).map { title, position in
            position.map(unread.contains) ?? keepsUnknown ? title : ""
        }
    }

    /// Every title that a cell can have, in the order of the sources.
    package var allTitles: [String] {
        zip(group.sources, titles.all).filter { !$0.0.title.isEmpty }.map(\.1)
            + unknownTitles(among: Array(filedPositions.indices))
    }

    /// - Parameters:
    ///   - listed: see ``PrivateFacts/groups``.
    ///   - filed: the positions of the row's titles in ``DatasetGroup/filedTitles``.
    ///   - ties: the account's ties with the senders, some of which may own a source.
    package func cell(listed: [Int], filed: [Int], ties: Ties? = nil, senders: Senders? = nil) -> String {
        let filed: [Int] = filed.filter(filedPositions.indices.contains)
        let known: String = titles.cell { position in
            let source: DatasetGroup.Source = group.sources[position]
            let standing = GroupMembership.Standing(
                listing: listed.contains(source.key) ? .listed : source.renewedAt == nil ? .notReached : .missing,
                ownerTies: source.title.isEmpty ? .unavailable : .init(ties, of: source.kind, senders: senders))
            return standing.isNamed(wasNamed: filed.contains { filedPositions[$0] == position })
        }
        return ((known.isEmpty ? [] : [known]) + unknownTitles(among: filed)).joined(separator: GroupTitles.separator)
    }

    private func unknownTitles(among filed: [Int]) -> [String] {
        filed.filter { filedPositions[$0] == nil }.map { filedTitlesInUse[$0] }.filter { !$0.isEmpty }
    }
}

extension GroupMembership.OwnerTies {
    /// What an account's ties with a dataset's senders say about a group on Bluesky.
    package init(_ ties: Ties?, of group: AccountGroup.Kind, senders: Senders?) {
        self =
            senders?.position(ofOwnerOf: group, on: .bluesky).map { Self(ties, of: group, ownerAt: $0) } ?? .unavailable
    }
}

extension DatasetTerms {
    /// Whether each group is the followers or the follows of a sender, and none was refused. An account's ties then show
    /// whether it is a member, even if the reading did not reach it.
    package var doTiesShowMembership: Bool {
        group?.sources.allSatisfy {
            $0.ending != .refused && senders?.position(ofOwnerOf: $0.kind, on: .bluesky) != nil
        } == true
    }
}
