import CommandIO
import Cryptography
import Foundation

/// Remembers that dmcheck has written a table, and from what, so that it can tell later whether anybody has edited it.
///
/// A cell that differs from its source may have been typed into the table, or corrected in the source. Only this
/// record tells which. It holds nothing but hashes, and without it the table counts as edited.
struct OutputRecord {
    enum History {
        case edited
        case untouched(hasSameSource: Bool)
    }

    private static var folder: String { StateFolder.path + "-outputs" }

    let path: String

    private var file: String { "\(Self.folder)/\(Self.hash(OutputFile.target(of: path).path))" }
    private var state: String? { FileState(at: path).map { Self.hash($0.text) } }

    func history(for source: AnswerSource) -> History {
        guard let state, let text = try? String(contentsOfFile: file, encoding: .utf8), text.hasPrefix(state) else {
            return .edited
        }
        return .untouched(hasSameSource: text.hasSuffix(Self.hash(source.identity)))
    }

    func noteWritten(from source: AnswerSource) {
        guard let state, StateFolder.make(Self.folder) else { return }
        try? "\(state) \(Self.hash(source.identity))".write(toFile: file, atomically: false, encoding: .utf8)
    }

    private static func hash(_ text: String) -> String {
        SHA256.hash(Array(text.utf8)).prefix(12).map { String(format: "%02x", $0) }.joined()
    }
}

extension OutputFile {
    /// Call it when an answer table was written into the file.
    package func noteWritten(from source: AnswerSource) {
        if let path { OutputRecord(path: path).noteWritten(from: source) }
    }
}
