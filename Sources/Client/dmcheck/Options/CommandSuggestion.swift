import ArgumentParser
import CheckClient
import Foundation

/// Guesses what somebody meant who has typed no command, or a wrong one.
enum CommandSuggestion {
    /// A word is a slip if this many letters must be added or removed to get a command. A wrong letter counts twice.
    private static let slipLetters: Int = 2

    /// - Throws: if there is a good guess. All else is left to the parser.
    static func refuseUnknownCommand(in arguments: [String]) throws(ValidationError) {
        var commands: [any ParsableCommand.Type] = Dmcheck.configuration.subcommands
        for (place, word) in arguments.enumerated() {
            guard !commands.isEmpty, !word.hasPrefix("-"), word != "help" else { return }
            if let known = commands.first(where: { $0._commandName == word || $0.configuration.aliases.contains(word) })
            {
                // The words after a command with a default are that one's arguments.
                commands = known.configuration.defaultSubcommand == nil ? known.configuration.subcommands : []
                continue
            }
            var meant: [String] = arguments
            if let name = nearest(to: word, of: commands.map { $0._commandName }) {
                meant[place] = name
            } else if place == 0, word.contains(where: "./@".contains) || FileManager.default.fileExists(atPath: word) {
                meant.insert("check", at: 0)
            } else {
                return
            }
            throw ValidationError(
                "'\(word)' is not a command. Did you mean: dmcheck \(meant.map(\.shellWord).joined(separator: " "))")
        }
    }

    private static func nearest(to word: String, of names: [String]) -> String? {
        let slips: [(name: String, letters: Int)] = names.map {
            ($0, Array($0).difference(from: Array(word.lowercased())).count)
        }
        return slips.filter { $0.letters <= slipLetters }.min { $0.letters < $1.letters }?.name
    }
}
