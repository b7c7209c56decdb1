import enum Values.Platform
import enum Values.ProfileField

extension AccountProfile {
    private struct Key: CodingKey {
        let stringValue: String
        let intValue: Int? = nil

        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    private static let paths: [Platform: [ProfileField: [[Key]]]] = Platform.allCases.reduce(into: [:]) {
        paths, platform in
        for field in ProfileField.allCases {
            paths[platform, default: [:]][field] = field.places(on: platform).map { place in
                place.split(separator: ".").map { Key(stringValue: String($0)) }
            }
        }
    }

    /// Reads a platform's object for an account. A wrong field is left out, so that no bio can cost a verdict.
    package init(from decoder: any Decoder, on platform: Platform) throws {
        let account: KeyedDecodingContainer<Key> = try decoder.container(keyedBy: Key.self)
        let paths: [ProfileField: [[Key]]] = Self.paths[platform] ?? [:]
        func value<Value: Decodable>(of field: ProfileField) -> Value? {
            for path in paths[field] ?? [] {
                var object: KeyedDecodingContainer<Key>? = account
                for key in path.dropLast() { object = try? object?.nestedContainer(keyedBy: Key.self, forKey: key) }
                if let key = path.last, let value = try? object?.decodeIfPresent(Value.self, forKey: key) {
                    return value
                }
            }
            return nil
        }
        self.init(text: value, count: value)
    }
}
