import Values

/// Watches for refusals that the named places miss by accident: in a column that is new since they were named, or beside a
/// value that selects no row, and so may be mistyped.
struct OverlookedRefusals: Sendable {
    private var newColumns: Set<String> = []
    /// By the name of a place with a value: a value in its column that seems to be a refusal, in a row that is not marked.
    private var rivals: [String: String] = [:]
    private var selecting: Set<String> = []

    mutating func add(_ rows: [TableRow], of layout: TableLayout, by records: RecordColumns) {
        guard !layout.records.refused.isEmpty else { return }
        let open: [TableRow] = rows.filter { $0.user != nil && !$0.lasting.marks.contains(.doNotContact) }
        for place in records.ofRefusals where !selecting.contains(place.name) {
            guard case .value = place.test else { continue }
            if rows.contains(where: place.has) { selecting.insert(place.name) }
            rivals[place.name] =
                rivals[place.name]
                ?? open.lazy.flatMap { place.columns.map($0.text) }.flatMap(RecordGuess.values)
                .first { $0.guess == .refusal }?.value
        }
        guard let earlier = layout.records.earlierHeadings?.map(\.comparable) else { return }
        for (column, heading) in layout.headings.enumerated()
        where RecordGuess(heading: heading) == .refusal && !earlier.contains(heading.comparable) {
            if open.contains(where: { $0.tick(in: column) != .no }) { newColumns.insert(heading) }
        }
    }

    /// Each with its remedy.
    func faults(beside named: [String]) -> [String] {
        newColumns.sorted().map {
            "the new column \(TableError.quoted($0)) may record refusals; name all places again with --refused. So far "
                + "they were \(TableError.listing(named.map(TableError.quoted)))"
        }
            + rivals.filter { !selecting.contains($0.key) }.sorted { $0.key < $1.key }.map {
                "\(TableError.quoted($0)) selects no row, but that column has \(TableError.quoted($1)); correct --refused"
            }
    }
}
