import ArgumentParser
import CheckClient
import CommandIO
import Tables
import Values

extension DatasetCommand {
    struct Note: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Mark an account as contacted, or write a note about it.",
            discussion: """
                The dataset's table then ends with the columns contactedAt and note. Without an option, the note is shown.
                """)

        @Argument(help: "The dataset.")
        var name: String

        @Argument(
            help: "The account's id, its name, or the address of its profile. Put @ before a name that has only digits."
        )
        var account: String

        @Flag(exclusivity: .exclusive, help: "Whether you have written to it.")
        var contact: Contact?

        @Option(help: "The note, of at most \(CommonLimits.rowNoteLength) characters. An empty text removes it.")
        var text: String?

        @OptionGroup var cluster: ClusterOptions

        enum Contact: EnumerableFlag { case contacted, notContacted }

        private var label: ScreenName? {
            AccountID(account).map { ScreenName(id: $0) } ?? AccountCell.account(in: account)
        }

        func validate() throws {
            guard label != nil else {
                throw ValidationError("'\(account)' is not an account; write \(ScreenName.writtenFormat).")
            }
        }

        func run() async throws {
            let call: CheckClient.Call<DatasetNote> = .note(
                name, accountID: try await accountID(), contacted: contact.map { $0 == .contacted }, text: text)
            try await cluster.show(call) { note in
                TextTable.facts([("contacted", note.contactedAt.map { Wording.time($0) } ?? "no"), ("note", note.note)])
            }
        }

        private func accountID() async throws -> String {
            if let id = label?.id { return id.text }
            let typed: String = label?.folded ?? account
            guard let id = try await cluster.connected({ try await $0.send(.owner(of: typed)).accountID }) else {
                throw CommandFailure(
                    "the cluster knows no id for \(typed), and a note belongs to an id; check the name, or wait until the "
                        + "account is checked")
            }
            return id
        }
    }
}
