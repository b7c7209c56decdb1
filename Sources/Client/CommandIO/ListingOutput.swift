import CheckClient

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
        var count: Int = 0
        if json {
            for try await item in client.items(of: call.verbatimItems()).prefix(limit) {
                try add(item)
                count += 1
            }
        } else {
            // A table does not need the original JSON, which costs more than the item.
            for try await item in client.items(of: call).prefix(limit) {
                addRow(of: item)
                count += 1
            }
        }
        return count
    }

    package mutating func add(_ item: Verbatim<Item>) throws {
        guard json else { return addRow(of: item.value) }
        Terminal.put((isFirst ? "{\"items\":[\n" : ",\n") + (try item.json.line))
        isFirst = false
    }

    package mutating func end() {
        if json {
            Terminal.output(isFirst ? "{\"items\":[],\"nextCursor\":null}" : "\n],\"nextCursor\":null}")
        } else {
            flush()
        }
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
