import Files
import Values

/// Links cells of a sheet to their accounts' profiles. The links wait in temporary files.
///
/// A cell links only to the account that it spells, so that its text and its link agree when the sheet is read again.
final class ProfileLinks {
    /// Excel's limit for one sheet.
    static let most: Int = 65_530

    private static let office: String = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"

    /// The `hyperlink` elements for the sheet, and the `Relationship` elements that have their addresses.
    let elements: ScratchFile, relations: ScratchFile
    private(set) var count: Int = 0
    private let room: Int
    private let prefix: String
    private let idPrefix: String

    /// - Parameters:
    ///   - existing: the number of links that the sheet has.
    ///   - prefix: that of the sheet's namespace.
    ///   - idPrefix: what no id of the sheet's relationships begins with.
    init(besides existing: Int = 0, prefix: String = "", idPrefix: String = "rId", in folder: String) throws(TableError)
    {
        elements = try .nameless(in: folder)
        relations = try .nameless(in: folder)
        room = Self.most - existing
        self.prefix = prefix
        self.idPrefix = idPrefix
    }

    /// - Returns: `false` if the sheet has no room for another link.
    func add(_ name: ScreenName, at place: String) throws(TableError) -> Bool {
        guard count < room else { return false }
        count += 1
        let id: String = idPrefix + String(count)
        let link = KeptTag(
            name: prefix + "hyperlink", attributes: [("xmlns:r", Self.office), ("ref", place), ("r:id", id)])
        let relation = KeptTag(
            name: "Relationship",
            attributes: [
                ("Id", id), ("Type", Self.office + "/hyperlink"), ("Target", Self.address(of: name)),
                ("TargetMode", "External"),
            ])
        try elements.write(link.bytes(isEmpty: true))
        try relations.write(relation.bytes(isEmpty: true))
        return true
    }

    private static func address(of name: ScreenName) -> String {
        switch name.platform {
        case .x: "https://x.com/" + name.folded
        case .bluesky: "https://bsky.app/profile/" + name.folded
        }
    }
}

/// Finds the cells of a new answer table that get a link.
struct LinkedColumns {
    private let accounts: [Int]
    private let names: [Int]
    private let flags: [Int]

    /// - Parameter accounts: the owner's columns of accounts, in the order of their answers.
    init(accounts: [Int], headings: [String]) {
        func last(_ column: AnswerColumn) -> [Int] {
            headings.indices.filter { headings[$0].hasSuffix(column.rawValue) }.suffix(max(accounts.count, 1))
        }
        self.accounts = accounts
        names = last(.currentName)
        flags = last(.flags)
    }

    /// For each account that was found and is not doubtful: its own cell if that has its current name, and else the
    /// cell of `currentName`.
    func links(in cells: [Cell]) -> [Int: ScreenName] {
        func text(_ columns: [Int], _ index: Int) -> String {
            columns.dropFirst(index).first.flatMap { cells.dropFirst($0).first?.text } ?? ""
        }
        var links: [Int: ScreenName] = [:]
        for (index, column) in names.enumerated() where !text(flags, index).contains(AnswerFlag.doubtful.rawValue) {
            guard let name = ScreenName(text(names, index)), !name.isID else { continue }
            links[ScreenName(typed: text(accounts, index)) == name ? accounts[index] : column] = name
        }
        return links
    }
}
