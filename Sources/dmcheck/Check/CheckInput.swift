import ArgumentParser
import Checks
import Cryptography
import Files
import Foundation
import Tables

/// The file of a check, validated for one column of accounts. Later passes read a private copy, which cannot change.
struct CheckInput: Sendable {
    let layout: TableLayout
    let options: ReadingOptions
    /// SHA-256 of its bytes.
    let digest: [UInt8]
    let file: ScratchFile
    /// The number of rows with an account.
    let accounts: Int
    /// Whether a row has an earlier answer from a platform that charges.
    private(set) var hasPaidAnswers: Bool = false
    private let rows: Int
    /// The platform of most of its accounts.
    private let platform: Platform?

    var heading: String { layout.headings[layout.accountColumn] }

    /// - Parameters:
    ///   - merged: what is read in place of the source's file.
    ///   - first: the same file, read for another column. Standard input can be read only once.
    ///   - scratchFolder: where the copy is kept, in a file without a name.
    init(
        _ source: DatasetSource, merged: TableUpdate.Merged? = nil, sharing first: CheckInput? = nil,
        scratchFolder: String,
        each: ([TableRow]) throws -> Void
    ) async throws {
        options = ReadingOptions(purpose: .dataset, choices: source.choices, scratchFolder: scratchFolder)
        var hash = SHA256()
        var byPlatform: [Platform: Int] = [:]
        var rowCount: Int = 0
        var hasPaid: Bool = false
        do {
            let copy: ScratchFile = try first?.file ?? .nameless(in: scratchFolder)
            let chunks: Chunks =
                try first?.contents()
                ?? Chunks(file: Self.open(merged?.path ?? source.file), name: source.name) { chunk in
                    hash.update(chunk)
                    try copy.write(chunk)
                }
            layout = try await TableReader.read(chunks, options) { _, rows in
                rowCount += rows.count
                for user in rows.compactMap(\.user) { byPlatform[user.screenName.platform, default: 0] += 1 }
                hasPaid = hasPaid || rows.contains(where: Self.hasPaidAnswer)
                try each(rows)
            }
            guard !byPlatform.isEmpty else { throw TableError.noAccount(in: layout) }
            file = copy
        } catch let error as TableError {
            throw CommandFailure("\(source.name): \(error)")
        }
        digest = first?.digest ?? merged?.digest ?? hash.finalize()
        accounts = byPlatform.values.reduce(0, +)
        rows = rowCount
        hasPaidAnswers = hasPaid
        platform = Platform.allCases.max { byPlatform[$0] ?? 0 < byPlatform[$1] ?? 0 }
        try merged?.verify(self, name: source.name)
    }

    private static func hasPaidAnswer(_ row: TableRow) -> Bool {
        guard let user = row.user, row.earlier?.checkedAt.isEmpty == false else { return false }
        return user.screenName.platform.definition.terms.centsPerUser > 0
    }

    /// - Throws: unless the two columns can be checked together.
    func requireCompatible(with other: CheckInput) throws {
        let both: String = "\(TableError.quoted(other.heading)) and \(TableError.quoted(heading))"
        if let platform, platform == other.platform {
            throw ValidationError(
                "The columns \(both) both hold accounts on \(platform.definition.title). Give --column once for each "
                    + "platform.")
        }
        guard rows == other.rows, layout.hasHeader == other.layout.hasHeader else {
            throw CommandFailure("the columns \(both) seem to begin in different rows; give --header-row N")
        }
    }

    /// Reads all rows again, in order.
    func forEachBatch(_ body: ([TableRow]) async throws -> Void) async throws {
        _ = try await TableReader.read(contents(), options) { _, rows in try await body(rows) }
    }

    /// The file's bytes from its beginning.
    func contents() throws -> Chunks {
        let handle = FileHandle(fileDescriptor: file.number, closeOnDealloc: false)
        try handle.seek(toOffset: 0)
        return Chunks(file: handle, name: "the file") { _ in }
    }

    /// SHA-256 of a file.
    static func digest(ofFile path: String) async throws -> [UInt8] {
        var hash = SHA256()
        for try await chunk in Chunks(file: try open(path), name: path, each: { _ in }) { hash.update(chunk) }
        return hash.finalize()
    }

    private static func open(_ path: String) throws(CommandFailure) -> FileHandle {
        guard path != "-" else { return .standardInput }
        let descriptor: Int32 = Glibc.open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .reading(path, errno) }
        return FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
    }

    /// The rest of a file, piece by piece. `each` sees every piece first.
    struct Chunks: AsyncSequence, AsyncIteratorProtocol {
        private static let size: Int = 64 << 10

        let file: FileHandle
        let name: String
        let each: ([UInt8]) throws -> Void

        func makeAsyncIterator() -> Self { self }

        func next() throws -> [UInt8]? {
            try Task.checkCancellation()
            let chunk: [UInt8] = try Array(unsafeUninitializedCapacity: Self.size) { buffer, count in
                var found: Int
                repeat {
                    found = read(file.fileDescriptor, buffer.baseAddress, Self.size)
                } while found < 0 && errno == EINTR
                guard found >= 0 else { throw CommandFailure.reading(name, errno) }
                count = found
            }
            guard !chunk.isEmpty else { return nil }
            try each(chunk)
            return chunk
        }
    }
}
