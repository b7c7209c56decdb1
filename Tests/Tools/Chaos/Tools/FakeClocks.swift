import Foundation

/// Wall clocks with an offset from a file (libfaketime). Monotonic clocks are not affected.
package struct FakeClocks: Sendable {
    package let library: String

    /// - Parameter prefixes: the folders below which libraries are installed.
    package static func find(below prefixes: [String] = ["/usr", "/usr/local"]) -> FakeClocks? {
        // Where there is a `lib64`, the libraries in `lib` may be for 32 bits.
        let files = prefixes.flatMap { prefix in
            ["lib/x86_64-linux-gnu", "lib/aarch64-linux-gnu", "lib64", "lib"].flatMap { libraries in
                ["faketime/", "libfaketime/", ""].map { "\(prefix)/\(libraries)/\($0)libfaketimeMT.so.1" }
            }
        }
        return files.first { FileManager.default.fileExists(atPath: $0) }.map(FakeClocks.init)
    }

    /// The command prefix that makes a program use the clock in `file`.
    func entry(_ file: String) -> [String] {
        [
            // The name of this switch depends on the library's version, so set both.
            "env", "DONT_FAKE_MONOTONIC=1", "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_TIMESTAMP_FILE=\(file)",
            "FAKETIME_CACHE_DURATION=\(Limits.clockFileSeconds)", "LD_PRELOAD=\(library)",
            // The library adds an environment variable. That moves the environment away from the arguments, and Swift's
            // runtime then cannot find them. Starting through a shell avoids this, because the variable already exists.
            "bash", "-c", "exec \"$@\"", "clock",
        ]
    }

    /// Removes the library's state for an ended process. The library leaks it after a shell's `exec`.
    func forget(_ process: Int32) {
        unlink("/dev/shm/sem.faketime_sem_\(process)")
        unlink("/dev/shm/faketime_shm_\(process)")
    }

    /// Sets the clock's offset. It takes effect within a second.
    func set(_ file: String, ahead seconds: Double) throws {
        let text = "\(seconds < 0 ? "-" : "+")\(decimal(abs(seconds)))\n"
        try text.write(toFile: file, atomically: true, encoding: .utf8)
    }

    /// Formats a number without an exponent.
    private func decimal(_ number: Double) -> String {
        let thousandths = Int((number * 1000).rounded())
        let fraction = String(thousandths % 1000)
        return "\(thousandths / 1000).\(String(repeating: "0", count: 3 - fraction.count))\(fraction)"
    }
}
