import Coding
import ShardMessages
import Testing
import Values

@Suite("The encoding of calls between nodes")
struct CallEncodingTests {
    /// Checks that every case has matching samples, and that each survives a round trip.
    private func check<Case: CallCase>(_ cases: Case.Type) throws where Case.Value: Coded {
        for sort in Case.allCases {
            #expect(!sort.samples.isEmpty, "\(sort)")
            for sample in sort.samples {
                #expect(Case(sample) == sort)
                #expect(try Case.Value(encoded: sample.encoded()) == sample)
            }
        }
    }

    @Test("every command is read back as it was written")
    func commands() throws {
        try check(CommandCase.self)
    }

    @Test("every query is read back as it was written")
    func queries() throws {
        try check(QueryCase.self)
    }

    @Test("every answer to a query is read back as it was written")
    func results() throws {
        try check(QueryResultCase.self)
    }

    @Test("every outcome is read back as it was written")
    func outcomes() throws {
        try check(OutcomeCase.self)
    }

    @Test("a shard's summary of available work is read back as it was written")
    func readiness() throws {
        for list in [ReadinessMessage(ready: []), Sample.readiness] {
            #expect(try ReadinessMessage(encoded: list.encoded()) == list)
        }
    }

    @Test("a case that is not known is an error, and so is an empty message")
    func unknownCases() {
        // Field 15, and a refusal of code 200 in an outcome.
        for bytes: [UInt8] in [[], [0x78, 1]] {
            #expect(throws: CodingError.unknownCase) { try Query(encoded: bytes) }
            #expect(throws: CodingError.unknownCase) { try QueryResult(encoded: bytes) }
            #expect(throws: CodingError.unknownCase) { try Outcome(encoded: bytes) }
        }
        #expect(throws: CodingError.unknownCase) { try Outcome(encoded: [0x12, 1, 200]) }
        #expect(throws: CodingError.unknownVersion(0)) { try Command(encoded: []) }
        #expect(throws: CodingError.unknownCase) { try Command(encoded: [8, 1]) }
    }

    @Test("a list that claims more rows than there are bytes is refused before memory is allocated")
    func claims() {
        // The number of slots is the largest varint.
        let count: [UInt8] = [0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0x7F]
        #expect(throws: CodingError.self) {
            try QueryResult(encoded: [0x3A, UInt8(count.count)] + count)
        }
    }

    @Test("an invalid user name is also refused in a command")
    func names() throws {
        let bytes = Command.deleteUser(name("abc")).encoded()
        let position = try #require(bytes.firstIndex(of: UInt8(ascii: "b")))
        for byte in [UInt8(ascii: "-"), 0, 0xFF] {
            var wrong = bytes
            wrong[position] = byte
            #expect(throws: CodingError.self) { try Command(encoded: wrong) }
        }
    }

    @Test("a lease of 180 users and a page of 1000 stay small")
    func sizes() {
        let users = (0..<1000).map { UserReference(screenName: name("user_name_\($0)")) }
        var lease = Sample.leases[0]
        lease.users = Array(users[..<180])
        #expect(Outcome.granted(lease).encoded().count < 180 * 14 + 100)
        let page = Listing(
            items: users.map { UserListItem(user: $0, state: .leased, lane: .normal, attempt: 1) }, next: [1])
        #expect(QueryResult.users(page).encoded().count < 1000 * 16 + 100)
    }
}
