import Foundation

/// A process's resource usage, from `/proc`.
struct ProcessFigures: Sendable {
    /// Processor time in user and in kernel mode, in seconds.
    let processorSeconds: Double
    /// The current and the peak resident memory, in bytes.
    let residentBytes: Int
    let peakResidentBytes: Int
    /// Bytes that the process caused to be written to a disk.
    let writtenBytes: Int

    init(of process: Int32) {
        processorSeconds = Self.seconds(inFields: 14...15, of: process)
        let status = Self.text("/proc/\(process)/status")
        residentBytes = Self.number("VmRSS:", in: status) * 1024
        peakResidentBytes = Self.number("VmHWM:", in: status) * 1024
        writtenBytes = Self.number("write_bytes:", in: Self.text("/proc/\(process)/io"))
    }

    /// The processor time to the nanosecond. `processorSeconds` counts in hundredths of a second.
    static func exactProcessorSeconds(of process: Int32) -> Double {
        var (clock, time) = (clockid_t(), timespec())
        guard clock_getcpuclockid(process, &clock) == 0, clock_gettime(clock, &time) == 0 else { return .nan }
        return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
    }

    /// The processor time of a process and of its children, whether they run or have ended.
    static func processorSeconds(withChildrenOf process: Int32) -> Double {
        let children = text("/proc/\(process)/task/\(process)/children").split(separator: " ").compactMap { Int32($0) }
        return ([process] + children).reduce(0) { $0 + seconds(inFields: 14...17, of: $1) }
    }

    /// Adds up times from `stat`, in which fields 14 and 15 are the process's own, and 16 and 17 its ended children's.
    private static func seconds(inFields numbers: ClosedRange<Int>, of process: Int32) -> Double {
        let stat = text("/proc/\(process)/stat")
        // The second field is the program's name in brackets, and may hold anything.
        let fields = stat.suffix(from: stat.lastIndex(of: ")") ?? stat.startIndex).split(separator: " ")
        let ticks = fields.dropFirst(numbers.lowerBound - 2).prefix(numbers.count).compactMap { Double($0) }
        return ticks.reduce(0, +) / Double(sysconf(Int32(_SC_CLK_TCK)))
    }

    private static func text(_ path: String) -> String {
        String(decoding: FileManager.default.contents(atPath: path) ?? Data(), as: UTF8.self)
    }

    private static func number(_ name: String, in text: String) -> Int {
        for line in text.split(separator: "\n") where line.hasPrefix(name) {
            let digits = line.dropFirst(name.count).drop { !$0.isNumber }.prefix { $0.isNumber }
            return Int(digits) ?? 0
        }
        return 0
    }
}
