import CSQLite
import Files

/// A failure of the store. Its description tells the operator what to do.
@usableFromInline
package enum StoreError: Error, Hashable, Sendable {
    /// The disk has no room left.
    case diskFull(file: String)
    /// The file or its folder cannot be written.
    case readOnly(file: String)
    /// Another process uses the file.
    case locked(file: String)
    /// The file is corrupt or is not a database.
    case corrupt(file: String, detail: String)
    /// The file cannot be opened.
    case cannotOpen(file: String, detail: String)
    /// The file is intact but belongs to another cluster, node, shard or program.
    case foreign(file: String, detail: String)
    /// The file was written by a later version of the program.
    case tooNew(file: String, version: Int)
    /// The operating system reported an I/O error.
    case failedIO(file: String, detail: String)
    /// The database refused a statement, which is a bug in this program.
    case refused(file: String, detail: String)
}

extension StoreError: CustomStringConvertible {
    /// What is wrong, and what to do.
    @usableFromInline
    package var description: String {
        switch self {
        case .diskFull(let file):
            "no space is left on the disk that holds \(file): free some, then start the node again"
        case .readOnly(let file):
            "\(file) cannot be written: give the node's user write access to the file and its folder, then start again"
        case .locked(let file):
            "\(file) is in use by another process: stop that process, or start with another data folder"
        case .corrupt(let file, let detail): "\(file) is damaged (\(detail)): \(Self.remedy(forDamaged: file))"
        case .cannotOpen(let file, let detail):
            "\(file) cannot be opened (\(detail)): check that the path exists and that the node's user may read and write it"
        case .foreign(let file, let detail):
            "\(file) does not belong here (\(detail)): start with the data folder that it came from"
        case .tooNew(let file, let version):
            "\(file) has format \(version), which this program does not know: start the version that wrote it, or a later one"
        case .failedIO(let file, let detail):
            "reading or writing \(file) failed (\(detail)): check the disk, then start the node again"
        case .refused(let file, let detail):
            "the database refused a statement on \(file) (\(detail)): this is a bug, please report it"
        }
    }

    /// The way back that loses least, for a node that cannot copy the file from others.
    private static func remedy(forDamaged file: String) -> String {
        if file.hasSuffix(PageChecksums.suffix) {
            return "stop the node, delete that file and start the node again; the database then counts as right "
                + "without proof, so use a backup instead if it may be damaged too"
        }
        let restore: String = "restore a backup with dmcheck restore"
        guard file.hasSuffix("/node.db-wal") else { return "if no other node has a good copy, \(restore)" }
        return "if no other node has a good copy, run dmcheck shard recover --accept-data-loss --data "
            + "\(StoreFile.folder(of: file)), which can lose all writes since the log's last checkpoint; "
            + "if that fails, \(restore)"
    }

    /// `SQLITE_IOERR_SHMSIZE`, a macro that Swift does not import.
    private static let sharedMemorySize = SQLITE_IOERR | 19 << 8

    /// `SQLITE_IOERR_SHORT_READ`. The missing bytes are filled with zeros.
    static let shortRead: Int32 = SQLITE_IOERR | 2 << 8
    /// The result code for a page that does not match its checksum. SQLite does not use this code itself. With
    /// `SQLITE_IOERR` or `SQLITE_CORRUPT`, a failed query would also roll back the open transaction, which contains
    /// entries that have been applied.
    static let wrongChecksum: Int32 = SQLITE_FORMAT
    /// A kind of ``wrongChecksum``: the page is right, and its stored checksum is wrong.
    static let damagedChecksum: Int32 = wrongChecksum | 1 << 8

    /// Converts an SQLite result code.
    init(code: Int32, message: String, file: String) {
        self =
            switch code & 0xFF {
            case SQLITE_FULL: .diskFull(file: file)
            // The WAL index could not grow. It is a memory-mapped file on the same disk.
            case SQLITE_IOERR where code == Self.sharedMemorySize: .diskFull(file: file)
            // `SQLITE_IOERR_CORRUPTFS`: the disk cannot read a sector.
            case SQLITE_IOERR where code >> 8 == 33: .corrupt(file: file, detail: message)
            case SQLITE_READONLY, SQLITE_PERM: .readOnly(file: file)
            case SQLITE_BUSY, SQLITE_LOCKED, SQLITE_PROTOCOL: .locked(file: file)
            case Self.wrongChecksum where code == Self.damagedChecksum:
                .corrupt(file: file + PageChecksums.suffix, detail: "the checksum of a page is wrong")
            case Self.wrongChecksum: .corrupt(file: file, detail: "a page does not match its checksum")
            case SQLITE_CORRUPT, SQLITE_NOTADB: .corrupt(file: file, detail: message)
            case SQLITE_CANTOPEN: .cannotOpen(file: file, detail: message)
            case SQLITE_IOERR: .failedIO(file: file, detail: "\(message), code \(code)")
            default: .refused(file: file, detail: "\(message), code \(code)")
            }
    }
}
