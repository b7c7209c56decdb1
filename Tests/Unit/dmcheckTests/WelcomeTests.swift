import Node
import Testing
import Values
import dmcheck

@Suite("What a node says on a terminal")
struct WelcomeTests {
    @Test(
        "it names its page, and commands that find its folder",
        arguments: [("./dmcheck-data", ""), ("/srv/n1", " --data /srv/n1"), ("ann's n1", #" --data 'ann'\''s n1'"#)])
    func advice(folder: String, option: String) {
        let text = Welcome.text(
            for: NodeConfiguration(dataFolder: folder, name: "n1"), at: HostPort(host: "0.0.0.0", port: 81),
            hasToken: true, environment: [:])
        #expect(text.contains("https://127.0.0.1:81/\n"))
        #expect(text.contains("dmcheck dataset add FILE\(option)\n") && text.contains("dmcheck work\(option)\n"))
    }
}
