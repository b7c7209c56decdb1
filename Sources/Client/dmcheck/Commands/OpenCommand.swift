import ArgumentParser
import CheckClient
import CommandIO
import Foundation
import LocalCluster

struct OpenCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "open", abstract: "Open the console in a browser, signed in.",
        discussion: """
            It prints a link that works once, within ten minutes. In a desktop terminal, it also opens the link.
            """)

    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        let answer: Verbatim<SignInLink> = try await cluster.answer(to: .signInLink)
        Terminal.output(cluster.json ? try answer.json.line : answer.value.link)
        let environment: [String: String] = ProcessInfo.processInfo.environment
        guard !cluster.json, isatty(STDOUT_FILENO) == 1,
            environment["DISPLAY"] ?? environment["WAYLAND_DISPLAY"] != nil
        else { return }
        Browser.open(answer.value.link)
    }
}

enum Browser {
    /// Opens a link with `BROWSER` or `xdg-open`. A failure is not reported, because callers also print the link.
    static func open(_ link: String) {
        guard link.hasPrefix("http") else { return }
        let chosen: Substring? = ProcessInfo.processInfo.environment["BROWSER"]?.split(separator: ":").first
        // A detached browser survives a Ctrl-C that stops this program.
        guard let browser = try? ChildProcess([String(chosen ?? "xdg-open"), link], detached: true) else { return }
        Thread.detachNewThread { browser.wait() }
    }
}
