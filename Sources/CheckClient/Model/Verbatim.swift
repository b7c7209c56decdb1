/// A decoded value with its original JSON, so that a program can also print fields that it does not know.
public struct Verbatim<Value: Decodable & Sendable>: Decodable, Sendable {
    /// The decoded value.
    public let value: Value
    /// The complete JSON.
    public let json: JSONValue

    /// Decodes both forms.
    public init(from decoder: any Decoder) throws {
        value = try Value(from: decoder)
        json = try JSONValue(from: decoder)
    }
}
