import Foundation
import Values

// What organisers record about people: ticks and notes, which belong to a dataset, and the mark `doNotContact`.

package struct PutNote: APIOperation {
    private static let stays: String = "stays as it is if not given"

    package static let endpoint: Endpoint<DatasetNote> = Endpoint(
        Self(), .PUT, "/v1/datasets/{name}/notes/{accountID}", "Note that an account was contacted, or a text about it",
        access: .operator, answers: .json(200, "The account's note"), problems: [.notFound, .conflict])
    @Path package var name: DatasetName = .blank
    @Path package var accountID: String = ""
    @Field(note: PutNote.stays) package var contacted: Bool? = nil
    @Field(.length(0...CommonLimits.rowNoteLength), note: PutNote.stays) package var note: String? = nil
    @Field(note: "the one that you saw; if the text has changed since and differs from note, the answer is 409")
    package var revision: Int? = nil
    @Field(note: "holds in every dataset; \(PutNote.stays)") package var doNotContact: Bool? = nil
}

package struct ShowNote: APIOperation {
    package static let endpoint: Endpoint<DatasetNote> = Endpoint(
        Self(), .GET, "/v1/datasets/{name}/notes/{accountID}",
        "An account's tick and note, with those of other datasets",
        access: .operator, answers: .json(200, "The account's note"), problems: [.notFound, .conflict])
    @Path package var name: DatasetName = .blank
    @Path package var accountID: String = ""
}

package struct ShowContacts: APIOperation {
    package static let endpoint: Endpoint<AccountContacts> = Endpoint(
        Self(), .GET, "/v1/contacts/{accountID}", "An account's mark, and its ticks and notes in all datasets",
        access: .operator, answers: .json(200, "What is recorded, which may be nothing"),
        problems: [.notFound, .conflict])
    @Path package var accountID: String = ""
}

package struct ListDoNotContact: APIOperation {
    package static let endpoint: Endpoint<Page<MarkedAccount>> = Endpoint(
        Self(), .GET, "/v1/do-not-contact", "The accounts that must never be written to, newest first",
        access: .operator, answers: .json(200, "A page of accounts"), problems: [.conflict])
}

package struct DeleteDoNotContact: APIOperation {
    package static let endpoint: Endpoint<Done> = Endpoint(
        Self(), .DELETE, "/v1/do-not-contact/{accountID}", "Allow writing to an account again", access: .operator,
        answers: .empty("It is not marked"), problems: [.notFound, .conflict])
    @Path package var accountID: String = ""
}

extension Call {
    /// Changes the organiser's note about an account of a dataset. What is not given stays as it is.
    ///
    /// - Parameters:
    ///   - contacted: Whether the account has been written to. Repeating `true` keeps the first time.
    ///   - text: At most 2,000 characters.
    public static func note(_ dataset: String, accountID: String, contacted: Bool? = nil, text: String? = nil) -> Self
    where Answer == DatasetNote {
        changeNote(dataset, accountID: accountID, contacted: contacted, text: text)
    }

    /// Replaces the text of a note, unless somebody else has changed it meanwhile. The node then answers `409`.
    ///
    /// - Parameter revision: The ``DatasetNote/revision`` of the text that you saw.
    public static func replaceNote(_ dataset: String, accountID: String, text: String, revision: Int) -> Self
    where Answer == DatasetNote {
        changeNote(dataset, accountID: accountID, text: text, revision: revision)
    }

    /// Marks an account of a dataset as one that must never be written to. That holds in every dataset, later ones too.
    public static func markDoNotContact(_ dataset: String, accountID: String) -> Self where Answer == DatasetNote {
        changeNote(dataset, accountID: accountID, doNotContact: true)
    }

    /// Removes that mark, also from an account that is in no dataset.
    public static func mayContact(_ accountID: String) -> Self where Answer == Done {
        Self(DeleteDoNotContact(accountID: accountID))
    }

    /// The accounts that must never be written to, newest first.
    public static var doNotContact: Call<Page<MarkedAccount>> { .init(ListDoNotContact()) }

    /// The note about an account of a dataset, with those of other datasets.
    public static func showNote(_ dataset: String, accountID: String) -> Self where Answer == DatasetNote {
        Self(ShowNote(accountID: accountID)) { $0.$name = dataset }
    }

    /// All that organisers have recorded about an account.
    public static func contacts(of accountID: String) -> Self where Answer == AccountContacts {
        Self(ShowContacts(accountID: accountID))
    }

    package static func changeNote(
        _ dataset: String, accountID: String, contacted: Bool? = nil, text: String? = nil, revision: Int? = nil,
        doNotContact: Bool? = nil
    ) -> Self where Answer == DatasetNote {
        let change = PutNote(
            accountID: accountID, contacted: contacted, note: text, revision: revision, doNotContact: doNotContact)
        return Self(change) { $0.$name = dataset }
    }
}

/// What an organiser has noted about an account of a dataset.
public struct DatasetNote: Model {
    /// When it was marked as contacted; `nil` if it is not.
    @Nullable public var contactedAt: Date? = nil
    /// The text, which may be empty.
    public var note: String = ""
    /// The name of the operator who has marked it as contacted, if that is known.
    @Nullable public var contactedBy: String? = nil
    /// 0 before the first text. It rises with each change of the text.
    public var revision: Int?
    /// Whether the account must never be written to.
    public var doNotContact: Bool?
    /// Its ticks and notes in other datasets.
    public var elsewhere: [ContactRecord]?
    /// Only in the answer to a change with `contacted: true`: `false` if the account had been contacted already.
    public var isNewContact: Bool?

    package static let schemaNote: String =
        "contactedBy: an operator; revision: rises with each change of the text; elsewhere: in other datasets; "
        + "isNewContact: after a PUT with contacted true, whether the account had not been contacted before"
    package init() {}
}

/// The tick and the note that an account has in one dataset.
public struct ContactRecord: Model {
    /// The dataset's name.
    public var dataset: String = ""
    /// When it was marked as contacted; `nil` if it has only a note.
    @Nullable public var contactedAt: Date? = nil
    /// The name of the operator who has marked it as contacted, if that is known.
    @Nullable public var contactedBy: String? = nil
    /// The text, which may be empty.
    public var note: String = ""

    package init() {}
}

/// All that organisers have recorded about an account. Deleting the account erases it, and turns a mark into a block.
public struct AccountContacts: Model {
    /// Whether the account must never be written to.
    public var doNotContact: Bool = false
    /// Its ticks and notes, by the datasets' names.
    public var datasets: [ContactRecord] = []

    package init() {}
}

/// An account that must never be written to.
public struct MarkedAccount: Model {
    /// Its last known name, or else its id.
    public var account: String = ""
    /// Its id. In an export it is empty until a check has found one.
    public var accountID: String = ""
    /// When it was marked.
    public var markedAt: Date = Date.distantPast
    /// The name of the operator who has marked it, if that is known.
    public var markedBy: String?

    package static let schemaNote: String = "account: its last known name, or else its id; markedBy: an operator"
    package init() {}
}
