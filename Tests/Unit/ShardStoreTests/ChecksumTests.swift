import Foundation
import ShardStore
import Testing

@Suite("Checksums find every change of a stored page")
struct ChecksumTests {
    enum Change: CaseIterable { case flippedBit, zeroedPage, stalePage, misplacedPage, cutFile }

    private static let migrations = Migrations(
        applicationID: 5,
        steps: [ShardFile.positionTable, ShardFile.clusterColumn, "CREATE TABLE t(n INTEGER PRIMARY KEY, text TEXT);"])
    private let folder: ScratchFolder

    init() throws { folder = try ScratchFolder("checksums") }

    private func open(_ name: String = "1.db") throws -> ShardFile {
        try ShardFile(path: folder.file(name), shard: 1, migrations: Self.migrations)
    }

    private func fill(_ file: ShardFile, with letter: String) throws {
        try file.openTransaction()
        for row in 0..<40 {
            try file.sql.run("REPLACE INTO t VALUES(?, ?)", row, String(repeating: letter, count: 900))
        }
        try file.commit(applied: file.committedIndex + 1)
    }

    private func letters(_ file: ShardFile) throws -> Set<Character> {
        try file.connection.execute("PRAGMA shrink_memory")
        return Set(try file.connection.text("SELECT group_concat(text, '') FROM t"))
    }

    private func bytes(_ name: String) throws -> Data { try Data(contentsOf: URL(filePath: folder.file(name))) }
    private func put(_ bytes: Data, _ name: String) throws { try bytes.write(to: URL(filePath: folder.file(name))) }

    private func flip(_ name: String, fromEnd distance: Int) throws {
        var data: Data = try bytes(name)
        data[data.count - distance] ^= 4
        try put(data, name)
    }

    /// Copies the files as a kill would leave them.
    private func copy(_ name: String, to target: String) throws {
        for suffix in ["", "-wal", "-sums"] { try put(bytes(name + suffix), target + suffix) }
    }

    private func isDamage(_ work: () throws -> Void) -> Bool {
        if case .corrupt = storeError(work) { true } else { false }
    }

    @Test("in a query, a background check and a copy", arguments: Change.allCases)
    func I15_changedPage(change: Change) throws {
        try fill(open(), with: "a")
        let old: Data = try bytes("1.db")
        try fill(open(), with: "b")
        let file: ShardFile = try open()
        var data: Data = try bytes("1.db")
        let page: Range<Int> = 6 * 4096..<7 * 4096
        switch change {
        case .flippedBit: data[page.upperBound - 9] ^= 1
        case .zeroedPage: data.resetBytes(in: page)
        case .stalePage: data[page] = old[page]
        case .misplacedPage: data[page] = data[5 * 4096..<6 * 4096]
        case .cutFile: data.removeLast(4096)
        }
        try put(data, "1.db")
        #expect(isDamage { _ = try letters(file) })
        #expect(isDamage { try file.scrub(pages: .max) })
        #expect(isDamage { try file.freeze().copy(into: folder.file("copy.db")) })
        #expect(try !folder.names.contains("copy.db"))
    }

    @Test("a failed query keeps the open transaction")
    func transactionSurvives() throws {
        try fill(open(), with: "a")
        try flip("1.db", fromEnd: 9)
        let file: ShardFile = try open()
        try file.openTransaction()
        try file.sql.run("UPDATE t SET text = upper(text) WHERE n = 0")
        #expect(isDamage { _ = try letters(file) })
        try file.commit(applied: 7)
        #expect(try file.connection.text("SELECT text FROM t WHERE n = 0").first == "A")
        #expect(file.committedIndex == 7)
    }

    @Test("damage in an open write-ahead file is neither served nor checkpointed")
    func openWriteAheadFile() throws {
        let file: ShardFile = try open()
        try fill(file, with: "a")
        try flip("1.db-wal", fromEnd: 9)
        #expect(isDamage { _ = try letters(file) })
        #expect(isDamage { _ = try file.checkpoint() })
    }

    @Test("a crash in a checkpoint is no damage, whichever file was written", arguments: ["", "-sums"])
    func interruptedCheckpoint(written: String) throws {
        try fill(open(), with: "a")
        let file: ShardFile = try open()
        // With so small a cache, the transaction writes pages twice.
        try file.limitCache(toKiB: 1)
        try fill(file, with: "b")
        try copy("1.db", to: "2.db")
        _ = try file.checkpoint()
        try put(bytes("1.db" + written), "2.db" + written)
        let recovered: ShardFile = try open("2.db")
        try recovered.check()
        _ = try recovered.checkpoint()
        try recovered.check()
        #expect(try letters(recovered) == ["b"])
    }

    @Test("the beginning of a checkpointed write-ahead file brings no old pages back")
    func checkpointedAndCut() throws {
        let file: ShardFile = try open()
        try fill(file, with: "a")
        try fill(file, with: "b")
        try file.connection.checkpoint(truncating: false)
        try copy("1.db", to: "2.db")
        try flip("2.db-wal", fromEnd: 9)
        #expect(try letters(open("2.db")) == ["b"])
    }

    @Test("a snapshot is verified where it is opened")
    func snapshot() throws {
        let file: ShardFile = try open()
        try fill(file, with: "a")
        try file.freeze().copy(into: folder.file("2.db"))
        try SnapshotFile.verify(folder.file("2.db"))
        try put(bytes("2.db"), "3.db")
        try flip("3.db", fromEnd: 99)
        #expect(isDamage { try SnapshotFile.verify(folder.file("3.db")) })
        #expect(isDamage { _ = try open("3.db") })
        #expect(try Connection(path: folder.file("2.db")).text("PRAGMA integrity_check") == "ok")
        #expect(try letters(open("2.db")) == ["a"])
    }

    @Test("a log that has lost any of its acknowledged end is refused", arguments: [1, 4120, 30_000, Int.max])
    func cutLog(lost: Int) throws {
        let log: NodeLog = try foundedLog(folder.file("node.db"))
        try log.write([LogWrite(group: GroupID(rawValue: 1), records: records(1...3))])
        try copy("node.db", to: "copy.db")
        let whole: Data = try bytes("copy.db-wal")
        try put(whole.dropLast(lost), "copy.db-wal")
        #expect(isDamage { _ = try NodeLog(path: folder.file("copy.db")) })
        try put(whole, "copy.db-wal")
        #expect(try NodeLog(path: folder.file("copy.db")).records(of: GroupID(rawValue: 1), from: 1).count == 3)
    }

    /// Leaves `copy.db` as a kill leaves a log with three records, or a shard with the letter b.
    private func kill(isLog: Bool) throws {
        func leave(_ open: some AnyObject) throws {
            try copy("1.db", to: "copy.db")
            try #require(try folder.size("1.db-spare") == folder.size("1.db-wal"))
            try FileManager.default.linkItem(atPath: folder.file("copy.db-wal"), toPath: folder.file("copy.db-spare"))
            withExtendedLifetime(open) {}
        }
        if isLog {
            let log: NodeLog = try foundedLog(folder.file("1.db"))
            try log.write([LogWrite(group: GroupID(rawValue: 1), records: records(1...3))])
            try leave(log)
        } else {
            try fill(open(), with: "a")
            let file: ShardFile = try open()
            try fill(file, with: "b")
            try leave(file)
        }
    }

    /// Opens and closes `copy.db` as the sqlite3 shell does, which knows nothing of checksums.
    private func readWithShell(_ statement: String = "SELECT count(*) FROM sqlite_schema") throws {
        try FileManager.default.moveItem(atPath: folder.file("copy.db-sums"), toPath: folder.file("aside"))
        try Connection(path: folder.file("copy.db")).execute(statement)
        try FileManager.default.moveItem(atPath: folder.file("aside"), toPath: folder.file("copy.db-sums"))
        try #require(try !folder.names.contains("copy.db-wal"))
    }

    private func recordsOfCopy() throws -> Int {
        try NodeLog(path: folder.file("copy.db")).records(of: GroupID(rawValue: 1), from: 1).count
    }

    @Test(
        "a log loses nothing if another program reads it after a kill, or deletes its write-ahead file",
        arguments: [true, false])
    func logIsRead(byShell: Bool) throws {
        try kill(isLog: true)
        if byShell {
            try readWithShell()
        } else {
            try FileManager.default.removeItem(atPath: folder.file("copy.db-wal"))
        }
        #expect(WriteAheadFile.isOnlySpareLeft(of: folder.file("copy.db")))
        #expect(try recordsOfCopy() == 3)
        #expect(try !folder.names.contains("copy.db-spare"))
        #expect(try recordsOfCopy() == 3)
    }

    @Test("transactions that were lost before another program read the log are still missed")
    func cutLogIsRead() throws {
        try kill(isLog: true)
        try put(bytes("copy.db-wal").dropLast(1), "copy.db-wal")
        try readWithShell()
        #expect(isDamage { _ = try recordsOfCopy() })
        _ = try NodeLog(path: folder.file("copy.db"), acceptingLoss: true)
        #expect(try recordsOfCopy() == 0)
    }

    @Test("a loss is not accepted if a checkpoint has copied a part of what is lost")
    func partlyCopied() throws {
        let log: NodeLog = try foundedLog(folder.file("1.db"))
        try log.checkpoint()
        try log.write([LogWrite(group: GroupID(rawValue: 1), records: records(1...9, bytes: 1000))])
        try flip("1.db-wal", fromEnd: 9)
        #expect(isDamage { try log.checkpoint() })
        try copy("1.db", to: "copy.db")
        #expect(isDamage { _ = try NodeLog(path: folder.file("copy.db"), acceptingLoss: true) })
    }

    @Test(
        "a shard that another program has read after a kill opens, and its pages are still verified",
        arguments: [false, true])
    func shardIsRead(isDamaged: Bool) throws {
        try kill(isLog: false)
        try readWithShell()
        if isDamaged { try flip("copy.db", fromEnd: 9) }
        // The spare has that page too.
        try open("copy.db").check()
        #expect(try letters(open("copy.db")) == ["b"])
        try flip("copy.db", fromEnd: 9)
        #expect(isDamage { try open("copy.db").check() })
    }

    @Test(
        "after a kill and another program's truncating checkpoint, the advice loses nothing", arguments: [true, false])
    func foreignCheckpoint(isLog: Bool) throws {
        try kill(isLog: isLog)
        try readWithShell("SELECT count(*) FROM sqlite_schema; PRAGMA wal_checkpoint(TRUNCATE)")
        let error: StoreError? = storeError {
            if isLog { _ = try recordsOfCopy() } else { try open("copy.db").check() }
        }
        #expect(error?.description.contains(#/copy.db-sums is damaged .another program.*delete that file/#) == true)
        try FileManager.default.removeItem(atPath: folder.file("copy.db-sums"))
        if isLog { #expect(try recordsOfCopy() == 3) } else { #expect(try letters(open("copy.db")) == ["b"]) }
    }

    @Test("a write-ahead file that was emptied without a checkpoint is still missed")
    func emptiedLog() throws {
        try kill(isLog: true)
        for name in ["copy.db-wal", "copy.db-spare"] { try put(Data(), name) }
        #expect(storeError { _ = try recordsOfCopy() }?.description.contains("has lost transactions") == true)
    }

    @Test("what another program writes after a kill is damage", arguments: [true, false])
    func I15_foreignWrite(isLog: Bool) throws {
        try kill(isLog: isLog)
        try readWithShell(isLog ? "DELETE FROM records" : "UPDATE t SET text = upper(text)")
        #expect(isDamage { if isLog { _ = try recordsOfCopy() } else { _ = try letters(open("copy.db")) } })
    }

    @Test("a lost transaction that changes a page back is not taken for a checkpoint")
    func changedBack() throws {
        let log: NodeLog = try foundedLog(folder.file("1.db"))
        try log.setStarts("1")
        try log.checkpoint()
        try log.write([LogWrite(group: GroupID(rawValue: 1), records: records(1...9, bytes: 1000))])
        for starts in ["2", "1"] { try log.setStarts(starts) }
        try copy("1.db", to: "copy.db")
        try flip("copy.db-wal", fromEnd: folder.size("copy.db-wal") - 200)
        #expect(isDamage { _ = try recordsOfCopy() })
        _ = try NodeLog(path: folder.file("copy.db"), acceptingLoss: true)
        #expect(try recordsOfCopy() == 0)
    }

    @Test("an outdated spare brings no old pages back")
    func outdatedSpare() throws {
        try kill(isLog: false)
        let spare: Data = try bytes("copy.db-spare")
        try fill(open("copy.db"), with: "c")
        try put(spare, "copy.db-spare")
        #expect(try letters(open("copy.db")) == ["c"])
    }

    @Test("damaged checksums are told from a damaged page", arguments: [true, false])
    func damagedChecksums(areCut: Bool) throws {
        try fill(open(), with: "a")
        if areCut { try put(bytes("1.db-sums").dropLast(8), "1.db-sums") } else { try flip("1.db-sums", fromEnd: 3) }
        for error in [storeError { _ = try letters(open()) }, storeError { try open().check() }] {
            #expect(error?.description.contains(#/1\.db-sums is damaged.*delete that file.*without proof/#) == true)
        }
        try put(Data(), "1.db-sums")
        #expect(isDamage { _ = try open() })
        try FileManager.default.removeItem(atPath: folder.file("1.db-sums"))
        #expect(try letters(open()) == ["a"])
        try flip("1.db", fromEnd: 9)
        #expect(storeError { try open().check() }?.description.contains(#/1\.db is damaged.*restore/#) == true)
    }

    @Test("after a start of an earlier release, all checksums are computed again")
    func downgrade() throws {
        try FileManager.default.createDirectory(atPath: folder.file("shards"), withIntermediateDirectories: true)
        try NodeLog(path: folder.file("node.db")).found(values: [("node", "n"), ("starts", "0")], groups: [])
        try fill(open("shards/1.db"), with: "a")
        let changes: [(String, String)] = [
            ("node.db", "UPDATE node SET value = '1' WHERE key = 'starts'"),
            ("shards/1.db", "UPDATE t SET text = upper(text)"),
        ]
        for (name, change) in changes {
            let checksums: Data = try bytes(name + "-sums")
            try Connection(path: folder.file(name)).execute(change)
            try put(checksums, name + "-sums")
        }
        _ = try NodeLog(path: folder.file("node.db"))
        #expect(try letters(open("shards/1.db")) == ["A"])
        try flip("shards/1.db", fromEnd: 9)
        _ = try NodeLog(path: folder.file("node.db"))
        #expect(isDamage { _ = try letters(open("shards/1.db")) })
    }

    /// The expected value is from libxxhash 0.8.1: XXH64 of the page, XOR that of a page of zeros.
    @Test("the stored checksum never changes")
    func storedForm() throws {
        try put(Data((0..<4096).map { UInt8($0 % 251) }), "1.db")
        #expect(isDamage { _ = try open() })
        let stored: UInt64 = try bytes("1.db-sums").withUnsafeBytes {
            $0.loadUnaligned(fromByteOffset: 24, as: UInt64.self)
        }
        #expect(stored == 0xBEAC_17E2_AB92_6837)
    }
}
