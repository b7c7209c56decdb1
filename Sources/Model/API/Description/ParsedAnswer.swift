import Values

/// An answer that can be long, and is therefore read without Foundation's slow decoder.
package protocol ParsedAnswer {
    /// The value that its `Decodable` form gives. `nil` leaves it to that form, which says what is wrong.
    init?(_ json: ParsedJSON)
}

extension JSONCoding {
    /// Like ``decode(_:from:)``, but faster for a ``ParsedAnswer``.
    package static func answer<Value: Decodable>(_ type: Value.Type, from bytes: [UInt8]) throws -> Value {
        guard let fast = type as? any ParsedAnswer.Type, let root = try? JSONDocument(parsing: bytes).root,
            let value = fast.init(root) as? Value
        else { return try decode(type, from: bytes) }
        return value
    }
}

extension ParsedJSON {
    /// An optional member: `.some(nil)` if it is absent or `null`, and `nil` if `read` refuses it.
    func optional<Value>(_ key: StaticString, _ read: (ParsedJSON) -> Value?) -> Value?? {
        guard let member = self[key], member.kind != .null else { return .some(nil) }
        guard let value = read(member) else { return .none }
        return .some(value)
    }
}

extension Page: ParsedAnswer where Item: ParsedAnswer {
    package init?(_ json: ParsedJSON) {
        guard let list = json["items"], list.kind == .array, let cursor = json.optional("nextCursor", { $0.string })
        else { return nil }
        let items: [Item] = list.elements.compactMap { Item($0) }
        guard items.count == list.count else { return nil }
        self.init(items: items, nextCursor: cursor)
    }
}

extension UserRow: ParsedAnswer {
    package init?(_ json: ParsedJSON) {
        guard let screenName = json["screenName"]?.string, let state = json["state"]?.string,
            let accountID = json.optional("accountID", { $0.string }),
            let priority = json.optional("priority", { $0.string }),
            let attempt = json.optional("attempt", { $0.number?.integer }),
            let reason = json.optional("reason", { $0.string })
        else { return nil }
        self.init()
        self.screenName = screenName
        self.accountID = accountID
        self.state = state
        self.priority = priority
        self.attempt = attempt
        self.reason = reason
    }
}

extension Verbatim: ParsedAnswer where Value: ParsedAnswer {
    package init?(_ json: ParsedJSON) {
        guard let value = Value(json), let whole = JSONValue(parsed: json) else { return nil }
        self.value = value
        self.json = whole
    }
}

extension JSONValue {
    /// `nil` if it has a number that is no integer, which is left to the decoder.
    fileprivate init?(parsed json: ParsedJSON) {
        switch json.kind {
        case .null: self = .null
        case .false, .true: self = .bool(json.kind == .true)
        case .string: self = .string(json.string ?? "")
        case .number:
            guard let number = json.number?.integer else { return nil }
            self = .integer(Int64(number))
        case .array:
            let values: [JSONValue] = json.elements.compactMap { JSONValue(parsed: $0) }
            guard values.count == json.count else { return nil }
            self = .array(values)
        case .object:
            var fields: [String: JSONValue] = Dictionary(minimumCapacity: json.count)
            for (key, member) in json.members {
                guard let value = JSONValue(parsed: member) else { return nil }
                fields[key.text] = value
            }
            self = .object(fields)
        }
    }
}
