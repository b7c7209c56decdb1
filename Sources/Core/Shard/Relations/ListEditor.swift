import ShardMessages
import Values

/// Adds the users of one part to a list, and writes the chunks that change in one batch.
///
/// A user joins the entry that has its id, or else one that has had its name without an id.
final class ListEditor {
    private struct Place {
        let chunk: Int
        let entry: Int
    }

    private(set) var list: StoredList
    private(set) var owner: ListOwner
    private let relations: RelationsTable
    private let tombstones: Tombstones
    /// Where the owner's stored keys are.
    private let segment: Int?
    private let hasNamedChunks: Bool
    private var stored: [Int: EntryChunk] = [:]
    private var chunks: [Int: EntryChunk] = [:]
    /// The chunk that takes new entries.
    private var filling: Int?
    /// The entries that have gained a name or an id in this part.
    private var byName: [ScreenName: [Place]] = [:]
    private var byID: [AccountID: Place] = [:]
    /// A list that is read again mostly has its old order, so the next entry is tried first.
    private var expected: Place?

    init(_ list: StoredList, of owner: ListOwner, in graph: Graph) throws {
        self.list = list
        self.owner = owner
        relations = graph.relations
        tombstones = graph.tombstones
        segment = try relations.segment(of: owner.id)
        hasNamedChunks = try relations.named.hasChunks(of: owner.id)
    }

    /// Returns `false` if the list has the account already.
    func add(_ name: ScreenName?, _ account: AccountID?) throws -> Bool {
        let number: Int = list.id.number
        let form: ListEntry.Form = ListEntry.Form(name: name, account: account, lists: ListSet(number))
        let place: Place = try find(form) ?? newEntry()
        var entry: ListEntry = self[place]
        let same: [ListEntry.Form] = entry.forms.filter {
            $0.account != nil && account != nil ? $0.account == account : $0.name == name
        }
        guard !same.contains(where: { $0.lists.contains(number) }) else { return false }
        for back in list.overlaps.indices where same.contains(where: { $0.lists.contains(number - 1 - back) }) {
            list.overlaps[back] += 1
        }
        if let index = entry.forms.firstIndex(where: form.isNamedLike) {
            entry.forms[index].lists.append(number)
        } else {
            entry.forms.append(form)
            if let name, byName[name]?.count ?? 0 < Limits.formsPerEntry { byName[name, default: []].append(place) }
            if let account { byID[account] = place }
        }
        if !same.isEmpty { expected = Place(chunk: place.chunk, entry: place.entry + 1) }
        chunks[place.chunk]?.entries[place.entry] = entry
        list.firstChunk = min(list.firstChunk, place.chunk)
        list.size += 1
        return true
    }

    func save() throws {
        let changed: [Int] = chunks.keys.sorted().filter { chunks[$0] != stored[$0] }
        try relations.save(changed.compactMap { number in chunks[number].map { ($0, stored[number]) } })
    }

    private subscript(place: Place) -> ListEntry {
        chunks[place.chunk]?.entries.dropFirst(place.entry).first ?? ListEntry()
    }

    private func find(_ form: ListEntry.Form) throws -> Place? {
        if let expected, form.account != nil || self[expected].forms.count == 1,
            self[expected].forms.contains(where: form.isNamedLike)
        {
            return expected
        }
        if let account = form.account,
            let place = try byID[account] ?? storedPlaces(of: ScreenName(id: account), { $0.account == account }).first
        {
            return place
        }
        guard let name = form.name else { return nil }
        func fits(_ other: ListEntry.Form) -> Bool {
            other.name == name && (form.account == nil || other.account == nil)
        }
        func lastList(_ place: Place) -> Int? { self[place].forms.filter(fits).compactMap(\.lists.last).max() }
        return try (storedPlaces(of: name, fits) + (byName[name] ?? []))
            .filter { lastList($0) != nil && (form.account == nil || self[$0].forms.count < Limits.formsPerEntry) }
            .max { lastList($0) ?? 0 < lastList($1) ?? 0 }
    }

    private func storedPlaces(of label: @autoclosure () -> ScreenName, _ fits: (ListEntry.Form) -> Bool) throws
        -> [Place]
    {
        guard segment != nil || hasNamedChunks else { return [] }
        let key: NameKey = tombstones.key(label())
        var numbers: [Int] = try segment.map { try relations.chunkNumbers(with: key, of: owner.id, in: $0) } ?? []
        if hasNamedChunks, let number = try relations.named.chunkNumber(with: key, of: owner.id) {
            numbers.append(number)
        }
        return try numbers.flatMap { number in
            if chunks[number] == nil {
                stored[number] = try relations.chunk(at: KeyPlace(owner: owner.id, chunk: number))
                chunks[number] = stored[number]
            }
            let entries: [ListEntry] = chunks[number]?.entries ?? []
            return entries.indices.filter { entries[$0].forms.contains(where: fits) }.map {
                Place(chunk: number, entry: $0)
            }
        }
    }

    private func newEntry() -> Place {
        if filling.flatMap({ chunks[$0]?.entries.count }) ?? .max >= Limits.namesPerChunk {
            filling = owner.chunks
            chunks[owner.chunks] = EntryChunk(owner: owner.id, number: owner.chunks, list: list.id.number)
            owner.chunks += 1
        }
        let number: Int = owner.chunks - 1
        chunks[number]?.entries.append(ListEntry())
        return Place(chunk: number, entry: (chunks[number]?.entries.count ?? 1) - 1)
    }
}
