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
    case group(AccountGroup)

    /// If a file has the first argument's name, the argument means that file.
    package init(_ first: String, _ others: [String]) throws(WrongUsage) {
        let isFile: Bool = first == "-" || FileManager.default.fileExists(atPath: first)
        if !isFile, Self.isAccount(first) {
            if let odd = others.first(where: { !Self.isAccount($0) }) { throw Self.unexpected(odd) }
            self = .names([first] + others)
            return
        }
        if !isFile, let group = AccountGroup(address: first) {
            self = .group(group)
        } else if !isFile, Self.isAddress(first) {
            let forms: [String] = Platform.allCases.flatMap { $0.definition.groupForms }
            throw WrongUsage(
                "'\(first)' is not a group that dmcheck can read. It reads followers, follows, lists and starter packs "
                    + "(\(forms.joined(separator: ", "))). Likes, reposts and searches are not. For one account, write @NAME."
                    + (Remedy(forLink: first).map { " " + $0.text } ?? "")
            )
        } else {
            self = .file(first)
        }
        if let odd = others.first { throw Self.unexpected(odd) }
    }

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
            || Remedy(forLink: text) != nil
    }

    private static func unexpected(_ argument: String) -> WrongUsage {
        guard TableFormat(path: argument) != nil else {
            return WrongUsage(
                "Unexpected argument '\(argument)'; give one file, one address, or names with @ before each.")
        }
        // Advising `-o` with this name would overwrite the file, if it is a second list.
        return WrongUsage(
            "Unexpected argument '\(argument)'; one file is read at a time, so give each its own run. The option -o "
                + "names a new file for the answers of check.")
    }
}
