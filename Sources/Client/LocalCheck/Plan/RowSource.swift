import CheckClient
import CommandIO
import Foundation
import Tables
import Values

import enum Values.Platform

/// What `check` and `dataset add` take their rows from.
package enum RowSource: Hashable, Sendable {
    /// `-` is standard input.
    case file(String)
    /// Accounts as they were typed: `@name`, or the address of a profile.
    case names([String])
    case groups(GroupList)

    /// If a file has the first argument's name, the argument means that file.
    package init(_ first: String, _ others: [String]) throws(WrongUsage) {
        let isFile: Bool = first == "-" || FileManager.default.fileExists(atPath: first)
        if !isFile, Self.isAccount(first) {
            if let odd = others.first(where: { !Self.isAccount($0) }) { throw Self.unexpected(odd) }
            self = .names([first] + others)
            return
        }
        guard !isFile, Self.isAddress(first) else {
            if let odd = others.first { throw Self.unexpected(odd) }
            self = .file(first)
            return
        }
        if let odd = others.first(where: { !Self.isAddress($0) }) { throw Self.unexpected(odd) }
        let text: String = ([first] + others).joined(separator: " ")
        do { self = .groups(try GroupList(text)) } catch {
            let odd: String? = text.split(separator: " ").map(String.init).first { AccountGroup(address: $0) == nil }
            let advice: String? = odd.map { Remedy(forLink: $0)?.text ?? "For one account, write @NAME." }
            let sentence: String = error.description.prefix(1).uppercased() + error.description.dropFirst()
            throw WrongUsage("\(sentence).\(advice.map { " " + $0 } ?? "")")
        }
    }

    package var groups: GroupList? { if case .groups(let list) = self { list } else { nil } }
    package var isFile: Bool { if case .file = self { true } else { false } }
    package var isNames: Bool { if case .names = self { true } else { false } }

    /// The endings of tables, which make a file's name look like a Bluesky handle.
    private static let fileEndings: Set<String> = [
        "csv", "tsv", "tab", "txt", "json", "jsonl", "ndjson", "gz", "xls", "xlsx", "xlsm", "ods", "numbers",
    ]

    /// The failure for a file that does not exist, and whose name may be an account's.
    var missingAtSign: CommandFailure? {
        guard case .file(let path) = self, !FileManager.default.fileExists(atPath: path),
            ScreenName(path) != nil || path.hasPrefix("did:"),
            !Self.fileEndings.contains(URL(filePath: path).pathExtension.lowercased())
        else { return nil }
        return CommandFailure("cannot read \(path): there is no such file; if you mean the account, write @\(path)")
    }

    /// The page of a post, or a profile's tab, does not say whether its owner or a group is meant.
    private static func isAccount(_ text: String) -> Bool {
        guard !text.hasPrefix("@") else { return true }
        guard let owner = WrittenName.pageOwner(text[...])?.owner, !owner.isEmpty else { return false }
        let last: Substring = text.prefix { $0 != "?" && $0 != "#" }.split(separator: "/").last ?? ""
        return BlueskyPlatform.unescaped(last).lowercased() == owner.lowercased()
    }

    private static func isAddress(_ text: String) -> Bool {
        text.contains("://") || text.hasPrefix("go.bsky.app/") || WrittenName.isOnPlatform(text)
            || AccountGroup(address: text) != nil || Remedy(forLink: text) != nil
    }

    private static func unexpected(_ argument: String) -> WrongUsage {
        WrongUsage(
            "Unexpected argument '\(argument)'; only addresses of groups can be combined. Give one file, up to "
                + "\(GroupList.mostGroups) addresses, or names with @ before each.")
    }
}
