import ArgumentParser
import CheckClient
import CommandIO
import Foundation
import Tables
import Values

extension DatasetCommand {
    struct Note: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "note",
            abstract: "Record that an account was contacted or must not be contacted, or write a note about it.",
            discussion: """
                The dataset's table then ends with the columns contactedAt and note. Without an option, the note is \
                shown, with the account's contact dates and notes from other datasets.
                """)

        @Argument(help: "The dataset.")
        var name: String

        @Argument(help: TypedAccount.help)
        var account: String

        @Flag(exclusivity: .exclusive, help: "Whether you have written to it.")
        var contact: Contact?

        @Flag(exclusivity: .exclusive, help: "Whether the account must never be contacted, in any dataset.")
        var mark: Mark?

        @Option(help: "The note, of at most \(CommonLimits.rowNoteLength) characters. An empty text removes it.")
        var text: String?

        @OptionGroup var cluster: ClusterOptions

        enum Contact: EnumerableFlag { case contacted, notContacted }
        enum Mark: EnumerableFlag { case doNotContact, mayContact }

        func validate() throws { _ = try TypedAccount(account) }

        func run() async throws {
            let call: CheckClient.Call<DatasetNote> = .changeNote(
                name, accountID: try await TypedAccount(account).id(in: cluster),
                contacted: contact.map { $0 == .contacted }, text: text, doNotContact: mark.map { $0 == .doNotContact })
            try await cluster.show(call, \.text)
        }
    }
}

extension UsersCommand {
    struct MayContact: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "may-contact",
            abstract: "Remove \"do not contact\" from accounts, even if they are in no dataset.")

        @Argument(
            help:
                "Ids, names or addresses of profiles, or one file of accounts. Put @ before a name that has only digits."
        )
        var accounts: [String]

        @OptionGroup var cluster: ClusterOptions

        private var file: String? {
            accounts.count == 1 && (accounts[0] == "-" || FileManager.default.fileExists(atPath: accounts[0]))
                ? accounts[0] : nil
        }

        func validate() throws { for text in accounts where file == nil { _ = try TypedAccount(text) } }

        func run() async throws {
            let labels: [ScreenName] =
                if let file { try await Self.accounts(in: file) } else {
                    try accounts.map { try TypedAccount($0).label }
                }
            let unknown: [String] = try await cluster.connected { client in
                var unknown: [String] = []
                for label in labels {
                    let id: String? =
                        if let id = label.id { id.text } else {
                            try await client.send(.owner(of: label.folded)).accountID
                        }
                    guard let id else {
                        unknown.append(label.folded)
                        continue
                    }
                    _ = try await client.send(.mayContact(id))
                    if !cluster.json { Terminal.output("\(label.id?.text ?? label.folded) may be contacted") }
                }
                return unknown
            }
            guard unknown.isEmpty else { throw TypedAccount.failure(withoutID: unknown.joined(separator: ", ")) }
            if cluster.json { Terminal.output("{}") }
        }

        private static func accounts(in path: String) async throws -> [ScreenName] {
            let options = ReadingOptions(purpose: .dataset, scratchFolder: FileManager.default.temporaryDirectory.path)
            var labels: [ScreenName] = []
            do {
                let layout: TableLayout = try await TableReader.read(FileChunks(at: path), options) { _, rows in
                    for row in rows {
                        // A number of the owner's beside a name may be anybody's id.
                        guard let user = row.user else { continue }
                        let isSure: Bool = !row.hasUnprovenID || !user.screenName.platform.definition.idsAreNumbers
                        labels.append(
                            (isSure ? user.accountID : nil).map { ScreenName(id: $0) } ?? user.screenName.withoutVariant
                        )
                    }
                }
                guard !labels.isEmpty else { throw TableError.noAccount(in: layout) }
            } catch let error as TableError {
                // This command has none of the options that the error advises.
                throw CommandFailure("\(path): \(error.cause); give a file in UTF-8 with one column of accounts")
            }
            return labels
        }
    }
}

/// An account as an organiser names it on the command line.
private struct TypedAccount {
    static let help: ArgumentHelp =
        "The account's id, its name, or the address of its profile. Put @ before a name that has only digits."

    let label: ScreenName

    init(_ text: String) throws {
        guard let label = AccountID(text).map({ ScreenName(id: $0) }) ?? AccountCell.account(in: text) else {
            throw ValidationError("'\(text)' is not an account; write \(ScreenName.writtenFormat).")
        }
        self.label = label
    }

    func id(in cluster: ClusterOptions) async throws -> String {
        if let id = label.id { return id.text }
        let name: String = label.folded
        guard let id = try await cluster.connected({ try await $0.send(.owner(of: name)).accountID }) else {
            throw Self.failure(withoutID: name)
        }
        return id
    }

    static func failure(withoutID name: String) -> CommandFailure {
        CommandFailure(
            "the cluster knows no id for \(name), and notes and contacts are stored by id; check the name, or wait until "
                + "the account is checked")
    }
}

extension DatasetNote {
    fileprivate var text: String {
        var facts: [(name: String, value: String)] = [
            ("contacted", Self.tick(contactedAt, by: contactedBy)), ("note", note),
        ]
        if doNotContact == true { facts.insert(("do not contact", "yes, in every dataset"), at: 0) }
        for other in elsewhere ?? [] {
            facts.append(("in \(other.dataset)", "contacted: \(Self.tick(other.contactedAt, by: other.contactedBy))"))
            if !other.note.isEmpty { facts.append(("  note", other.note)) }
        }
        return TextTable.facts(facts)
    }

    private static func tick(_ time: Date?, by author: String?) -> String {
        time.map { Wording.time($0) + (author.map { ", by \($0)" } ?? "") } ?? "no"
    }
}

extension AccountContacts {
    /// What deleting the account forgets, as sentences.
    func losses(isDone: Bool) -> [String] {
        let verb: String = isDone ? "is" : "would be"
        var lines: [String] = []
        if !datasets.isEmpty {
            lines.append(
                "the record of contacts and notes in \(datasets.map(\.dataset).joined(separator: ", ")) \(verb) forgotten"
            )
        }
        if doNotContact {
            lines.append(
                "its \"do not contact\" \(verb) replaced by a block, so that no dataset of this cluster offers the "
                    + "person again")
        }
        return lines
    }
}
