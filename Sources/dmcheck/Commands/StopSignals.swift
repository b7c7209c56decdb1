import Dispatch
import Foundation
import Node

/// The signals that stop a volunteer, as an asynchronous sequence.
struct StopSignals {
    /// Yields one element per stop request.
    let sequence: AsyncStream<Void>
    private let continuation: AsyncStream<Void>.Continuation
    private let sources: [any DispatchSourceSignal]

    init() {
        let (sequence, continuation) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(2))
        self.sequence = sequence
        self.continuation = continuation
        sources = StopSignal.numbers.map { number in
            // The default disposition would end the process before the dispatch source sees the signal.
            signal(number, SIG_IGN)
            let source = DispatchSource.makeSignalSource(signal: number, queue: .global())
            source.setEventHandler { continuation.yield() }
            source.resume()
            return source
        }
    }

    /// Requests a stop from within the program.
    var stop: @Sendable () -> Void { { [continuation] in continuation.yield() } }
}
