import Foundation
import LocalCluster
import TestConditions
import Testing

@Suite("Threads that still run while a node exits can use libcrypto", .needsRealNodes)
struct ExitTests {
    /// Stands in for such a thread. A library's destructor runs after the exit handlers.
    private static let lateCaller = """
        #include <openssl/crypto.h>
        #include <stdio.h>
        __attribute__((destructor)) static void call(void) {
            fputs(OPENSSL_init_crypto(0, NULL) ? "libcrypto works\\n" : "libcrypto is gone\\n", stderr);
        }
        """

    /// Builds it, and returns the variables that load it beside a shifted clock or a sanitizer.
    private func preload(in folder: String) async throws -> [String] {
        let (source, library) = ("\(folder)/late.c", "\(folder)/late.so")
        try Self.lateCaller.write(toFile: source, atomically: true, encoding: .utf8)
        try await ChildProcess.run(["clang", "-shared", "-fPIC", "-o", library, source, "-lcrypto"])
        return ["LD_PRELOAD": library, "ASAN_OPTIONS": "verify_asan_link_order=0"].map { name, value in
            "\(name)=\(ProcessInfo.processInfo.environment[name] ?? ""):\(value)"
        }
    }

    @Test("after SIGTERM, and after it has found a damaged file")
    func lateCall() async throws {
        try await SingleNode.run { node, _ in
            #expect(node.terminate() == 0)
            let variables = try await preload(in: node.folder)
            try #require(try await node.start(variables: variables).served)
            #expect(node.terminate() == 0)
            #expect(node.complaint.hasSuffix("libcrypto works"))

            try Data(repeating: 0x5A, count: 4096).write(to: URL(filePath: node.folder + "/shards/0003-1.db"))
            try #require(try await !node.start(variables: variables).served)
            #expect(node.waitUntilExit() == 1)
            #expect(node.complaint.contains("damaged") && node.complaint.hasSuffix("libcrypto works"))
        }
    }
}
