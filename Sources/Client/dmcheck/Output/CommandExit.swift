import ArgumentParser
import CheckClient
import CommandIO
import Foundation
import Tables

/// The output and exit code for a command that threw an error.
package struct CommandExit: Hashable, Sendable {
    package let standardOutput: String
    package let standardError: String
    package let code: Int32

    /// Maps an error to an exit code: `0` for help, `2` for wrong usage, `1` for everything else.
    package init(of error: any Error) {
        switch error {
        case ClientError.refused(let problem):
            let question = RecordPlaces(
                refused: problem.possibleRefusals ?? [], contacted: problem.possibleContacts ?? [])
            self.init(failure: "\(error)", advising: problem.readingOptions, asking: question)
        case let error as ClientError: self.init(failure: "\(error)")
        case let error as CommandFailure:
            self.init(
                failure: error.description, advising: error.advisedOptions, asking: error.question,
                needsContacts: error.needsContacts)
        case let error as TableError: self.init(failure: error.description, advising: error.advisedOptions)
        // Thrown by a running command. Parser errors are handled below and include the usage text.
        case let error as ValidationError:
            self.init(standardOutput: "", standardError: "dmcheck: " + error.message.oneLine, code: 2)
        case let error as WrongUsage:
            self.init(standardOutput: "", standardError: "dmcheck: " + error.message.oneLine, code: 2)
        case let error as ExitCode: self.init(standardOutput: "", standardError: "", code: error.rawValue == 0 ? 0 : 1)
        default:
            let message = Dmcheck.fullMessage(for: error).replacing(String.noBreakSpace, with: " ")
            switch Dmcheck.exitCode(for: error) {
            case .success: self.init(standardOutput: message, standardError: "", code: 0)
            case .validationFailure: self.init(standardOutput: "", standardError: message, code: 2)
            default: self.init(failure: error.inWords)
            }
        }
    }

    private init(
        failure: String, advising options: String? = nil, asking question: RecordPlaces = RecordPlaces(),
        needsContacts: Bool = false
    ) {
        let arguments: ArraySlice<String> = CommandLine.arguments.dropFirst()
        var message: String = Self.completingRemedy(in: failure.oneLine, options: options, arguments: arguments)
        if !question.isEmpty {
            let none = RecordPlaces(
                refused: question.refused.isEmpty ? [] : [RecordPlaces.nowhere],
                contacted: question.contacted.isEmpty ? [] : [RecordPlaces.nowhere])
            let others: [String] = arguments.filter { !needsContacts || $0 != "--not-contacted" }
            message += """
                .
                If these places are such records, run this, without any that is none:
                  \(Self.command(question.contacted.isEmpty ? others : Array(arguments), naming: question))
                If none is, run:
                  \(Self.command(others, naming: none))
                """
        }
        self.init(standardOutput: "", standardError: "dmcheck: " + message, code: 1)
    }

    /// The user's command with the options that name these places, as a shell takes it.
    package static func command(_ arguments: [String], naming places: RecordPlaces) -> String {
        let named: [(String, String)] =
            places.refused.map { ("--refused", $0) } + places.contacted.map { ("--contacted-column", $0) }
        // The parser takes a word that begins with a dash for an option, and zsh expands one with an equals sign.
        let options: [String] = named.flatMap { $1.hasPrefix("-") || $1.hasPrefix("=") ? ["\($0)=\($1)"] : [$0, $1] }
        let end: Int = arguments.firstIndex(of: "--") ?? arguments.endIndex
        var words: [String] = arguments
        words.insert(contentsOf: options, at: end)
        return (["dmcheck"] + words).map(\.shellWord).joined(separator: " ")
    }

    /// Replaces the options that the refusal of a file advises with the user's command plus those options.
    package static func completingRemedy(in message: String, options: String?, arguments: ArraySlice<String>) -> String
    {
        guard let options, !options.isEmpty, !arguments.contains("--") else { return message }
        let replaced: [String] = options.split(separator: " ").filter { $0.hasPrefix("--") }.map(String.init)
        var words: [String] = ["dmcheck"]
        var rest: ArraySlice<String> = arguments
        while let word = rest.popFirst() {
            if replaced.contains(word) {
                rest = rest.dropFirst()
            } else if !replaced.contains(where: { word.hasPrefix($0 + "=") }) {
                words.append(word.shellWord)
            }
        }
        return message.replacing(Remedy.optionMark + options, with: ", run: \(words.joined(separator: " ")) \(options)")
    }

    private init(standardOutput: String, standardError: String, code: Int32) {
        self.standardOutput = standardOutput
        self.standardError = standardError
        self.code = code
    }

    /// Prints the output and exits.
    func leave() -> Never {
        if !standardOutput.isEmpty { Terminal.output(standardOutput) }
        if !standardError.isEmpty { Terminal.printError(standardError) }
        exit(code)
    }
}

extension String {
    fileprivate static let noBreakSpace: String = "\u{A0}"

    /// A help text in which no line ends inside a quoted command. ``CommandExit`` prints ordinary spaces again.
    var withUnbrokenCommands: String {
        split(separator: "\"", omittingEmptySubsequences: false)
            .enumerated()
            .map { place, part in
                let isCommand: Bool = !place.isMultiple(of: 2) && part.hasPrefix("dmcheck ")
                return isCommand ? String(part).replacing(" ", with: Self.noBreakSpace) : String(part)
            }
            .joined(separator: "\"")
    }

    /// The message for a terminal: on one line, and without the names that options have in the API.
    fileprivate var oneLine: String {
        split(whereSeparator: \.isNewline).map { $0.trimmingCharacters(in: .whitespaces) }.joined(separator: " ")
            .replacing(#/ \(over HTTP: \w+=\)/#, with: "")
    }
}

/// Parses a command line without running the command.
package enum CommandLineParsing {
    /// The help or error that these arguments produce; `nil` if they are a valid command.
    package static func ending(of arguments: [String]) async -> CommandExit? {
        do {
            var command: any ParsableCommand = try await Dmcheck.command(of: arguments)
            // The help command is synchronous and must run to produce its text.
            if !(command is any AsyncParsableCommand) { try command.run() }
            return nil
        } catch {
            return CommandExit(of: error)
        }
    }
}
