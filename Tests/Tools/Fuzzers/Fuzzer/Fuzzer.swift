import Dispatch
import FuzzedDecoders

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// libFuzzer's driver (compiler-rt, `FuzzerInterface.h`). It takes over the arguments, and calls back with each input.
@_silgen_name("LLVMFuzzerRunDriver")
private func runLibFuzzer(
    _ count: UnsafeMutablePointer<CInt>,
    _ arguments: UnsafeMutablePointer<UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>>,
    _ test: @convention(c) (UnsafePointer<UInt8>?, Int) -> CInt
) -> CInt

/// The callback, under the name that libFuzzer's own `main` expects. That `main` is linked, but is not this program's
/// entry point.
@_cdecl("LLVMFuzzerTestOneInput")
public func testOneInput(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    Fuzzer.run(Array(UnsafeBufferPointer(start: start, count: count)))
    return 0
}

/// Drives the decoder that `DMCHECK_FUZZED` names; started by `Scripts/dev/fuzz`.
@main
struct Fuzzer {
    private static let decoder: FuzzedDecoder = {
        let name = getenv("DMCHECK_FUZZED").map { String(cString: $0) } ?? ""
        guard let decoder = FuzzedDecoder.all.first(where: { $0.name == name }) else {
            fatalError("DMCHECK_FUZZED must be one of \(FuzzedDecoder.all.map(\.name).joined(separator: " "))")
        }
        return decoder
    }()

    static func main() {
        var count = CommandLine.argc
        var arguments = CommandLine.unsafeArgv
        _ = decoder
        exit(runLibFuzzer(&count, &arguments, testOneInput))
    }

    /// Aborts if a guarantee is violated, so that libFuzzer records a crash.
    fileprivate static func run(_ input: [UInt8]) {
        switch decoder.run {
        case .atOnce(let run):
            do throws(ViolatedGuarantee) { try run(input) } catch { fatalError("\(error)") }
        case .asynchronously(let run):
            let done = DispatchSemaphore(value: 0)
            Task {
                do throws(ViolatedGuarantee) { try await run(input) } catch { fatalError("\(error)") }
                done.signal()
            }
            done.wait()
        }
    }
}
