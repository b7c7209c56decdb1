import CheckClient

/// Finds options that are valid, but will hardly do what their author has meant.
package struct ArgumentWarnings {
    /// They take one list with commas, and of several the parser keeps the last.
    package static let listOptions: [String] = ["--from", "--only", "--ask"]
    /// They are usually hours or days, but a bare number means seconds.
    private static let durationOptions: [String] = ["--max-age", "--every", "--expires", "--older-than"]
    /// Nobody means days by a larger number.
    private static let plausibleDays: ClosedRange<Int> = 1...366

    private let arguments: ArraySlice<String>

    /// - Parameter arguments: a command line that the parser has accepted, without the program's name.
    package init(_ arguments: [String]) { self.arguments = arguments.prefix { $0 != "--" } }

    package var all: [String] {
        Self.listOptions.compactMap(aboutRepeatedList) + Self.durationOptions.compactMap(aboutMissingUnit)
    }

    private func aboutRepeatedList(_ option: String) -> String? {
        let lists = values(of: option)
        let ignored = lists.filter { $0 != lists.last }
        guard let last = lists.last, !ignored.isEmpty else { return nil }
        let named = ignored.map { "\(option) \($0.shellWord)" }.joined(separator: " ")
        let warning = "\(named) is ignored, because only the last \(option) counts"
        // For clients, --from is a time.
        guard arguments.first != "client" else { return warning }
        return "\(warning); for all of them, write \(option) \((ignored + [last]).joined(separator: ",").shellWord)"
    }

    private func aboutMissingUnit(_ option: String) -> String? {
        guard let number = values(of: option).last.flatMap({ Int($0) }), Self.plausibleDays.contains(number) else {
            return nil
        }
        return "\(option) \(number) counts in seconds; for days, write \(option) \(number)d"
    }

    private func values(of option: String) -> [String] {
        zip(arguments, arguments.dropFirst()).compactMap { previous, word in
            if word.hasPrefix(option + "=") { return String(word.dropFirst(option.count + 1)) }
            return previous == option ? word : nil
        }
    }
}
