/// The limits and tuning constants of the store.
enum Limits {
    /// The most log rows deleted in one transaction. A write that arrives meanwhile waits only a few milliseconds.
    static let compactionRows = 1000

    /// The pages in the log's write-ahead file (4 MB) that trigger a checkpoint. It takes a few milliseconds.
    static let pagesPerCheckpoint = 1000

    /// The most bytes in one write to the log's write-ahead file: four pages with their frame headers. Larger writes
    /// are hardly faster, and make Linux use larger units for the file in its page cache.
    static let batchedWriteBytes = 4 * (4096 + 24)

    /// The most steps that a scrubber needs to verify a whole file. With a step every ten seconds, they take a day.
    static let scrubSteps: Int = 8640

    /// The highest log index. Its 47 bits share a signed integer with the 16 bits of the log number.
    static let logIndex: UInt64 = (1 << 47) - 1

    /// The default size of a shard file's page cache. A running node overrides it, and divides its memory among its
    /// shards.
    static let shardCacheKiB = 2048

    /// The page cache of the log file. Appends touch only the last pages of each log.
    static let logCacheKiB = 1024

    /// The log file starts to shrink when it has 4 MiB of free pages, and stops when 1 MiB is left. A busy log reuses
    /// that much space between two compactions, so releasing the rest would only cause more writes.
    static let freePages = (shrinkFrom: 1024, keep: 256)

    /// The most pages released in one step (256 KiB). A step can delay a write by one fsync and a few milliseconds.
    static let pagesPerStep = 64

    /// The size limit, in pages, for rewriting a log file from an older version at startup to enable incremental
    /// vacuum. Rewriting these 64 MiB takes about a second.
    static let convertiblePages = 16_384

    /// The size to which the write-ahead file is cut when it restarts. Only large transactions exceed it.
    static let keptWriteAheadBytes = 8 << 20

    /// How long the log waits for a lock. Only a tool that inspects the file can hold one.
    static let busyMilliseconds = 100
}
