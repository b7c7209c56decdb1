/// How far one user's list has been read. It turns what a checker finds into numbered parts.
struct ListProgress: Codable, Hashable, Sendable {
    /// Where the platform's next page begins.
    struct Position: Codable, Hashable, Sendable {
        let accountID: String
        /// The list's length according to the account's profile.
        let size: Int
        /// The account's name now.
        var name: String?
        var cursor: String?
        /// Empty pages in a row.
        var emptyPages = 0
        /// Optional, because older programs have not saved it.
        var reading: Reading?
        /// `nil` until a page leaves an account out.
        var hidden: HiddenEntries?
        /// Set if the profile has no count. ``size`` is then 0.
        var lacksSize: Bool?
        /// The first page is not read before this time, when the platform's cache has forgotten the last reading.
        var notBefore: Double?
        /// Set if the second reading could not wait for that time. Its pages are one entry shorter, so that the cache
        /// does not have them.
        var isEarly: Bool?
        /// Set if the cluster wants it.
        var profile: AccountProfile?
    }

    /// Counts the accounts that a list leaves out because they have opted out, each once over both readings.
    ///
    /// It keeps checksums, so the saved work does not name them. Beyond ``Limits/comparedHiddenEntries`` it only counts,
    /// and the reading with more such entries decides.
    struct HiddenEntries: Codable, Hashable, Sendable {
        private var checksums: Set<Int> = []
        private var uncompared: Int = 0
        private var uncomparedBefore: Int = 0

        var count: Int { checksums.count + max(uncompared, uncomparedBefore) }

        mutating func add(_ ids: [String]) {
            for id in ids {
                // 48 bits are exact in JSON, and two ids of a list share them less than once in a million lists.
                let checksum = Int(DemoChecker.hash(id) & 0xFFFF_FFFF_FFFF)
                if checksums.count < Limits.comparedHiddenEntries {
                    checksums.insert(checksum)
                } else if !checksums.contains(checksum) {
                    uncompared += 1
                }
            }
        }

        mutating func beginSecondReading() { (uncomparedBefore, uncompared) = (uncompared, 0) }
    }

    /// What shows that a platform has cut a list short, or goes in a circle.
    struct Reading: Codable, Hashable, Sendable {
        /// With those that are left out of the list.
        var entries: Int = 0
        /// The checksums of the latest pages.
        var pages: [UInt32] = []
        /// Whether the list was short once already.
        var isRepeated: Bool = false

        /// Counts a page. Returns `false` for one that came before.
        mutating func add(_ users: [UserReference], entries read: Int) -> Bool {
            if !users.isEmpty {
                // FNV-1a, which is the same in every process.
                let checksum: UInt32 = users.flatMap { ($0.screenName + " ").utf8 }
                    .reduce(0x811C_9DC5) { ($0 ^ UInt32($1)) &* 0x0100_0193 }
                guard !pages.contains(checksum) else { return false }
                pages = pages.suffix(Limits.comparedPages - 1) + [checksum]
            }
            entries += read
            return true
        }
    }

    /// Set once a platform's checker has found the account.
    var position: Position?
    /// Users read so far.
    private(set) var count = 0
    private var partsRead = 0
    private(set) var nextPart: Int

    /// - Parameter nextPart: More than 0 if the list is read again after a crash. The cluster ignores repeated names.
    init(nextPart: Int = 0) { self.nextPart = nextPart }

    /// Users that are probably still to be read.
    var remaining: Int { max(0, (position?.size ?? 0) - count) }

    /// The rows to report for the checker's next row; `nil` if that row is out of order.
    mutating func rows(for result: CheckResult, maxConnections: Int) -> [CheckResult]? {
        guard var list = result.list, result.verdict == .listed else { return [result] }
        guard list.number ?? partsRead == partsRead else { return nil }
        partsRead += 1
        // The cluster does not count repeated names, or the user's own, toward `maxConnections`.
        var seen: Set = [result.screenName.lowercased(), result.accountID ?? ""]
        list.related = list.related.filter { seen.insert($0.accountID ?? $0.screenName.lowercased()).inserted }
        count += list.related.count
        guard count <= maxConnections else {
            let skipped = CheckResult(screenName: result.screenName, accountID: result.accountID, outcome: .skipped)
                .described(by: result.profile)
            return [skipped.flagged(result.flags).named(result.currentName).sized(max(count, position?.size ?? 0))]
        }
        let parts = list.split(from: nextPart)
        nextPart += parts.count
        return parts.map { part in
            // The cluster keeps only the details of the last part.
            var row: CheckResult = part.isLast ? result : result.withoutCounts.described(by: nil)
            if row.details["hidden"] == .integer(0) { row.details["hidden"] = nil }
            row.list = part
            return row
        }
    }
}

extension CheckResult {
    /// The same row, with the length of its list according to the profile.
    func sized(_ size: Int) -> CheckResult {
        var row: CheckResult = self
        row.details["listSize"] = .integer(Int64(Int32(clamping: size)))
        return row
    }

    /// The same row, with the counts of a list that was read up to this position.
    func counted(at position: ListProgress.Position) -> CheckResult {
        var row: CheckResult = position.lacksSize == true ? self : sized(position.size)
        row.details["hidden"] = position.hidden.map { .integer(Int64(Int32(clamping: $0.count))) }
        return row
    }

    /// The same row without the counts of a list that was read. A skipped list keeps its length.
    var withoutCounts: CheckResult {
        var row: CheckResult = self
        row.details["hidden"] = nil
        if verdict == .listed { row.details["listSize"] = nil }
        return row
    }
}

/// What a restart needs to continue the lists of a lease without reading a page twice.
struct SavedLists: Codable, Hashable, Sendable {
    let progress: [String: ListProgress]
    /// Rows that the cluster has not confirmed. They are saved before they are sent, so a repetition is identical.
    let rows: [CheckResult]
}
