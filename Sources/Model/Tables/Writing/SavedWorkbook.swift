import Files

extension OpenFile where Failure == TableError {
    /// Whether the file is a workbook that a spreadsheet program has saved. It then has a part that ``WorkbookWriter``
    /// never writes, and may have colours, comments and formulas.
    package var isSavedBySpreadsheet: Bool {
        guard let archive = try? Archive(self) else { return false }
        return ["docProps/app.xml", "xl/sharedStrings.xml"].contains(where: archive.contains)
    }
}
