import Files
import Values

/// Links the accounts of new rows to their profiles, in a sheet whose other accounts have links.
final class NewLinks: XMLHandler {
    private let column: Int
    private let modelLines: [Int]
    private var count: Int = 0
    private var isListLinked: Bool = false
    /// The lines below the last account whose cell has a link already.
    private var linkedLines: [ClosedRange<Int>] = []
    private var prefix: String = ""
    /// Where the sheet's last link ends.
    private var end: Int = 0
    private var added: (links: ProfileLinks, relations: ScratchFile, path: String, end: Int)?

    init(column: Int, like end: ListEnd) {
        self.column = column
        modelLines = end.accounts.map(\.line)
    }

    func start(_ tag: XMLTag) {
        guard tag.isCalled("hyperlink") else { return }
        count += 1
        guard let range = tag.kept.range, range.columns.contains(column) else { return }
        if range.rows.upperBound > modelLines.last ?? 0, count <= ProfileLinks.most { linkedLines.append(range.rows) }
        guard range.columns == column...column, tag["id"] != nil else { return }
        if modelLines.contains(range.rows.lowerBound) { (isListLinked, prefix) = (true, tag.kept.prefix) }
    }

    func end(_ tag: XMLTag) { if tag.isCalled("hyperlink") { end = tag.span.upperBound } }
    func text(_ bytes: UnsafeRawBufferPointer) {}

    /// Call it when the sheet is parsed.
    func prepare(sheet: String, in archive: Archive, folder: String) async throws {
        let path: String = Workbook.relationsPath(of: sheet)
        guard isListLinked, archive.contains(path) else { return }
        let relations: ScratchFile = try await archive.unpack(path, in: folder)
        var last: KeptTag?
        var round: Int = 0
        var isStrict: Bool = false
        try await relations.parse(
            with: TagHandler { tag in
                guard tag.isCalled("Relationship"), let id = tag["Id"] else { return }
                last = tag.kept
                if tag["Type"]?.hasPrefix(Self.strictNamespace) == true { isStrict = true }
                if id.hasPrefix(Self.idStem) {
                    round = max(round, Int(Int32(id.dropFirst(Self.idStem.count).prefix { $0 != "_" }) ?? 0))
                }
            })
        guard let last, last.prefix.isEmpty, try !relations.read(4, at: 0).contains(0) else { return }
        guard !isStrict else { return }
        let links = try ProfileLinks(
            besides: count, prefix: prefix, idPrefix: "\(Self.idStem)\(round + 1)_", in: folder)
        added = (links, relations, path, last.span.lowerBound)
    }

    /// A workbook in the format Strict Open XML has other namespaces than those that ``ProfileLinks`` writes.
    private static let strictNamespace: String = "http://purl.oclc.org/ooxml/"
    /// Each update numbers its relationships anew: `profile1_1`, `profile1_2`, and next time `profile2_1`.
    private static let idStem: String = "profile"

    func add(_ cells: [PlacedCell], line: Int) throws(TableError) {
        guard let links = added?.links, let text = cells.first(where: { $0.column == column })?.cell.text,
            let name = ScreenName(typed: text), !name.isID, !linkedLines.contains(where: { $0.contains(line) })
        else { return }
        _ = try links.add(name, at: "\(column.columnLetters)\(line)")
    }

    /// The edit of the sheet, and its new relationships; `nil` if no link was added. Excel's limit bounds their size.
    func changes(in folder: String) throws(TableError) -> (edit: Edit, relations: Archive.Part)? {
        guard let (links, old, path, place) = added, links.count > 0 else { return nil }
        let relations = Edit(span: place..<place, bytes: try links.relations.read(links.relations.size, at: 0))
        return (
            Edit(span: end..<end, bytes: try links.elements.read(links.elements.size, at: 0)),
            (path, try EditedPart(old, in: folder).finish(with: [relations]))
        )
    }
}
