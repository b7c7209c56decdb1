import CheckClient
import Values

/// Writes a listing as it comes, at most a page at a time in memory.
package struct ListingOutput<Item: Decodable & Sendable> {
    private let json: Bool
    private var table: TextTable
    private let cells: (Item) -> [String]
    private var rows: [[String]] = []
    private var isFirst: Bool = true

    /// Rows that are laid out together.
    private static var part: Int { 1000 }

    package init(json: Bool, table: TextTable, cells: @escaping (Item) -> [String]) {
        self.json = json
        self.table = table
        self.cells = cells
    }

    /// Writes the items of a listing, up to `limit`. Returns their number.
    package mutating func add(_ call: Call<Page<Item>>, over client: ClusterClient, limit: Int) async throws -> Int {
        // A table does not need the original JSON, which costs more than the item.
        guard json else {
            return try await client.readPages(of: call, limit: limit) { items in
                for item in items { addRow(of: item) }
            }
        }
        return try await client.readPages(of: call.verbatimItems(), limit: limit) { items in
            put(lines: try items.map { try $0.json.quickLine })
        }
    }

    package mutating func add(_ item: Verbatim<Item>) throws {
        guard json else { return addRow(of: item.value) }
        put(lines: [try item.json.line])
    }

    package mutating func end() {
        if json {
            Terminal.output(isFirst ? "{\"items\":[],\"nextCursor\":null}" : "\n],\"nextCursor\":null}")
        } else {
            flush()
        }
    }

    private mutating func put(lines: [String]) {
        Terminal.put((isFirst ? "{\"items\":[\n" : ",\n") + lines.joined(separator: ",\n"))
        isFirst = false
    }

    private mutating func addRow(of item: Item) {
        rows.append(cells(item))
        if rows.count == Self.part { flush() }
    }

    private mutating func flush() {
        let lines: [String] = table.lines(rows)
        if !lines.isEmpty { Terminal.output(lines.joined(separator: "\n")) }
        rows = []
    }
}

extension ClusterClient {
    /// Passes on the first `limit` items, a page at a time. Returns their number.
    fileprivate func readPages<Item>(
        of call: Call<Page<Item>>, limit: Int, _ take: (ArraySlice<Item>) throws -> Void
    ) async throws -> Int {
        var pages: Listing<Item>.Iterator = items(of: call).makeAsyncIterator()
        var count: Int = 0
        while count < limit {
            let page: ArraySlice<Item> = try await pages.nextPage().prefix(limit - count)
            if page.isEmpty { break }
            try take(page)
            count += page.count
        }
        return count
    }
}

extension JSONValue {
    /// The same as `line`, once it is shown. Texts and integers in an object need no encoder of Foundation, which is slow.
    package var quickLine: String {
        get throws {
            guard case .object(let fields) = self else { return try line }
            var writer: JSONWriter = JSONWriter(capacity: 256)
            try writer.object { writer in
                for (key, value) in fields.sorted(by: { $0.key < $1.key }) {
                    writer.key(named: key)
                    switch value {
                    case .string(let text): writer.value(text)
                    case .integer(let number): writer.value(number)
                    case .null, .bool, .number, .array, .object: writer.raw(try JSONCoding.encode(value))
                    }
                }
            }
            return String(decoding: writer.bytes, as: UTF8.self)
        }
    }
}

extension ListingOutput where Item == UserRow {
    /// The output of `users list`.
    package static func users(json: Bool) -> Self {
        Self(json: json, table: TextTable("NAME", "ACCOUNT", "STATE", "PRIORITY", "ATTEMPT", "REASON")) { user in
            [
                user.screenName, user.accountID ?? "-", user.state, user.priority ?? "-",
                user.attempt.map { String($0) } ?? "-", user.reason ?? "-",
            ]
        }
    }
}
