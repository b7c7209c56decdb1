import ArgumentParser
import CheckClient
import CommandIO
import Foundation
import LocalCheck

/// The `--out` option of a command that makes a token.
struct SecretOutput: ParsableArguments {
    @Option(
        help: ArgumentHelp("Write it to a file that only you can read, instead of printing it.", valueName: "file"),
        completion: .file())
    var out: String?

    @Flag(help: "Replace the file of --out even if it holds something else.")
    var force: Bool = false

    /// Has the token made and writes it. A file that cannot be written is found out before, because a token is shown once.
    ///
    /// The file holds the token alone, also with `--json`.
    ///
    /// - Parameter mark: a text that every token of this kind has. Only a file with such a token is replaced.
    func write<Answer>(
        asJSON: Bool, _ secret: (Answer) -> String, havingMark mark: String,
        make: () async throws -> Verbatim<Answer>
    ) async throws {
        let file = try OutputFile(out, isPrivate: true)
        guard let path = file.path else {
            var status = stat()
            if fstat(STDOUT_FILENO, &status) == 0, SecretFile.isExposed(status), fchmod(STDOUT_FILENO, 0o600) != 0 {
                throw CommandFailure("others can read the file that this secret would go to; give --out FILE")
            }
            let answer: Verbatim<Answer> = try await make()
            return Terminal.output(asJSON ? try answer.json.line : secret(answer.value))
        }
        let token: OutputContents = .text("token of this kind") {
            $0.split(whereSeparator: \.isWhitespace).count == 1 && $0.contains(mark)
        }
        try await file.requireReplaceable(by: token, option: "--out", force: force)
        try await file.write { write in try await write(Array((secret(make().value) + "\n").utf8)) }
        Terminal.output(
            asJSON ? try JSONValue.object(["file": .string(path)]).line : "written to \(path); keep it private")
    }

    /// The text of a secret's file, without white space around it.
    static func read(_ path: String, _ what: String) throws(CommandFailure) -> String {
        guard let contents = FileManager.default.contents(atPath: path) else {
            throw CommandFailure("cannot read \(what) from \(path); check its name and permissions")
        }
        SecretFile.warnIfExposed(path)
        return String(decoding: contents, as: UTF8.self).trimmingCharacters(in: .whitespacesAndNewlines)
    }

}
