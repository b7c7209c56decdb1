import Testing
import XCTest

/// Starts the tests. Without this file, SwiftPM would index every test module to search for XCTest cases, and there are none.
@main
enum TestRunner {
    static func main() async {
        guard CommandLine.arguments.contains("swift-testing") else { XCTMain([]) }
        await Testing.__swiftPMEntryPoint() as Never
    }
}
