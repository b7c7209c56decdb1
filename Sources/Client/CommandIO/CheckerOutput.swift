import CheckClient
import Tables

/// Turns the bytes that one run of a command writes into a checker's lines, and ends output that has no end.
package struct CheckerOutput {
    private let command: String
    private let isForLists: Bool
    private let lineBytes: Int
    private let mostLines: Int
    private var splitter: LineSplitter
    /// What the splitter has not seen yet.
    private var unread: ArraySlice<UInt8> = []
    private var hasEnded: Bool = false
    private var lines: Int = 0
    /// The names, in lower case, whose lists have begun, and those whose lists have an invalid page.
    private var begun: Set<String> = []
    private var spoiled: Set<String> = []

    /// A line that was meant as a page of a list.
    private struct InvalidPage: Decodable {
        let screenName: String
        let related: JSONValue
    }

    package init(of command: String, users: Int, isForLists: Bool) {
        self.command = command
        self.isForLists = isForLists
        lineBytes = isForLists ? CheckClient.Limits.listLineBytes : CheckClient.Limits.checkerLineBytes
        mostLines = 2 * users + CheckClient.Limits.checkerLinesBeyond
        splitter = LineSplitter(limit: lineBytes)
    }

    package mutating func add(_ bytes: UnsafeRawBufferPointer) { unread = (Array(unread) + bytes)[...] }

    /// After this, ``next()`` also returns a last line that has no end.
    package mutating func end() { hasEnded = true }

    /// The next line that is not blank; `nil` if there is no whole one yet.
    package mutating func next() throws(CheckerFailure) -> CheckerLine? {
        while let text = splitter.next(&unread) ?? (hasEnded ? splitter.finish() : nil) {
            guard !text.isTooLong else {
                throw CheckerFailure("'\(command)' writes a line of more than \(lineBytes) bytes")
            }
            let line = CheckerLine(String(decoding: text.bytes, as: UTF8.self), continuing: begun)

            // `maxConnections` limits the lines that continue a list.
            if !isForLists || line?.continuesList != true { lines += 1 }
            guard lines <= mostLines else { throw CheckerFailure("'\(command)' writes too much: \(lines) lines") }
            if let line, !isForLists || admit(line, readFrom: text.bytes) { return line }
        }
        return nil
    }

    /// Drops the rest of a list after an invalid page. Otherwise the accounts on that page would seem to have left it.
    private mutating func admit(_ line: CheckerLine, readFrom bytes: some Sequence<UInt8>) -> Bool {
        if case .result(let result) = line {
            let name: String = result.screenName.lowercased()
            if line.continuesList { begun.insert(name) }
            return !spoiled.contains(name)
        }
        if let page = try? JSONCoding.decode(InvalidPage.self, from: bytes) {
            spoiled.insert(page.screenName.lowercased())
        }
        return true
    }
}

extension CheckerLine {
    /// Whether the line adds users to a list that has more parts.
    fileprivate var continuesList: Bool {
        guard case .result(let result) = self, let list = result.list else { return false }
        return !list.isLast && !list.related.isEmpty
    }
}
