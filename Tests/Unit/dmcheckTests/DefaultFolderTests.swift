import Testing
import dmcheck

@Suite("The data folder of a command that names none")
struct DefaultFolderTests {
    private static let personal: String = "/home/ann/.local/share/dmcheck"
    private static let local: String = DefaultFolder.local

    @Test(
        "the console uses one folder wherever it starts, unless there is one here, and other commands find it",
        arguments: [
            ([], personal, local), ([personal], personal, personal), ([local], local, local),
            ([local, personal], local, local),
        ] as [([String], String, String)])
    func choice(existing: [String], forConsole: String, found: String) {
        let folders = DefaultFolder(environment: ["HOME": "/home/ann"]) { existing.contains($0) }
        #expect(folders.forConsole == forConsole && folders.found == found)
    }

    @Test("XDG_DATA_HOME counts if it is an absolute path", arguments: [("/d", "/d/dmcheck"), ("d", personal)])
    func dataHome(value: String, folder: String) {
        let folders = DefaultFolder(environment: ["HOME": "/home/ann", "XDG_DATA_HOME": value]) { _ in false }
        #expect(folders.forConsole == folder)
    }

    @Test("a playground and a joining node stay out of the console's folder")
    func otherClusters() async throws {
        let others: [[String: StartFlag]] = [["playground": .flag(true)], ["join": .texts(["a:1"])]]
        for flags in others {
            let settings: StartSettings = try await StartSettings(
                flags: flags, environment: ["HOME": "/home/ann"], file: nil, hostName: "host", isConsole: true)
            #expect(settings.data == Self.local)
        }
    }
}
