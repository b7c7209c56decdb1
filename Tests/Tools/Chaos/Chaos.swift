import ArgumentParser
import Foundation

/// Injects faults into a real local cluster under load, and checks the invariants.
@main
struct Chaos: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dmcheck-chaos",
        abstract: "Injects faults into a real local cluster under load, and checks the invariants.",
        discussion: "Scripts/chaos calls this, in network namespaces of its own where that is permitted.",
        subcommands: [RunCommand.self, CheckCommand.self],
        defaultSubcommand: RunCommand.self
    )

    static func main() async {
        // Block the signals before a second thread starts, so that all threads inherit the mask.
        Interruption.block()
        // The nodes inherit these. They start with the real defaults, and fail to reach Bluesky.
        unsetenv("DMCHECK_PLAYGROUND")
        for name in ["DMCHECK_BLUESKY_URL", "DMCHECK_X_URL"] { setenv(name, "http://127.0.0.1:9", 1) }
        await main(nil)
    }

    /// Prints why the command cannot run.
    static func refusal(_ error: some Error) -> ExitCode {
        printError("\(error)")
        return ExitCode(2)
    }
}
