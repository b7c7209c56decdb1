import Foundation
import Values

package struct PutNote: APIOperation {
    package static let endpoint: Endpoint<DatasetNote> = Endpoint(
        Self(), .PUT, "/v1/datasets/{name}/notes/{accountID}", "Note that an account was contacted, or a text about it",
        access: .operator, answers: .json(200, "The account's note"), problems: [.notFound, .conflict])
    @Path package var name: DatasetName = .blank
    @Path package var accountID: String = ""
    @Field(note: "stays as it is if not given") package var contacted: Bool? = nil
    @Field(.length(0...CommonLimits.rowNoteLength), note: "stays as it is if not given") package var note: String? = nil
}

extension Call {
    /// Changes the organiser's note about an account of a dataset. What is not given stays as it is.
    ///
    /// - Parameters:
    ///   - contacted: Whether the account has been written to. Repeating `true` keeps the first time.
    ///   - text: At most 2,000 characters.
    public static func note(_ dataset: String, accountID: String, contacted: Bool? = nil, text: String? = nil) -> Self
    where Answer == DatasetNote {
        var call = Self(PutNote(accountID: accountID, contacted: contacted, note: text)) { $0.$name = dataset }
        var body: [String: JSONValue] = [:]
        body["contacted"] = contacted.map(JSONValue.bool)
        body["note"] = text.map(JSONValue.string)
        call.body = JSONValue.object(body)
        return call
    }
}

/// What an organiser has noted about an account of a dataset.
public struct DatasetNote: Model {
    /// When it was marked as contacted; `nil` if it is not.
    @Nullable public var contactedAt: Date? = nil
    /// The text, which may be empty.
    public var note: String = ""

    package init() {}
}
