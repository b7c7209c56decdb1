import Foundation
import LocalCluster

/// Names that a program gets from a preloaded library, so that a test needs neither root nor a name server.
enum MadeUpNames {
    /// Its look-up never ends.
    static let hanging: String = "hanging.test"
    /// It has the address that the test gives.
    static let known: String = "made-up.test"

    private static let source: String = URL(filePath: #filePath).deletingLastPathComponent()
        .appending(path: "../../../Tools/MadeUpNames/made-up-names.c").standardized.path

    /// Compiles the library into `folder`, and returns the variables that make a program use it.
    static func environment(in folder: String, address: String = "127.0.0.1") async throws -> [String: String] {
        let library = "\(folder)/made-up-names.so"
        try await ChildProcess.run(["clang", "-shared", "-fPIC", "-o", library, source])
        // Address Sanitizer otherwise insists on being the first library.
        let sanitizer = ProcessInfo.processInfo.environment["ASAN_OPTIONS"] ?? ""
        return [
            "LD_PRELOAD": library, "MADE_UP_ADDRESS": address, "ASAN_OPTIONS": "\(sanitizer):verify_asan_link_order=0",
        ]
    }
}
