import Files

/// Replaces a range of bytes.
struct Edit {
    let span: Range<Int>
    let bytes: [UInt8]
}

extension Edit {
    /// Writes a changed tag over the one that it was read from.
    init(replacing tag: KeptTag, in part: ScratchFile) throws(TableError) {
        let isEmpty: Bool = try part.read(1, at: tag.span.upperBound - 2) == [UInt8(ascii: "/")]
        self.init(span: tag.span, bytes: tag.bytes(isEmpty: isEmpty))
    }
}

/// Copies a part of a workbook with edits, in bounded memory.
final class EditedPart {
    private let old: ScratchFile
    private let new: ScratchFile
    private var position: Int = 0
    private var waiting: [UInt8] = []

    init(_ old: ScratchFile, in folder: String) throws(TableError) {
        // Edits are in UTF-8, and this would be UTF-16.
        guard try !old.read(4, at: 0).contains(0) else { throw SheetEditor.unusual }
        self.old = old
        new = try .nameless(in: folder)
    }

    /// Applies an edit that lies behind all earlier ones.
    func apply(_ edit: Edit) throws(TableError) {
        while position < edit.span.lowerBound {
            let count: Int = min(edit.span.lowerBound - position, TableLimits.blockBytes)
            waiting += try old.read(count, at: position)
            position += count
            if waiting.count >= TableLimits.blockBytes { try new.write(exchange(&waiting, with: [])) }
        }
        waiting += edit.bytes
        position = max(position, edit.span.upperBound)
    }

    /// Applies the last edits, which may be in any order, and copies the rest.
    func finish(with edits: [Edit] = []) throws(TableError) -> ScratchFile {
        for edit in edits.sorted(by: { $0.span.lowerBound < $1.span.lowerBound }) { try apply(edit) }
        try apply(Edit(span: old.size..<old.size, bytes: []))
        try new.write(waiting)
        return new
    }
}
