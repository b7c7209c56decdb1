import Foundation
import LocalCluster

/// Wall clocks that can be moved while their programs run. Monotonic clocks and timers are not affected.
package struct FakeClocks: Sendable {
    private static let source: String = URL(filePath: #filePath).deletingLastPathComponent()
        .appending(path: "../../ShiftedClock/shifted-clock.c").standardized.path

    /// Holds the library, and a file with the offset of each clock.
    private let folder: String

    private var library: String { "\(folder)/clock.so" }

    /// Compiles the library into `folder`. Returns `nil` if that fails, or if it could not be preloaded from there.
    package static func build(in folder: String) async -> FakeClocks? {
        // `LD_PRELOAD` is a list with these separators.
        guard !folder.contains(where: " :".contains) else { return nil }
        let clocks = FakeClocks(folder: folder)
        let command: [String] = ["clang", "-shared", "-fPIC", "-O1", "-o", clocks.library, source]
        return (try? await ChildProcess.run(command)) == nil ? nil : clocks
    }

    /// Creates a clock that is right. Returns the command prefix that makes a program use it.
    package func add(_ name: String) throws -> [String] {
        try Data(count: MemoryLayout<Int64>.size).write(to: URL(filePath: file(name)))
        // Address Sanitizer otherwise insists on being the first library.
        let sanitizer: String = ProcessInfo.processInfo.environment["ASAN_OPTIONS"] ?? ""
        return [
            "env", "SHIFTED_CLOCK_FILE=\(file(name))", "LD_PRELOAD=\(library)",
            "ASAN_OPTIONS=\(sanitizer):verify_asan_link_order=0",
        ]
    }

    /// Sets a clock's offset, which is negative if it is behind. It takes effect at once.
    package func set(_ name: String, ahead seconds: Double) throws {
        let handle = try FileHandle(forUpdating: URL(filePath: file(name)))
        defer { try? handle.close() }
        let size: Int = MemoryLayout<Int64>.size
        // One store to shared memory, because a reader could see half of a `write`.
        guard let memory = mmap(nil, size, PROT_READ | PROT_WRITE, MAP_SHARED, handle.fileDescriptor, 0),
            memory != MAP_FAILED
        else { throw ChaosError.unreadable(file(name), "it cannot be mapped") }
        memory.assumingMemoryBound(to: Int64.self).pointee = Int64(seconds * 1000)
        munmap(memory, size)
    }

    private func file(_ name: String) -> String { "\(folder)/\(name).clock" }
}
