import CommandIO
import Foundation
import Testing

@Suite("A platform's token is made private")
struct SecretFileTests {
    @Test(
        "only a file that everybody can read is changed", arguments: [(0o644, 0o600), (0o444, 0o400), (0o640, 0o640)])
    func protect(before: Int, after: Int) throws {
        let path: String = NSTemporaryDirectory() + "/token-\(UUID().uuidString)"
        try "token".write(toFile: path, atomically: true, encoding: .utf8)
        defer { unlink(path) }
        chmod(path, mode_t(before))
        SecretFile.protect(path)
        var status = stat()
        #expect(stat(path, &status) == 0)
        #expect(Int(status.st_mode & 0o777) == after)
    }
}
