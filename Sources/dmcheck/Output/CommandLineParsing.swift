import ArgumentParser

/// Parses a command line without running the command.
package enum CommandLineParsing {
    /// The help or error that these arguments produce; `nil` if they are a valid command.
    package static func ending(of arguments: [String]) async -> CommandExit? {
        do {
            var command = try await Dmcheck.asyncParseAsRoot(arguments)
            // The help command is synchronous and must run to produce its text.
            if !(command is any AsyncParsableCommand) { try command.run() }
            return nil
        } catch {
            return CommandExit(of: error)
        }
    }
}
