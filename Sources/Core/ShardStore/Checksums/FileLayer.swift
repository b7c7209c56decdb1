import CSQLite

/// One layer between SQLite and an open file. This class passes each call to the operating system. Its subclasses add
/// checksums and batching. The methods return SQLite's result codes. See https://sqlite.org/vfs.html.
class FileLayer {
    typealias File = UnsafeMutablePointer<sqlite3_file>

    private let file: File
    private let original: UnsafePointer<sqlite3_io_methods>
    private let methods = UnsafeMutablePointer<sqlite3_io_methods>.allocate(capacity: 1)

    init(_ file: File) {
        self.file = file
        original = file.pointee.pMethods
    }

    deinit { methods.deallocate() }

    func read(_ bytes: UnsafeMutableRawBufferPointer, at offset: Int) -> Int32 {
        original.pointee.xRead(file, bytes.baseAddress, Int32(bytes.count), Int64(offset))
    }

    func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) -> Int32 {
        original.pointee.xWrite(file, bytes.baseAddress, Int32(bytes.count), Int64(offset))
    }

    func sync(_ flags: Int32) -> Int32 { original.pointee.xSync(file, flags) }
    func truncate(to size: Int) -> Int32 { original.pointee.xTruncate(file, Int64(size)) }
    func size(_ size: UnsafeMutablePointer<sqlite3_int64>?) -> Int32 { original.pointee.xFileSize(file, size) }

    // MARK: SQLite's virtual file systems (VFS)

    /// The VFS names to pass to `sqlite3_open_v2`. Each VFS is registered when its name is first used.
    static let checksummed: String = register("dmcheck-checksums") { _, path, file, flags, openedFlags in
        FileLayer.open(path, file, flags, openedFlags, batchesWrites: false)
    }
    static let checksummedAndBatched: String = register("dmcheck-batched") { _, path, file, flags, openedFlags in
        FileLayer.open(path, file, flags, openedFlags, batchesWrites: true)
    }

    /// SQLite's default VFS. All threads may share the pointer: SQLite keeps the structure for the life of the process,
    /// and this code never writes to it.
    private nonisolated(unsafe) static let standard: UnsafeMutablePointer<sqlite3_vfs> = sqlite3_vfs_find(nil)

    private typealias Opener =
        @convention(c) (
            UnsafeMutablePointer<sqlite3_vfs>?, UnsafePointer<CChar>?, File?, Int32, UnsafeMutablePointer<Int32>?
        ) -> Int32

    private static func register(_ name: StaticString, _ open: Opener) -> String {
        let system = UnsafeMutablePointer<sqlite3_vfs>.allocate(capacity: 1)
        system.initialize(to: standard.pointee)
        system.pointee.zName = UnsafeRawPointer(name.utf8Start).assumingMemoryBound(to: CChar.self)
        system.pointee.szOsFile += Int32(MemoryLayout<Unmanaged<FileLayer>>.size)
        system.pointee.xOpen = open
        system.pointee.xDelete = { _, path, syncsFolder in FileLayer.delete(path, syncsFolder) }
        sqlite3_vfs_register(system, 0)
        return name.description
    }

    private static func delete(_ path: UnsafePointer<CChar>?, _ syncsFolder: Int32) -> Int32 {
        if let name = path.map({ String(cString: $0) }), name.hasSuffix("-wal") {
            _ = try? Disk.delete(String(name.dropLast("-wal".count)) + WriteAheadFile.spareSuffix)
        }
        return standard.pointee.xDelete(standard, path, syncsFolder)
    }

    private static func open(
        _ path: UnsafePointer<CChar>?, _ file: File?, _ flags: Int32, _ openedFlags: UnsafeMutablePointer<Int32>?,
        batchesWrites: Bool
    ) -> Int32 {
        let code: Int32 = standard.pointee.xOpen(standard, path, file, flags, openedFlags)
        guard code == SQLITE_OK, flags & (SQLITE_OPEN_MAIN_DB | SQLITE_OPEN_WAL) != 0, let file, let path else {
            return code
        }
        let database = String(cString: sqlite3_filename_database(path))
        // After an error, SQLite closes the file.
        guard let checksums = try? PageChecksums(of: database) else { return SQLITE_CANTOPEN }
        if flags & SQLITE_OPEN_WAL == 0 {
            DatabaseLayer(file, checksums: checksums).attach()
        } else {
            WriteAheadFile.linkSpare(of: database)
            // Without "powersafe overwrite", SQLite pads a commit to a sector boundary and writes a part of the padding
            // after the sync. Batching would leave that part in memory.
            let properties: Int32 = file.pointee.pMethods.pointee.xDeviceCharacteristics(file)
            let mayBatch: Bool = batchesWrites && properties & SQLITE_IOCAP_POWERSAFE_OVERWRITE != 0
            WriteAheadLayer(file, over: mayBatch ? BatchedWrites(file) : FileLayer(file), checksums: checksums).attach()
        }
        return SQLITE_OK
    }

    /// Where the pointer to the file's top layer is stored: directly after the default VFS's own data for the file.
    private static func slot(of file: File!) -> UnsafeMutablePointer<Unmanaged<FileLayer>> {
        (UnsafeMutableRawPointer(file) + Int(standard.pointee.szOsFile))
            .assumingMemoryBound(to: Unmanaged<FileLayer>.self)
    }

    private static func of(_ file: File?) -> FileLayer { slot(of: file).pointee.takeUnretainedValue() }

    private func attach() {
        Self.slot(of: file).initialize(to: .passRetained(self))
        methods.initialize(to: original.pointee)
        // Version 3 adds memory-mapped reads, which would bypass the layers.
        methods.pointee.iVersion = min(2, original.pointee.iVersion)
        methods.pointee.xRead = { file, bytes, count, offset in
            FileLayer.of(file).read(UnsafeMutableRawBufferPointer(start: bytes, count: Int(count)), at: Int(offset))
        }
        methods.pointee.xWrite = { file, bytes, count, offset in
            FileLayer.of(file).write(UnsafeRawBufferPointer(start: bytes, count: Int(count)), at: Int(offset))
        }
        methods.pointee.xSync = { file, flags in FileLayer.of(file).sync(flags) }
        methods.pointee.xTruncate = { file, size in FileLayer.of(file).truncate(to: Int(size)) }
        methods.pointee.xFileSize = { file, size in FileLayer.of(file).size(size) }
        methods.pointee.xClose = { file in
            let original = FileLayer.slot(of: file).pointee.takeRetainedValue().original
            file?.pointee.pMethods = original
            return original.pointee.xClose(file)
        }
        file.pointee.pMethods = UnsafePointer(methods)
    }
}

/// Coalesces consecutive writes to a write-ahead file.
///
/// SQLite makes two system calls for each page of a commit. This layer makes one call for several pages. The buffered
/// bytes are flushed before any other operation on the file, such as a sync. So the connection must use
/// `synchronous=FULL`: without the sync, the end of a commit would stay in memory. The connection must also be the only
/// writer.
final class BatchedWrites: FileLayer {
    private var pending: [UInt8] = []
    /// Where `pending` begins in the file.
    private var start: Int = 0
    /// After a failed write, bytes that SQLite believes to be written are missing. So every later call fails too.
    private var status: Int32 = SQLITE_OK

    override func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) -> Int32 {
        if offset != start + pending.count || pending.count + bytes.count > Limits.batchedWriteBytes { _ = flush() }
        if pending.isEmpty { start = offset }
        pending.append(contentsOf: bytes)
        return status
    }

    override func read(_ bytes: UnsafeMutableRawBufferPointer, at offset: Int) -> Int32 {
        flush() ? super.read(bytes, at: offset) : status
    }

    override func sync(_ flags: Int32) -> Int32 { flush() ? super.sync(flags) : status }
    override func truncate(to size: Int) -> Int32 { flush() ? super.truncate(to: size) : status }
    override func size(_ size: UnsafeMutablePointer<sqlite3_int64>?) -> Int32 { flush() ? super.size(size) : status }

    /// Returns whether all writes so far have succeeded.
    private func flush() -> Bool {
        if status == SQLITE_OK, !pending.isEmpty { status = pending.withUnsafeBytes { super.write($0, at: start) } }
        pending.removeAll(keepingCapacity: true)
        return status == SQLITE_OK
    }
}
