import CSQLite

/// A SQLite file system ("VFS") that joins consecutive writes to a write-ahead file. Otherwise it is the default one.
///
/// SQLite makes two system calls for each page of a commit. With this, it makes one for several pages. The bytes reach
/// the file before any other use of it, such as a sync. So the connection must use `synchronous=FULL`: without the sync,
/// the end of a commit would stay in memory. It must also be the only writer. See https://sqlite.org/vfs.html.
final class BatchedWrites {
    private typealias File = UnsafeMutablePointer<sqlite3_file>

    /// The name for `sqlite3_open_v2`. The first use registers the file system.
    static let fileSystem: String = {
        let name: StaticString = "dmcheck-batched-writes"
        let system = UnsafeMutablePointer<sqlite3_vfs>.allocate(capacity: 1)
        system.initialize(to: standard.pointee)
        system.pointee.zName = UnsafeRawPointer(name.utf8Start).assumingMemoryBound(to: CChar.self)
        system.pointee.szOsFile += Int32(MemoryLayout<Unmanaged<BatchedWrites>>.size)
        system.pointee.xOpen = { _, path, file, flags, openedFlags in
            let standard = BatchedWrites.standard
            let code = standard.pointee.xOpen(standard, path, file, flags, openedFlags)
            if code == SQLITE_OK, flags & SQLITE_OPEN_WAL != 0, let file { BatchedWrites.attach(to: file) }
            return code
        }
        sqlite3_vfs_register(system, 0)
        return name.description
    }()

    /// The default file system. All threads may share the pointer: SQLite keeps the record for the life of the process,
    /// and this code never writes to it.
    private nonisolated(unsafe) static let standard: UnsafeMutablePointer<sqlite3_vfs> = sqlite3_vfs_find(nil)

    private let file: File
    private let original: UnsafePointer<sqlite3_io_methods>
    private let methods = UnsafeMutablePointer<sqlite3_io_methods>.allocate(capacity: 1)
    private var pending: [UInt8] = []
    /// Where `pending` begins in the file.
    private var start: Int64 = 0
    /// After a failed write, bytes that SQLite takes for written are missing. So every later call fails too.
    private var status = SQLITE_OK

    private init(_ file: File) {
        self.file = file
        original = file.pointee.pMethods
    }

    deinit { methods.deallocate() }

    /// The room behind the default file system's own data. It holds the file's instance of this class.
    private static func slot(of file: File!) -> UnsafeMutablePointer<Unmanaged<BatchedWrites>> {
        (UnsafeMutableRawPointer(file) + Int(standard.pointee.szOsFile))
            .assumingMemoryBound(to: Unmanaged<BatchedWrites>.self)
    }

    private static func attach(to file: File) {
        // Without this property SQLite pads a commit, and writes a part of the padding after the sync.
        let properties = file.pointee.pMethods.pointee.xDeviceCharacteristics(file)
        guard properties & SQLITE_IOCAP_POWERSAFE_OVERWRITE != 0 else { return }
        let batch = BatchedWrites(file)
        slot(of: file).initialize(to: .passRetained(batch))
        var methods = batch.original.pointee
        methods.xWrite = { file, bytes, count, offset in
            BatchedWrites.slot(of: file).pointee.takeUnretainedValue()
                .write(UnsafeRawBufferPointer(start: bytes, count: Int(count)), at: offset)
        }
        methods.xRead = { file, bytes, count, offset in
            BatchedWrites.afterFlush(of: file) { $0.xRead(file, bytes, count, offset) }
        }
        methods.xSync = { file, flags in BatchedWrites.afterFlush(of: file) { $0.xSync(file, flags) } }
        methods.xTruncate = { file, size in BatchedWrites.afterFlush(of: file) { $0.xTruncate(file, size) } }
        methods.xFileSize = { file, size in BatchedWrites.afterFlush(of: file) { $0.xFileSize(file, size) } }
        // What is still pending was never committed.
        methods.xClose = { file in
            let original = BatchedWrites.slot(of: file).pointee.takeRetainedValue().original
            file?.pointee.pMethods = original
            return original.pointee.xClose(file)
        }
        batch.methods.initialize(to: methods)
        file.pointee.pMethods = UnsafePointer(batch.methods)
    }

    private static func afterFlush(of file: File!, _ call: (sqlite3_io_methods) -> Int32) -> Int32 {
        let batch = slot(of: file).pointee.takeUnretainedValue()
        batch.flush()
        return batch.status == SQLITE_OK ? call(batch.original.pointee) : batch.status
    }

    private func write(_ bytes: UnsafeRawBufferPointer, at offset: Int64) -> Int32 {
        if offset != start + Int64(pending.count) || pending.count + bytes.count > Limits.batchedWriteBytes { flush() }
        if pending.isEmpty { start = offset }
        pending.append(contentsOf: bytes)
        return status
    }

    private func flush() {
        if status == SQLITE_OK, !pending.isEmpty {
            status = original.pointee.xWrite(file, pending, Int32(pending.count), start)
        }
        pending.removeAll(keepingCapacity: true)
    }
}
