import Foundation
import FuzzedDecoders
import HTTPServer
import Routes
import TestConditions
import Testing

@Suite("No input costs more than linear time", .longComputation, .serialized, .timeLimit(.minutes(10)))
struct LinearCostTests {
    /// The size ratio of the two inputs. Linear cost grows by this factor, and quadratic cost by its square. The limit
    /// lies between them.
    private static let growth = 8
    private static let limit = 24.0
    /// Below this many nanoseconds a ratio is only noise.
    private static let noise = 3_000_000.0
    /// An input that costs fewer nanoseconds per byte passes without a ratio. An input of megabytes pays for page faults on
    /// fresh memory, while the smaller one reuses memory, so a fast linear decoder can exceed ``limit``.
    ///
    /// This raises ``noise`` only above 100 kB, and allows 126 ms for 4 MiB. Quadratic cost cannot hide there: reading such
    /// a body again for each of its 4,096 kibibytes, even at 10 bytes a nanosecond, would take 1.7 seconds.
    private static let noisePerByte = 30.0
    private static let runs = 5

    @Test(
        "the largest body of a call, filled with values that are slow to parse",
        arguments: FuzzedDecoder.routes.routes.indices.filter { HostileBody.limit(of: $0) != nil })
    func bodies(position: Int) async throws {
        let route = FuzzedDecoder.routes.routes[position]
        var size = try #require(HostileBody.limit(of: position))
        #if DEBUG
            // 4 MiB take a minute for each call without the optimizer, and quadratic cost shows at much smaller sizes.
            size = min(size, 256 * 1024)
        #endif
        let line = Array("\(route.method) \(HostileBody.path(of: route))\n".utf8)
        let small = HostileBody.all(for: route, bytes: size / Self.growth)
        let large = HostileBody.all(for: route, bytes: size)
        #expect(small.count == large.count && !large.isEmpty)
        for (small, large) in zip(small, large) {
            #expect(large.text.utf8.count <= size, "\(large.name)")
            await Self.expectLinear(
                .calls, line + Array(small.text.utf8), line + Array(large.text.utf8),
                "\(route.path.text): \(large.name)")
        }
    }

    @Test("a request's target of 16 KiB")
    func targets() async {
        let pieces = ["/a", "/%CC%80", "/%F0%9F%87%A6", "/v1?%CC%80%CC%96", "&a=b", "?a=%CC%96%CC%80", "/%2F", "?=&"]
        for piece in pieces {
            let (small, large) = (16_384 / Self.growth, 16_384)
            await Self.expectLinear(
                .calls, Array(("GET /" + HostileBody.repeated(piece, small)).utf8),
                Array(("GET /" + HostileBody.repeated(piece, large)).utf8), piece)
        }
    }

    @Test("a list in which each row closes the quotation mark of the row before and leaves another one open")
    func quotationMarks() async throws {
        let csv = try #require(FuzzedDecoder.all.first { $0.name == "csv" })
        let list = { (rows: Int) in Array(("screenName\n" + String(repeating: "a\",\"b\n", count: rows)).utf8) }
        await Self.expectLinear(csv, list(100), list(900), "rows with quotation marks")
    }

    @Test("all other external input", arguments: FuzzedDecoder.all.map(\.name))
    func decoders(name: String) async throws {
        let decoder = try #require(FuzzedDecoder.all.first { $0.name == name })
        let size = 32_768
        for text in HostileBody.texts {
            await Self.expectLinear(
                decoder, Array(text.of(size / Self.growth).utf8), Array(text.of(size).utf8), "\(name): \(text.name)")
        }
        for byte in [0x00, 0x0A, 0x22, 0x7B, 0x80, 0xFF] as [UInt8] {
            await Self.expectLinear(
                decoder, Array(repeating: byte, count: size / Self.growth), Array(repeating: byte, count: size),
                "\(name): \(byte)")
        }
    }

    private static func expectLinear(
        _ decoder: FuzzedDecoder, _ small: [UInt8], _ large: [UInt8], _ what: String
    ) async {
        // Other load on the machine only adds time, so the fastest run counts. One good run is enough.
        var least = (small: Double.infinity, large: Double.infinity)
        for _ in 0..<runs {
            least.large = min(least.large, await ProcessorTime.spent(by: decoder, on: large))
            if least.large < max(noise, noisePerByte * Double(large.count)) { return }
            least.small = min(least.small, await ProcessorTime.spent(by: decoder, on: small))
            if least.large / least.small < limit { return }
        }
        Issue.record("\(what): \(large.count) bytes cost \(least.large / least.small) times as much as \(small.count)")
    }
}

/// The processor time of a task, on whatever threads it runs, and of nothing else in the process.
private final class ProcessorTime: TaskExecutor {
    private let queue = DispatchQueue(label: "measured")
    /// Accessed only on the queue.
    private nonisolated(unsafe) var nanoseconds = 0.0

    /// Measures the decoder on the input, and ignores its result.
    static func spent(by decoder: FuzzedDecoder, on input: [UInt8]) async -> Double {
        let measured = ProcessorTime()
        let task = Task(executorPreference: measured) {
            do throws(ViolatedGuarantee) {
                switch decoder.run {
                case .atOnce(let run): try run(input)
                case .asynchronously(let run): try await run(input)
                }
            } catch {
                Issue.record("\(error)")
            }
        }
        await task.value
        return measured.queue.sync { measured.nanoseconds }
    }

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        queue.async {
            let begin = Self.now
            job.runSynchronously(on: self.asUnownedTaskExecutor())
            self.nanoseconds += Self.now - begin
        }
    }

    /// The processor time that this thread has used.
    private static var now: Double {
        var time = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return Double(time.tv_sec) * 1e9 + Double(time.tv_nsec)
    }
}
