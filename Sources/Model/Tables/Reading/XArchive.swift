import Files
import Foundation

/// Reads the ZIP archive in which X exports a user's data. Its two lists, `following.js` and `follower.js`, are
/// selected with `--sheet`.
package struct XArchive {
    /// The maximum number of files per list, which is far more than the largest dataset needs. There is a limit because
    /// each lookup scans all file names in the archive.
    private static let mostParts: Int = 1000

    private let archive: Archive
    /// A long list continues in `following-part1.js` and so on.
    private let lists: [(name: String, parts: [String])]

    /// `nil` for another kind of ZIP file.
    init?(_ archive: Archive) {
        self.archive = archive
        lists = ["following", "follower"].compactMap { stem in
            var parts: [String] = []
            while parts.count < Self.mostParts,
                let part = archive.path(ofFile: stem + (parts.isEmpty ? ".js" : "-part\(parts.count).js"))
            {
                parts.append(part)
            }
            return parts.isEmpty ? nil : (stem + ".js", parts)
        }
        if lists.isEmpty { return nil }
    }

    /// A small archive with only the lists of the X archive at `path`; `nil` for any other file, and for a pipe.
    ///
    /// With its pictures and videos, an archive can have many gigabytes. So it is neither copied nor uploaded. The same
    /// lists always give the same bytes.
    ///
    /// - Parameter path: `-` is standard input.
    package static func lists(at path: String, scratchFolder folder: String) async throws -> ScratchFile? {
        let name: String = path == "-" ? "/dev/stdin" : path
        var status = stat()
        guard stat(name, &status) == 0, status.st_mode & S_IFMT == S_IFREG, let file = try? ScratchFile.reading(name),
            (try? file.read(2, at: 0)) == Array("PK".utf8), let archive = try? Archive(file),
            let found = XArchive(archive)
        else { return nil }
        var parts: [Archive.Part] = []
        for part in found.lists.flatMap(\.parts) { parts.append((part, try await archive.unpack(part, in: folder))) }
        let small: ScratchFile = try .nameless(in: folder)
        try await Archive.pack(parts, scratchFolder: folder) { try small.write($0) }
        return small
    }

    func read(_ options: ReadingOptions, each: (TableLayout, [TableRow]) async throws -> Void) async throws
        -> TableLayout
    {
        // Find the lists that have rows. Reading all their files also detects damage before the first row is returned.
        var filled: [String] = []
        for list in lists {
            var hasRows: Bool = false
            for part in list.parts { try await archive.read(part) { hasRows = hasRows || $0.contains(.openBrace) } }
            if hasRows { filled.append(list.name) }
        }
        guard let wanted = options.choices.sheet?.lowercased() ?? filled.first else { throw TableError.empty }
        guard let list = lists.first(where: { wanted.contains($0.name.dropLast(".js".count)) }) else {
            throw TableError(
                "the X archive has no list \(TableError.quoted(wanted)), only \(TableError.listing(lists.map(\.name)))",
                field: "sheet", remedy: Remedy(if: "you mean the first", use: "--sheet \(lists[0].name)"))
        }
        var textOptions: ReadingOptions = options
        textOptions.choices.sheet = nil
        var table = try TextTable(textOptions)
        for part in list.parts {
            // Each file is JavaScript that assigns an array to a variable. Keep the assignment only in the first file,
            // where it identifies the format.
            var isBeforeArray: Bool = part != list.parts.first
            try await archive.read(part, pieceBytes: TableLimits.pieceBytes) { piece in
                try table.push(piece.drop { isBeforeArray && $0 != .openBracket })
                isBeforeArray = false
                while let rows = try table.nextRows() { try await each(table.layout, rows) }
            }
        }
        try table.end()
        while let rows = try table.nextRows() { try await each(table.layout, rows) }
        var layout: TableLayout = table.layout
        layout.notes.sheet = list.name
        layout.notes.otherSheets = filled.filter { $0 != list.name }
        layout.notes.hints.append("it is an X archive, and the accounts are those of \(list.name)")
        layout.shape.obstacle = "it is an X archive"
        return layout
    }
}
