import Logging
import Node
import Testing

@Suite("The warning about replicas and --memory")
struct MemoryWarningTests {
    @Test("it comes once each time that the replicas alone begin to exceed it")
    func once() {
        let recorder = FailureLogTests.Recorder(logLevel: .warning)
        var warning = MemoryWarning(memory: 184, logger: Logger(label: "test") { _ in recorder })
        let counts = [16, 450, 480, 1024, 256, 512].map { replicas in
            warning.note(replicas: replicas)
            return recorder.lines.value.count
        }
        #expect(counts == [0, 0, 1, 1, 1, 2])
    }
}
