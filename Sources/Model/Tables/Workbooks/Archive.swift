import CZip
import Files
import Foundation

/// The ZIP archive of a workbook. Its parts are unpacked piece by piece.
final class Archive {
    private let archive: OpaquePointer
    private let size: Int

    static let damaged: TableError = TableError(
        "the workbook or ZIP archive is damaged or cut off; download it again, or save it again as .xlsx or CSV")

    init(_ file: ScratchFile) throws(TableError) {
        // The library closes the descriptor that it is given.
        let copy = fcntl(file.number, F_DUPFD_CLOEXEC, 0)
        guard let archive = zip_fdopen(copy, 0, nil) else {
            close(copy)
            throw Self.damaged
        }
        self.archive = archive
        size = file.size
    }

    deinit { zip_discard(archive) }

    func contains(_ path: String) -> Bool { zip_name_locate(archive, path, zip_flags_t(ZIP_FL_NOCASE)) >= 0 }

    /// The path of a file with this name in any folder.
    func path(ofFile name: String) -> String? {
        let index: zip_int64_t = zip_name_locate(archive, name, zip_flags_t(ZIP_FL_NODIR))
        return index < 0 ? nil : zip_get_name(archive, zip_uint64_t(index), 0).map { String(cString: $0) }
    }

    /// Calls `each` with the pieces of a part. The checksum is compared at the end.
    func read(_ path: String, pieceBytes: Int = TableLimits.blockBytes, each: ([UInt8]) async throws -> Void)
        async throws
    {
        var facts = zip_stat_t()
        guard zip_stat(archive, path, zip_flags_t(ZIP_FL_NOCASE), &facts) == 0 else { throw Self.damaged }
        let packed = min(Int(clamping: facts.comp_size), size)
        try TableLimits.check(unpacked: Int(clamping: facts.size), packed: packed)
        guard let part = zip_fopen_index(archive, facts.index, 0) else { throw Self.damaged }
        defer { zip_fclose(part) }
        var unpacked = 0
        while true {
            var count = 0
            let piece = [UInt8](unsafeUninitializedCapacity: pieceBytes) { buffer, filled in
                guard let start = buffer.baseAddress else { return }
                count = Int(zip_fread(part, start, zip_uint64_t(pieceBytes)))
                filled = max(count, 0)
            }
            guard count >= 0 else { throw Self.damaged }
            if count == 0 { return }
            // Check the actual size too, because the size in the archive's directory can be false.
            unpacked += count
            try TableLimits.check(unpacked: unpacked, packed: packed)
            try await each(piece)
            guard unpacked % TableLimits.batchBytes < count else { continue }
            try Task.checkCancellation()
            await Task.yield()
        }
    }

    /// Parses a part, and calls `afterPiece` whenever a few rows may have been read.
    func parse(_ path: String, with handler: any XMLHandler, afterPiece: () async throws -> Void = {}) async throws {
        let stream = try XMLStream(handler)
        try await read(path, pieceBytes: TableLimits.pieceBytes) { piece in
            try stream.push(piece, isLast: false)
            try await afterPiece()
        }
        try stream.push([], isLast: true)
    }

    /// The unpacked part in a temporary file.
    func unpack(_ path: String, in folder: String) async throws -> ScratchFile {
        let file: ScratchFile = try .nameless(in: folder)
        try await read(path) { try file.write($0) }
        return file
    }

    /// Whether a part has these bytes. Searching for a tag's name is much faster than parsing.
    func mentions(_ text: String, in path: String) async throws -> Bool {
        let name = Data(text.utf8)
        var searched = Data()
        var isFound: Bool = false
        try await read(path) { piece in
            searched = Data(searched.suffix(name.count)) + piece
            isFound = isFound || searched.range(of: name) != nil
        }
        return isFound
    }

    /// Calls `each` with every start tag of a part.
    func tags(in path: String, each: @escaping (XMLTag) throws(TableError) -> Void) async throws {
        try await parse(path, with: TagHandler(each))
    }
}

extension Archive {
    typealias Part = (path: String, file: ScratchFile)

    /// zlib's default compression level. libzip's default takes twice as long, and saves only about 1 %.
    private static let compression: UInt32 = 6
    /// 1 January 1980 in the format of ZIP. The parts of a new archive have this date, as in Excel's, so that the same
    /// parts give the same bytes.
    private static let firstDay: UInt16 = 0x21

    /// Writes an archive with these parts, and with all others of `original` as they are.
    static func pack(
        _ parts: [(path: String, file: ScratchFile)], over original: ScratchFile? = nil, scratchFolder folder: String,
        to write: ([UInt8]) async throws -> Void
    ) async throws {
        // libzip writes an archive by replacing the file at a path, so this temporary file needs a name.
        let (copy, path): (ScratchFile, String) = try ScratchFile.temporary(in: folder)
        defer { unlink(path) }
        try await original?.pieces { try copy.write($0) }
        // Packing takes seconds, so it has a thread of its own.
        let failure: String? = await withCheckedContinuation { continuation in
            Thread.detachNewThread { continuation.resume(returning: add(parts, to: path, isNew: original == nil)) }
        }
        if let failure {
            throw TableError.local(
                "the workbook cannot be written in \(folder) (\(failure)); check the free space, or write .csv instead")
        }
        let packed: ScratchFile = try .reading(path)
        unlink(path)
        try await packed.pieces(each: write)
    }

    /// Adds or replaces parts in the archive at `path`. Returns an error message, or `nil` on success.
    private static func add(_ parts: [(path: String, file: ScratchFile)], to path: String, isNew: Bool) -> String? {
        guard let archive = zip_open(path, isNew ? ZIP_CREATE | ZIP_TRUNCATE : 0, nil) else {
            return "it does not open"
        }
        let areAdded: Bool = parts.allSatisfy { part in
            // The library closes the stream that it is given.
            guard let stream = fdopen(fcntl(part.file.number, F_DUPFD_CLOEXEC, 0), "rb") else { return false }
            rewind(stream)
            guard let source = zip_source_filep(archive, stream, 0, zip_int64_t(part.file.size)) else {
                fclose(stream)
                return false
            }
            let old: zip_int64_t = zip_name_locate(archive, part.path, zip_flags_t(ZIP_FL_NOCASE))
            let index: zip_int64_t =
                old < 0
                ? zip_file_add(archive, part.path, source, 0)
                : zip_file_replace(archive, zip_uint64_t(old), source, 0) == 0 ? old : -1
            if index < 0 { zip_source_free(source) }
            return index >= 0
                && zip_set_file_compression(archive, zip_uint64_t(index), ZIP_CM_DEFLATE, compression) == 0
                && (!isNew || zip_file_set_dostime(archive, zip_uint64_t(index), 0, firstDay, 0) == 0)
        }
        if areAdded, zip_close(archive) == 0 { return nil }
        defer { zip_discard(archive) }
        return String(cString: zip_strerror(archive))
    }
}

extension OpenFile where Failure == TableError {
    /// Parses an unpacked part.
    func parse(with handler: any XMLHandler) async throws {
        let stream = try XMLStream(handler)
        try await pieces { try stream.push($0, isLast: false) }
        try stream.push([], isLast: true)
    }
}
