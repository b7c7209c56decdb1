import ArgumentParser
import CheckClient
import Foundation

struct OpenCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "open", abstract: "Open the console in a browser, signed in.",
        discussion: """
            It prints a link that works once, within ten minutes. On a terminal of a desktop it opens the link too.
            """)

    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        let answer: Verbatim<SignInLink> = try await cluster.answer(to: .signInLink)
        Terminal.output(cluster.json ? try answer.json.line : answer.value.link)
        let environment: [String: String] = ProcessInfo.processInfo.environment
        guard !cluster.json, isatty(STDOUT_FILENO) == 1,
            environment["DISPLAY"] ?? environment["WAYLAND_DISPLAY"] != nil,
            answer.value.link.hasPrefix("http")
        else { return }
        // The link is on the screen, so a desktop without this program needs no message.
        _ = try? Process.run(URL(fileURLWithPath: "/usr/bin/xdg-open"), arguments: [answer.value.link])
    }
}
