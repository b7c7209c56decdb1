import CheckClient
import Testing
import Values

@Suite("A long answer is read without Foundation's decoder")
struct ParsedAnswerTests {
    /// Tells which way has read it.
    private struct Probe: Decodable, Sendable, ParsedAnswer {
        let isParsed: Bool

        init(from _: any Decoder) { isParsed = false }
        init?(_: ParsedJSON) { isParsed = true }
    }

    private func parsed(_ text: String) throws -> Page<UserRow>? {
        Page<UserRow>(try JSONDocument(parsing: Array(text.utf8)).root)
    }

    @Test("no item of a page goes through the decoder")
    func noDecoder() throws {
        let page = try JSONCoding.answer(Page<Probe>.self, from: Array(#"{"items":[{},{}],"nextCursor":null}"#.utf8))
        #expect(page.items.map(\.isParsed) == [true, true])
    }

    @Test("a user has every field of its model")
    func everyField() throws {
        let members: [String] = UserRow.schemaFields.map { field in
            if case .optional(.integer) = field.shape { return "\"\(field.name)\":3" }
            return "\"\(field.name)\":\"\(field.name)\""
        }
        try same(text: "{\"items\":[{\(members.joined(separator: ","))}]}")
    }

    @Test(
        "it gives what the decoder gives",
        arguments: [
            #"{"items":[],"nextCursor":null}"#,
            #"{"items":[{"screenName":"a\u00e9\n","state":"new","later":[{}]}],"nextCursor":"c"}"#,
            #"{"items":[{"screenName":"a","accountID":null,"state":"done","priority":null,"attempt":2.0}]}"#,
        ])
    func same(text: String) throws {
        let fast: Page<UserRow> = try #require(try parsed(text))
        let slow: Page<UserRow> = try JSONCoding.decode(Page<UserRow>.self, from: text.utf8)
        #expect(fast.items == slow.items)
        #expect(fast.nextCursor == slow.nextCursor)
    }

    @Test("an item keeps the JSON that the decoder would keep")
    func verbatim() throws {
        let text: String = #"{"screenName":"a\u00e9","state":"new","attempt":2.0,"later":[{"a":null},true,false,-7]}"#
        let parsed: ParsedJSON = try JSONDocument(parsing: Array(text.utf8)).root
        let fast: Verbatim<UserRow> = try #require(Verbatim<UserRow>(parsed))
        let slow: Verbatim<UserRow> = try JSONCoding.decode(Verbatim<UserRow>.self, from: text.utf8)
        #expect(fast.value == slow.value)
        #expect(fast.json == slow.json)
    }

    @Test("a fraction in an unknown field is left to the decoder")
    func fraction() throws {
        let bytes: [UInt8] = Array(#"{"screenName":"a","state":"new","later":0.5}"#.utf8)
        let item: Verbatim<UserRow> = try JSONCoding.answer(Verbatim<UserRow>.self, from: bytes)
        #expect(item.json == .object(["screenName": .string("a"), "state": .string("new"), "later": .number(0.5)]))
    }

    @Test(
        "a malformed page is still refused",
        arguments: [
            "[]", "{", #"{"items":{}}"#, #"{"items":[],"nextCursor":1}"#, #"{"items":[{"screenName":"a"}]}"#,
            #"{"items":[{"screenName":"a","state":"done","accountID":7}]}"#,
            #"{"items":[{"screenName":"a","state":"done","attempt":"1"}]}"#,
        ])
    func malformed(text: String) {
        #expect(throws: DecodingError.self) { try JSONCoding.answer(Page<UserRow>.self, from: Array(text.utf8)) }
    }
}
