import CXlsxWriter
import Files
import Foundation

/// Writes a workbook of one sheet. The library keeps one row in memory, and the others in a temporary file.
final class WorkbookWriter {
    /// `nil` once it is closed.
    private var workbook: UnsafeMutablePointer<lxw_workbook>?
    private let sheet: UnsafeMutablePointer<lxw_worksheet>
    private var dateFormats: [SheetDate.Form: UnsafeMutablePointer<lxw_format>] = [:]
    private let output: (file: ScratchFile, path: String)
    private var row: lxw_row_t = 0

    /// In characters. A date in a narrower column is shown as `###`.
    private static let columnWidth: Double = 20

    init(headings: [String], sheet name: String, scratchFolder: String) throws(TableError) {
        let file = try ScratchFile.temporary(in: scratchFolder)
        var options = lxw_workbook_options()
        options.constant_memory = 1
        var tmpdir = Array(scratchFolder.utf8CString)
        let workbook = tmpdir.withUnsafeMutableBufferPointer { folder in
            // Whether this pointer is mutable differs between versions of the library.
            options.tmpdir = .init(folder.baseAddress)
            return workbook_new_opt(file.path, &options)
        }
        guard let workbook, let sheet = workbook_add_worksheet(workbook, name) else {
            let failure = TableError.writing(scratchFolder, errno)
            lxw_workbook_free(workbook)
            unlink(file.path)
            throw failure
        }
        self.workbook = workbook
        self.sheet = sheet
        output = file
        for form in SheetDate.Form.allCases {
            dateFormats[form] = workbook_add_format(workbook)
            format_set_num_format(dateFormats[form], form.rawValue)
        }
        worksheet_set_column(sheet, 0, lxw_col_t(clamping: max(headings.count - 1, 0)), Self.columnWidth, nil)
        worksheet_freeze_panes(sheet, 1, 0)
        try add(headings.map { Cell($0) })
    }

    deinit {
        // Only closing releases the library's temporary file.
        if let workbook { workbook_close(workbook) }
        unlink(output.path)
    }

    func add(_ cells: [Cell]) throws(TableError) {
        precondition(workbook != nil, "no row is added after the end")
        guard row < TableLimits.sheetRows else {
            throw .tooLarge("a sheet of .xlsx holds at most \(TableLimits.sheetRows - 1) rows; write .csv instead")
        }
        for (column, cell) in cells.enumerated() where !cell.text.isEmpty {
            let status = write(cell, column: lxw_col_t(clamping: column))
            guard status != LXW_ERROR_MAX_STRING_LENGTH_EXCEEDED else {
                throw .tooLarge(
                    "a cell of .xlsx holds at most \(TableLimits.sheetCellCharacters) characters, and the one in row "
                        + "\(row + 1), column \(column + 1) has more; write .csv instead")
            }
            try check(status)
        }
        row += 1
    }

    func finish(_ write: ([UInt8]) async throws -> Void) async throws {
        // Nothing else uses the workbook while it is closed. Packing takes seconds, so it has a thread of its own.
        nonisolated(unsafe) let workbook = workbook.take()
        guard workbook != nil else { return }
        let status = await withCheckedContinuation { continuation in
            Thread.detachNewThread { continuation.resume(returning: workbook_close(workbook).rawValue) }
        }
        unlink(output.path)
        try check(lxw_error(status))
        var offset = 0
        while true {
            let bytes: [UInt8] = try output.file.read(TableLimits.blockBytes, at: offset)
            if bytes.isEmpty { return }
            offset += bytes.count
            try await write(bytes)
        }
    }

    private func check(_ status: lxw_error) throws(TableError) {
        guard status != LXW_NO_ERROR else { return }
        throw .local(
            "the workbook cannot be written in \(output.file.path) (\(String(cString: lxw_strerror(status)))); "
                + "check the free space, or write .csv instead")
    }

    private func write(_ cell: Cell, column: lxw_col_t) -> lxw_error {
        switch cell.kind {
        case .number:
            guard let number = Self.exactNumber(cell.text) else { break }
            return worksheet_write_number(sheet, row, column, number, nil)
        case .date:
            guard let date = SheetDate(iso: cell.text) else { break }
            return worksheet_write_number(sheet, row, column, date.serial, dateFormats[date.form])
        case .flag: return worksheet_write_boolean(sheet, row, column, cell.text.lowercased() == "true" ? 1 : 0, nil)
        case .text, .json: break
        }
        guard
            cell.text.utf8.count <= TableLimits.sheetCellCharacters
                || cell.text.utf16.count <= TableLimits.sheetCellCharacters
        else { return LXW_ERROR_MAX_STRING_LENGTH_EXCEEDED }
        return worksheet_write_string(sheet, row, column, SheetText.escaped(cell.text), nil)
    }

    /// `nil` for a whole number that a spreadsheet would round.
    private static func exactNumber(_ text: String) -> Double? {
        let isWhole = text.utf8.dropFirst().allSatisfy(\.isDigit)
        guard !isWhole || text.utf8.count(where: \.isDigit) <= AccountCell.exactDigits else { return nil }
        return Double(text).flatMap { $0.isFinite ? $0 : nil }
    }
}
