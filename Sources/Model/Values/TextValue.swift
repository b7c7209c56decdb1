/// A value that the interface writes as one text.
package protocol TextValue: Hashable, Sendable, Codable, CustomStringConvertible {
    /// `nil` if the text is not valid.
    init?(_ text: String)
}

extension TextValue {
    package init(from decoder: any Decoder) throws {
        let text: String = try String(from: decoder)
        guard let value = Self(text) else {
            throw DecodingError.dataCorrupted(
                .init(codingPath: decoder.codingPath, debugDescription: "not a \(Self.self)"))
        }
        self = value
    }

    package func encode(to encoder: any Encoder) throws { try description.encode(to: encoder) }
}

extension ClientID: TextValue {}
extension ServiceName: TextValue {}
