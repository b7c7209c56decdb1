import Files
import Foundation
import Synchronization

/// A failure with the exit status that it calls for. The description is empty if it has been reported already.
package struct LocalFailure: Error, CustomStringConvertible {
    package let description: String
    package let status: Int32

    package init(_ description: String, status: Int32 = 1) { (self.description, self.status) = (description, status) }
}

/// Ctrl-C, SIGTERM and SIGHUP, for a program that must clean up before it ends.
package enum StopRequest {
    private static let received = Atomic<Int32>(0)

    /// The signal that has arrived since ``listen()``.
    package static var signal: Int32? {
        let number = received.load(ordering: .relaxed)
        return number == 0 ? nil : number
    }

    /// From now on, the signals are only recorded. Call it once.
    static func listen() {
        for number in [SIGINT, SIGTERM, SIGHUP] {
            // A signal that is ignored, as under `nohup`, stays ignored.
            guard Foundation.signal(number, SIG_IGN) == nil else { continue }
            Foundation.signal(number) { StopRequest.received.store($0, ordering: .relaxed) }
        }
    }
}

/// Tests `condition` at least once, and again until it holds or the time is up. Returns whether it held.
package func poll(
    within limit: Duration, every pause: Duration = .milliseconds(20), isolation: isolated (any Actor)? = #isolation,
    until condition: () async throws -> Bool
) async rethrows -> Bool {
    let deadline = ContinuousClock.now + limit
    while try await !condition() {
        guard .now < deadline else { return false }
        try? await Task.sleep(for: pause)
    }
    return true
}

/// The TCP and UDP ports of this machine. Node I of a cluster uses base + 10 I and the next one.
package enum Ports {
    /// Connections that have just ended do not count: they do not block a listener.
    package static var inUse: Set<Int> {
        var ports: Set<Int> = []
        let listening = "0A"
        for table in ["tcp", "tcp6", "udp", "udp6"] {
            for line in Files.lines("/proc/net/\(table)") {
                let fields = line.split(separator: " ", maxSplits: 4)
                guard fields.count > 3, let port = Int(fields[1].suffix(4), radix: 16) else { continue }
                if table.hasPrefix("udp") || fields[3] == listening { ports.insert(port) }
            }
        }
        return ports
    }

    /// A base with free ports for so many nodes, below the range that outgoing connections use.
    ///
    /// Nothing reserves them, so programs that may run at the same time should search different ranges.
    package static func freeBase(for nodes: Int, in range: Range<Int> = 10_000..<30_000) throws -> Int {
        let used = inUse
        let bases = stride(from: range.lowerBound, to: range.upperBound, by: 10).shuffled()
        for base in bases where used.isDisjoint(with: base + 10...base + 10 * nodes + 1) { return base }
        throw LocalFailure("no free ports between \(range.lowerBound) and \(range.upperBound)")
    }
}

/// Text files, including those of `/proc`. A missing file or folder reads as empty.
package enum Files {
    package static func lines(_ path: String) -> [String] {
        FileHandle(forReadingAtPath: path).map(text)?.split(separator: "\n").map(String.init) ?? []
    }

    static func text(from handle: FileHandle) -> String {
        String(decoding: (try? handle.readToEnd()) ?? Data(), as: UTF8.self)
    }

    static func names(in path: String) -> [String] {
        (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []
    }
    package static func exists(_ path: String) -> Bool { FileManager.default.fileExists(atPath: path) }
    static func remove(_ path: String) throws { if exists(path) { try FileManager.default.removeItem(atPath: path) } }

    /// Replaces a file. Readers see the old contents or the new ones.
    package static func write(_ lines: [String], to path: String, isSecret: Bool = false) throws {
        let text = lines.map { $0.hasSuffix("\n") ? $0 : $0 + "\n" }.joined()
        do {
            try OpenFile<DiskError>.replace(path, with: Array(text.utf8), mode: isSecret ? 0o600 : 0o666)
        } catch {
            throw LocalFailure("cannot write \(error)")
        }
    }
}
