import API
import HTTPServer
import Routes
import ShardMessages
import Testing
import Values

@Suite("A page of users is written as its model would be")
struct UserPageTests {
    @Test("it has the model's fields in their order, and leaves out the absent ones")
    func fields() throws {
        let (ann, bob) = (try #require(ScreenName("ann")), try #require(ScreenName("bob.example")))
        let items: [UserListItem] = [
            UserListItem(
                user: .init(screenName: ann, accountID: AccountID("5")), state: .failed, lane: .urgent, attempt: 2,
                failure: .attempts),
            UserListItem(user: .init(screenName: bob, accountID: nil), state: .unmarked, lane: nil, attempt: 0),
        ]
        let bytes: [UInt8] = Answer.page(of: Listing(items: items, next: [1, 2, 3])).bytes
        let expected: String = """
            {"items":[{"screenName":"ann","accountID":"5","state":"failed","priority":"urgent","attempt":2,\
            "reason":"attempts"},{"screenName":"bob.example","state":"unmarked","priority":"normal","attempt":0}],\
            "nextCursor":"AQID"}
            """
        #expect(String(decoding: bytes, as: UTF8.self) == expected)

        let model: API.Page<UserRow> = try JSONCoding.decode(API.Page<UserRow>.self, from: bytes)
        #expect(model.jsonBytes == bytes)
        let written: Int = try JSONDocument(parsing: model.items[0].jsonBytes).root.count
        #expect(written == UserRow.schemaFields.count)
    }

    @Test("the last page has a null cursor")
    func last() {
        let bytes: [UInt8] = Answer.page(of: Listing<UserListItem>(items: [], next: nil)).bytes
        #expect(String(decoding: bytes, as: UTF8.self) == #"{"items":[],"nextCursor":null}"#)
    }
}
