#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// The kernel's disk statistics for this process.
enum ProcessDisk {
    /// Bytes written to storage since the process started; 0 if unavailable.
    static func bytesWritten() -> Int64 {
        guard let text = try? String(contentsOfFile: "/proc/self/io", encoding: .utf8) else { return 0 }
        for line in text.split(separator: "\n") where line.hasPrefix("write_bytes: ") {
            return Int64(line.dropFirst("write_bytes: ".count)) ?? 0
        }
        return 0
    }
}
