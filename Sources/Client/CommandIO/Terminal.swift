import CheckClient
import Foundation
import Logging
import Synchronization
import Values

/// Standard output and standard error. All text for people passes through here and is escaped with
/// ``Swift/StringProtocol/shown(keepingLines:)``.
package enum Terminal {
    /// Whether standard error is a terminal, so that a person reads it.
    package static var isWatched: Bool { isatty(STDERR_FILENO) == 1 }
    /// Whether standard error shows a progress line.
    package static var showsProgress: Bool { canRewriteLines(of: STDERR_FILENO) }

    /// Whether a stream is a terminal that understands escape codes.
    package static func canRewriteLines(of stream: Int32) -> Bool {
        isatty(stream) == 1 && ProcessInfo.processInfo.environment["TERM"] != "dumb"
    }

    /// Writes a line to standard output, or several.
    package static func output(_ line: String) { put(line + "\n") }

    /// Asks on standard error until the answer is yes or no. The end of the input is no.
    package static func agrees(to question: String) -> Bool {
        while true {
            _ = writeAll(Array("dmcheck: \(question) [y/n] ".utf8), to: STDERR_FILENO)
            let answer: String = readLine()?.trimmingCharacters(in: .whitespaces).lowercased() ?? "n"
            if ["y", "yes", "n", "no"].contains(answer) { return answer.hasPrefix("y") }
        }
    }

    /// Writes text to standard output.
    package static func put(_ text: String) { output(Array(text.shown(keepingLines: true).utf8)) }

    /// Writes export data: unchanged to a file or pipe, escaped to a terminal.
    package static func export(_ piece: [UInt8]) {
        if isatty(STDOUT_FILENO) == 1 {
            put(String(decoding: piece, as: UTF8.self).replacing("\r\n", with: "\n"))
        } else {
            output(piece)
        }
    }

    /// Writes bytes to standard output; when that fails the program ends and says why.
    private static func output(_ bytes: [UInt8]) {
        guard let fault = writeAll(bytes, to: STDOUT_FILENO) else { return }
        guard fault == EPIPE, outlastsPipe.load(ordering: .relaxed) else { leave(after: fault) }
        isPipeClosed.store(true, ordering: .relaxed)
    }

    private static let outlastsPipe: Atomic<Bool> = Atomic(false)
    private static let isPipeClosed: Atomic<Bool> = Atomic(false)

    /// Runs a job to its end even if the reader of its output leaves early, as `head` does. Only then does the closed
    /// pipe end the program, unless the job has failed.
    package static func finishingDespiteClosedPipe(_ job: () async throws -> Void) async rethrows {
        signal(SIGPIPE, SIG_IGN)
        outlastsPipe.store(true, ordering: .relaxed)
        try await job()
        if isPipeClosed.load(ordering: .relaxed) { leave(after: EPIPE) }
    }

    /// Writes all bytes, however many calls that takes. Returns the system's error number, if there is one.
    package static func writeAll(_ bytes: [UInt8], to descriptor: Int32) -> Int32? {
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { write(descriptor, $0.baseAddress, $0.count) }
            if count >= 0 {
                rest = rest.dropFirst(count)
            } else if errno == EAGAIN {
                // Another program has made the stream that we share non-blocking.
                var stream = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
                poll(&stream, 1, -1)
            } else if errno != EINTR {
                return errno
            }
        }
        return nil
    }

    /// Exits after a failed write to standard output: silently for a closed pipe, as usual, otherwise with the reason.
    package static func leave(after fault: Int32) -> Never {
        if fault == EPIPE {
            signal(SIGPIPE, SIG_DFL)
            raise(SIGPIPE)
        } else {
            let reason = String(cString: strerror(fault)).lowercased()
            printError("dmcheck: cannot write to standard output: \(reason); the output is not complete")
        }
        exit(1)
    }

    /// Writes a line to standard error.
    package static func printError(_ line: String) {
        // A failure to write to standard error cannot be reported.
        _ = writeAll(Array((line.shown(keepingLines: true) + "\n").utf8), to: STDERR_FILENO)
    }

    /// Replaces the progress line, on a terminal only.
    package static func progress(_ line: String, on stream: Int32 = STDERR_FILENO) {
        guard canRewriteLines(of: stream) else { return }
        _ = writeAll(Array(("\r\u{1B}[K" + fitted(line.shown(), columns: columns(of: stream))).utf8), to: stream)
    }

    /// Clears the progress line.
    package static func endProgress() { progress("") }

    /// Truncates a line to the terminal's width, because a wrapped line cannot be overwritten.
    package static func fitted(_ line: String, columns: Int) -> String { String(line.prefix(max(0, columns - 1))) }

    /// The terminal's current width; it can change at any time.
    private static func columns(of stream: Int32) -> Int {
        var size = winsize()
        guard ioctl(stream, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0 else { return 80 }
        return Int(size.ws_col)
    }
}

/// Writes log events to standard error, escaped to exactly one line each.
package struct LogStream: TextOutputStream, Sendable {
    package static func handler(label: String) -> any LogHandler { StreamLogHandler(label: label, stream: LogStream()) }

    package func write(_ event: String) {
        let line = event.hasSuffix("\n") ? event.dropLast() : event[...]
        Terminal.printError(line.shown())
    }
}

/// A table for people: a header, then rows, each column as wide as its widest cell so far.
package struct TextTable: Sendable {
    private let header: [String]
    private var widths: [Int]
    private var headerIsWritten = false

    package init(_ header: String...) { self.init(header: header) }

    package init(header: [String]) {
        self.header = header
        widths = header.map(\.count)
    }

    /// Formats rows, preceded by the header on the first call. A long table is formatted in parts to bound memory.
    package mutating func lines(_ rows: [[String]]) -> [String] {
        // A line break in a cell would look like another row.
        let rows = rows.map { $0.map { $0.shown() } }
        for row in rows {
            for (column, cell) in row.enumerated() where column < widths.count {
                widths[column] = max(widths[column], Self.width(of: cell))
            }
        }
        var lines = headerIsWritten ? [] : [line(header)]
        headerIsWritten = true
        lines += rows.map(line)
        return lines
    }

    private func line(_ cells: [String]) -> String {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(widths.reduce(0) { $0 + $1 + 2 })
        var gap: Int = 0
        for (column, cell) in cells.enumerated() {
            bytes.append(contentsOf: repeatElement(UInt8(ascii: " "), count: gap))
            bytes.append(contentsOf: cell.utf8)
            gap = 2 + max(0, (column < widths.count ? widths[column] : 0) - Self.width(of: cell))
        }
        var line: String = String(decoding: bytes, as: UTF8.self)
        while line.last == " " { line.removeLast() }
        return line
    }

    /// The number of characters. In printable ASCII, each byte is one.
    private static func width(of cell: String) -> Int {
        var text: String = cell
        let isPlain: Bool = text.withUTF8 { bytes in bytes.allSatisfy { 0x20 <= $0 && $0 < 0x7F } }
        return isPlain ? text.utf8.count : text.count
    }

    /// A list of names and values, the values in one column.
    package static func facts(_ facts: [(name: String, value: String)]) -> String {
        let facts = facts.map { (name: $0.name.shown(), value: $0.value.shown()) }
        let width = facts.map(\.name.count).max() ?? 0
        return facts.map { name, value in
            value.isEmpty ? name : name + String(repeating: " ", count: width - name.count + 2) + value
        }.joined(separator: "\n")
    }
}

extension Encodable {
    /// The value as one line of JSON.
    package var line: String {
        get throws { String(decoding: try JSONCoding.encode(self), as: UTF8.self) }
    }
}
