import Foundation
import Logging
import Node

/// Standard output and standard error. All text for people passes through here and is escaped with
/// ``Swift/StringProtocol/shown(keepingLines:)``.
package enum Terminal {
    /// Whether standard error is a terminal.
    package static var showsProgress: Bool { isatty(STDERR_FILENO) == 1 }

    /// Writes a line to standard output, or several.
    package static func output(_ line: String) { put(line + "\n") }

    /// Writes text to standard output.
    package static func put(_ text: String) { output(Array(text.shown(keepingLines: true).utf8)) }

    /// Writes export data: unchanged to a file or pipe, escaped to a terminal.
    package static func export(_ piece: [UInt8]) {
        if isatty(STDOUT_FILENO) == 1 { put(String(decoding: piece, as: UTF8.self)) } else { output(piece) }
    }

    /// Writes bytes to standard output; when that fails the program ends and says why.
    private static func output(_ bytes: [UInt8]) {
        if let fault = writeAll(bytes, to: STDOUT_FILENO) { leave(after: fault) }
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
    package static func progress(_ line: String) {
        guard showsProgress else { return }
        _ = writeAll(Array(("\r\u{1B}[K" + fitted(line.shown(), columns: columns)).utf8), to: STDERR_FILENO)
    }

    /// Clears the progress line.
    package static func endProgress() {
        guard showsProgress else { return }
        _ = writeAll(Array("\r\u{1B}[K".utf8), to: STDERR_FILENO)
    }

    /// Truncates a line to the terminal's width, because a wrapped line cannot be overwritten.
    package static func fitted(_ line: String, columns: Int) -> String { String(line.prefix(max(0, columns - 1))) }

    /// The width of the terminal now; it can change at any time.
    private static var columns: Int {
        var size = winsize()
        guard ioctl(STDERR_FILENO, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0 else { return 80 }
        return Int(size.ws_col)
    }
}

/// Writes log events to standard error, escaped to exactly one line each.
struct LogStream: TextOutputStream, Sendable {
    static func handler(label: String) -> any LogHandler { StreamLogHandler(label: label, stream: LogStream()) }

    func write(_ event: String) {
        let line = event.hasSuffix("\n") ? event.dropLast() : event[...]
        Terminal.printError(line.shown())
    }
}
