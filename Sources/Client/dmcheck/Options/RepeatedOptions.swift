import ArgumentParser
import Foundation

/// Refuses an option that is given twice, unless it is declared as an array. The parser would keep only its last value.
enum RepeatedOptions {
    /// The part of the parser's `--experimental-dump-help` that describes a command's own arguments.
    private struct Description: Decodable {
        struct Command: Decodable {
            let arguments: [Argument]
        }

        let command: Command
    }

    private struct Argument: Decodable {
        struct Name: Decodable {
            let kind: String
            let name: String
        }

        let kind: String
        let isRepeating: Bool
        let names: [Name]?

        var spellings: [String] { (names ?? []).map { ($0.kind == "long" ? "--" : "-") + $0.name } }
    }

    /// - Parameter arguments: the command line that the parser has accepted for `command`.
    static func refuse(in arguments: [String], of command: any ParsableCommand.Type) throws {
        var words: ArraySlice<String> = arguments.prefix { $0 != "--" }
        guard words.count(where: { $0.hasPrefix("-") }) > 1 else { return }
        let description: Description = try JSONDecoder().decode(Description.self, from: Data(command._dumpHelp().utf8))
        let options: [Argument] = description.command.arguments.filter { $0.kind == "option" }

        var given: Set<[String]> = []
        while let word = words.popFirst() {
            let name: String = String(word.prefix { $0 != "=" })
            guard let option = options.first(where: { $0.spellings.contains(name) }) else { continue }
            // Its value may look like an option.
            if name == word { words = words.dropFirst() }
            guard option.isRepeating || given.insert(option.spellings).inserted else {
                throw ValidationError("\(name) is given twice, but takes one value. Leave one of them out.")
            }
        }
    }
}
