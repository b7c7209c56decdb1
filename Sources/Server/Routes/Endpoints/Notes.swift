import API
import Coding
import Coordinator
import Datasets
import HTTPServer
import ShardMessages
import Values

/// Ticks, notes and the mark `doNotContact`.
extension Endpoints {
    var notes: [Route] {
        [
            Route(PutNote.self) { operation, call in
                let record: DatasetRecord = try await access(call).record(named: operation.name)
                let edit = NoteEdit(
                    contacted: operation.contacted, text: operation.note, revision: operation.revision,
                    isMarked: operation.doNotContact)
                return try await access(call).apply(edit, to: Self.account(operation.accountID), in: record)
            },
            Route(ShowNote.self) { operation, call in
                let record: DatasetRecord = try await access(call).record(named: operation.name)
                return try await access(call).note(about: Self.account(operation.accountID), in: record)
            },
            Route(ShowContacts.self) { try await access($1).allContacts(of: Self.account($0.accountID)) },
            Route(ListDoNotContact.self) { _, call in
                let page: Listing<MarkedAccount> = try await markedAccounts(call.page, call)
                return API.Page(page) { $0 }
            },
            Route(DeleteDoNotContact.self) { operation, call in
                try await access(call).perform(.unmark(Self.account(operation.accountID)), patiently: false)
                return Done()
            },
        ]
    }

    func markedAccounts(_ page: PageRequest, _ call: Call) async throws -> Listing<MarkedAccount> {
        let number: Int? = page.cursor.flatMap { try? Int(encoded: $0) }
        guard (number == nil) == (page.cursor == nil) else { throw MalformedCall.invalidCursor }
        let (items, next) = try await access(call).markedAccounts(before: number, limit: page.limit)
        return Listing(items: items, next: next?.encoded())
    }

    private static func account(_ text: String) throws(MalformedCall) -> AccountID {
        guard let account = AccountID(text) else {
            throw MalformedCall(.notFound("The path must end with the account's id, as in the column accountID."))
        }
        return account
    }
}
