import Foundation
import Testing

/// `test_environment.py` tests what is removed. This shows that it happens in the program of the tests.
@Suite("The tests' environment")
struct TestEnvironmentTests {
    @Test(
        "the profile and the default node are not the user's",
        arguments: ["XDG_STATE_HOME", "XDG_DATA_HOME", "DMCHECK_DATA"])
    func ownFolders(variable: String) throws {
        let folder = try #require(ProcessInfo.processInfo.environment[variable])
        #expect(folder.contains("/dmcheck-state-"))
    }
}
