import Cryptography
import Foundation

/// The state that a volunteer keeps across restarts: its leases and the times of its look-ups.
package struct SavedWork: Codable, Hashable, Sendable {
    /// Look-ups that began together.
    package struct Lookups: Codable, Hashable, Sendable {
        /// Seconds since 1970.
        package var at: Double
        package var count: Int

        package init(at: Double, count: Int) {
            self.at = at
            self.count = count
        }
    }

    /// A result that cost money.
    package struct PaidResult: Codable, Hashable, Sendable {
        /// When it was found, in seconds since 1970.
        package var at: Double
        package var result: CheckResult
    }

    /// Ids of leases.
    package var leases: [String]
    /// The look-ups of the last window, oldest first.
    package var lookups: [Lookups]
    /// The look-ups that count toward the limit per day.
    var dailyLookups: [Lookups]?
    /// Results that the cluster has not confirmed.
    package var paidResults: [PaidResult]?
    /// Lists that are being read from a platform, by lease.
    var lists: [String: SavedLists]?

    package init(leases: [String] = [], lookups: [Lookups] = []) {
        self.leases = leases
        self.lookups = lookups
    }

    /// Adds what another process left.
    fileprivate mutating func merge(_ other: SavedWork) {
        leases += other.leases
        lookups += other.lookups
        if let more = other.dailyLookups { dailyLookups = (dailyLookups ?? []) + more }
        if let more = other.paidResults { paidResults = (paidResults ?? []) + more }
        if let more = other.lists { lists = more.merging(lists ?? [:]) { first, _ in first } }
    }
}

/// The file that stores a process's ``SavedWork``: `PROFILE.state`.
///
/// The process locks it. Another process with the same profile uses the next file, `PROFILE.state-2`, and leaves these
/// leases alone. A starting process takes over all unlocked files. Leases in a copied file are ignored, so that a
/// second machine does not work on them too.
///
/// The file is one line of JSON. Its first member is the SHA-256 of the rest of the line, so that a damaged result is never
/// reported. Files of earlier releases have no checksum, and get one when they are opened.
package final class SavedWorkFile: Sendable {
    private struct Contents: Codable {
        /// The file's device and inode numbers, used to detect a copy.
        var file: String
        var work: SavedWork
    }

    /// The work saved by earlier processes.
    package let found: SavedWork
    /// A message for the user if a damaged file was discarded.
    package let warning: String?
    private let descriptor: Int32
    private let identity: String

    /// - Parameters:
    ///   - profile: The path of the profile.
    ///   - needsWholeCount: Whether to refuse a file that is damaged or in use, whose look-ups cannot be counted.
    /// - Throws: ``ClientError/badInput(_:)`` then, and when no such file can be written.
    package init(beside profile: String, needsWholeCount: Bool = false) throws(ClientError) {
        var descriptors: [Int32] = []
        func refusal(_ message: String) -> ClientError {
            for descriptor in descriptors { close(descriptor) }
            return .badInput(message)
        }
        var identity = ""
        var found = SavedWork()
        var warning: String?
        for number in 1...Limits.processesOfProfile {
            let path = profile + (number == 1 ? ".state" : ".state-\(number)")
            // A file is created only while this process has not locked any yet.
            let descriptor = open(path, O_RDWR | O_CLOEXEC | (descriptors.isEmpty ? O_CREAT : 0), 0o600)
            if descriptor < 0, descriptors.isEmpty { break }
            guard descriptor >= 0 else { continue }
            guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
                close(descriptor)
                guard needsWholeCount else { continue }
                throw refusal(
                    "another process works with \(profile), and both could spend the whole --limit-per-day; stop it, "
                        + "or give this one its own --profile")
            }
            let file = Self.identity(of: path)
            if descriptors.isEmpty { identity = file }
            descriptors.append(descriptor)
            if let work = Self.work(in: descriptor, identity: file) {
                found.merge(work)
            } else if needsWholeCount {
                throw refusal(
                    "\(path) is damaged, so the look-ups of the last 24 hours are unknown; to allow the whole "
                        + "--limit-per-day again, delete that file")
            } else {
                warning = "\(path) is damaged, so its unreported results and its count of look-ups were discarded"
            }
        }
        guard let own = descriptors.first else {
            throw .badInput(
                "cannot write \(profile).state (\(String(cString: strerror(errno)))), so a restart will forget the leases "
                    + "and the count of look-ups; give a --profile in a folder that you can write to")
        }
        self.found = found
        self.warning = warning
        descriptor = own
        self.identity = identity
        save(found)
        for other in descriptors.dropFirst() {
            ftruncate(other, 0)
            close(other)
        }
    }

    deinit { close(descriptor) }

    /// Replaces the file's contents. Returns whether that succeeded.
    @discardableResult
    package func save(_ work: SavedWork) -> Bool {
        guard let line = try? JSONCoding.encode(Contents(file: identity, work: work)) else { return false }
        // There is a single write and only the first line is read, so a kill leaves the old state or the new one.
        let members = Array(line.dropFirst())
        let bytes: [UInt8] = Self.header(for: members) + members + [UInt8(ascii: "\n")]
        let written = bytes.withUnsafeBytes { pwrite(descriptor, $0.baseAddress, $0.count, 0) }
        return written == bytes.count && ftruncate(descriptor, off_t(written)) == 0
    }

    /// The start of the line: the opening brace, and the checksum of the members that follow.
    private static func header(for members: [UInt8]) -> [UInt8] {
        Array(#"{"checksum":"\#(SHA256.hash(members).hex)","#.utf8)
    }

    private static func isIntact(_ line: ArraySlice<UInt8>) -> Bool {
        let isOfEarlierRelease: Bool = [#"{"file":"#, #"{"work":"#].contains { line.starts(with: $0.utf8) }
        return isOfEarlierRelease || line.starts(with: header(for: Array(line.dropFirst(header(for: []).count))))
    }

    /// Reads the saved work. It is empty if the file is new, and `nil` if the file is damaged.
    private static func work(in descriptor: Int32, identity: String) -> SavedWork? {
        var bytes = [UInt8](repeating: 0, count: Limits.savedWorkBytes)
        let count = bytes.withUnsafeMutableBytes { pread(descriptor, $0.baseAddress, $0.count, 0) }
        guard count != 0 else { return SavedWork() }
        let line = bytes.prefix(max(0, count)).prefix { $0 != UInt8(ascii: "\n") }
        guard isIntact(line), let contents = try? JSONCoding.decode(Contents.self, from: line) else { return nil }
        var work = contents.work
        if contents.file != identity { work.leases = [] }
        return work
    }

    private static func identity(of path: String) -> String {
        let attributes = try? FileManager.default.attributesOfItem(atPath: path)
        return [FileAttributeKey.systemNumber, .systemFileNumber].map { "\(attributes?[$0] ?? "")" }.joined(
            separator: ":")
    }
}
