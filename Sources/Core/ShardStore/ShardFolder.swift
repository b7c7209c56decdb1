/// Names, installs and deletes the shard files of a node.
///
/// An installed snapshot always gets a new generation, so it never replaces a file that may be open.
package enum ShardFolder {
    /// The suffixes of a shard file, of its checksums, of SQLite's auxiliary files and of partly received files.
    private static let suffixes = [
        ".db", ".db-wal", ".db-spare", ".db-shm", ".db-journal", ".db-sums", ".db-sums.part", ".db.part",
        ".db.part-journal",
    ]

    /// The name of a shard's file: `NNNN-GENERATION.db`.
    package static func name(shard: UInt16, generation: UInt64) -> String {
        let number = String(shard)
        return "\(String(repeating: "0", count: max(0, 4 - number.count)))\(number)-\(generation).db"
    }

    /// Deletes partial files and files that no group refers to. Files with unknown names are kept. Call it at start,
    /// before any shard file is opened.
    ///
    /// - Parameter keeping: The current generation of each shard on this node.
    /// - Returns: The names deleted.
    @discardableResult
    package static func discard(in folder: String, keeping: [UInt16: UInt64]) throws(StoreError) -> [String] {
        var discarded: [String] = []
        for name in try Disk.names(in: folder) {
            guard let found = parse(name), found.isPart || keeping[found.shard] != found.generation else { continue }
            if try Disk.delete("\(folder)/\(name)") { discarded.append(name) }
        }
        if !discarded.isEmpty { try Disk.sync(folder) }
        return discarded
    }

    /// Deletes a closed shard file and its auxiliary files, if they exist.
    package static func discard(shard: UInt16, generation: UInt64, in folder: String) throws(StoreError) {
        let stem = "\(folder)/\(name(shard: shard, generation: generation).dropLast(3))"
        // Delete the database first, so that it can never be opened without its write-ahead file.
        for suffix in suffixes { try Disk.delete(stem + suffix) }
        try Disk.sync(folder)
    }

    /// Durably renames a received file to the shard file of `generation`.
    ///
    /// - Throws: ``StoreError`` if that generation already exists or the disk fails.
    package static func place(
        _ received: String, shard: UInt16, generation: UInt64, in folder: String
    ) throws(StoreError) {
        let place = "\(folder)/\(name(shard: shard, generation: generation))"
        guard !Disk.exists(place) else { throw .refused(file: place, detail: "this generation already exists") }
        try Disk.sync(received)
        try Disk.move(received, to: place)
    }

    /// Returns `nil` for a name that a node does not create.
    private static func parse(_ name: String) -> (shard: UInt16, generation: UInt64, isPart: Bool)? {
        guard let suffix = suffixes.last(where: name.hasSuffix) else { return nil }
        let numbers = name.dropLast(suffix.count).split(separator: "-", omittingEmptySubsequences: false)
        guard numbers.count == 2, let shard = UInt16(numbers[0]), let generation = UInt64(numbers[1]),
            name == self.name(shard: shard, generation: generation).dropLast(3) + suffix
        else { return nil }
        return (shard, generation, suffix.contains(".part"))
    }
}
