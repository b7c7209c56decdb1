import ArgumentParser
import CheckClient
import CommandIO
import Foundation

/// The `--out` option of a command that makes a token.
struct SecretOutput: ParsableArguments {
    @Option(
        help: ArgumentHelp("Write it to a file that only you can read, instead of printing it.", valueName: "file"),
        completion: .file())
    var out: String?

    /// Has the token made and writes it. A file that cannot be written is found out before, because a token is shown once.
    ///
    /// The file holds the token alone, also with `--json`.
    func write<Answer>(asJSON: Bool, _ secret: (Answer) -> String, make: () async throws -> Verbatim<Answer>)
        async throws
    {
        let file = try OutputFile(out, isPrivate: true)
        guard let path = file.path else {
            let answer: Verbatim<Answer> = try await make()
            Terminal.output(asJSON ? try answer.json.line : secret(answer.value))
            var status = stat()
            guard fstat(STDOUT_FILENO, &status) == 0, SecretFile.isExposed(status) else { return }
            return Terminal.printError(
                "dmcheck: warning: others can read the file that this secret went to; use --out FILE, or chmod 600 it")
        }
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
