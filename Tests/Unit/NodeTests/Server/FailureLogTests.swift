import Logging
import TestConditions
import Testing

@Suite("The log of a failed call", .needsRealNodes, .timeLimit(.minutes(1)))
struct FailureLogTests {
    struct Recorder: LogHandler {
        let lines = Mutable<[String]>([])
        var metadata: Logger.Metadata = [:]
        var logLevel = Logger.Level.error

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }

        func log(event: LogEvent) { lines.set { $0.append("\(event.metadata ?? [:])") } }
    }

    @Test("the cause of a 500 is in the log, and not in the answer")
    func cause() async throws {
        let recorder = Recorder()
        let answer = try await TestServer.run(log: recorder) {
            try await $0.send("GET", "/v1/users/broken", token: StandInCoordinator.operatorToken)
        }
        #expect(answer?.status == 500 && !String(decoding: answer?.body ?? [], as: UTF8.self).contains("planted"))
        #expect(recorder.lines.value.contains { $0.contains("a planted cause") })
    }
}
