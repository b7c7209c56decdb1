import ShardMessages
import Values

/// Adds the users of one part to a list, and writes the chunks that change in one batch.
///
/// A user joins the entry that has its id, or else one that has had its name without an id.
struct ListEditor {
    /// A chunk that this part has read or begun.
    private struct OpenChunk {
        var chunk: EntryChunk
        /// `nil` for a new chunk.
        let stored: EntryChunk?
        var isChanged: Bool = false
        /// The keys of the forms that it has gained.
        var keys: [NameKey] = []
    }

    private struct Place {
        /// An index of `open`.
        let chunk: Int
        let entry: Int
    }

    /// The keyed hashes of a form's labels. They are computed once, for the search and for the index.
    private typealias Keys = (name: NameKey?, account: NameKey?)

    private(set) var list: StoredList
    private(set) var owner: ListOwner
    private let relations: RelationsTable
    private let tombstones: Tombstones
    /// Where the owner's stored keys are.
    private let segment: Int?
    private let hasNamedChunks: Bool
    /// All new forms share it.
    private let onlyThisList: ListSet
    private var open: [OpenChunk] = []
    /// Indexes of `open` for the stored chunks, by their numbers.
    private var opened: [Int: Int] = [:]
    /// The index of the chunk that takes new entries.
    private var filling: Int?
    /// The entries that have gained a name or an id in this part. Equal keys mean equal ids, as in a deletion.
    private var byName: [NameKey: [Place]] = [:]
    private var byID: [NameKey: Place] = [:]
    /// Names matter only beside a form without an id. Until this part meets one, they wait here for `byName`.
    private var unindexedNames: [(key: NameKey, place: Place)] = []
    private var hasFormWithoutID: Bool = false
    /// A list that is read again mostly has its old order, so the next entry is tried first.
    private var expected: Place?

    init(_ list: StoredList, of owner: ListOwner, in graph: Graph) throws {
        self.list = list
        self.owner = owner
        relations = graph.relations
        tombstones = graph.tombstones
        segment = try relations.segment(of: owner.id)
        hasNamedChunks = try relations.named.hasChunks(of: owner.id)
        onlyThisList = ListSet(list.id.number)
    }

    func form(_ name: ScreenName?, _ account: AccountID?) -> ListEntry.Form {
        ListEntry.Form(name: name, account: account, lists: onlyThisList)
    }

    /// Adds whole chunks for as long as the part repeats those of an earlier list. The result is that of ``add(_:)`` for
    /// each form, at a fraction of the cost. It must be the editor's first call.
    ///
    /// - Returns: the number of the first forms that it has added.
    mutating func addUnchanged(_ forms: [ListEntry.Form]) throws -> Int {
        precondition(open.isEmpty, "saving an open chunk would undo this")
        guard let segment, !hasNamedChunks else { return 0 }
        var rest = forms[...]
        while let first = rest.first?.account {
            let (chunk, key) = (rest.prefix(Limits.namesPerChunk), tombstones.key(ScreenName(id: first)))
            guard let number = try relations.chunkNumbers(with: key, of: owner.id, in: segment).first,
                let earlier = try relations.add(list.id, toChunk: number, ifEqualTo: chunk)
            else { break }
            count(chunk.count, inChunk: number, thatWereIn: earlier)
            rest = rest.dropFirst(chunk.count)
        }
        return forms.count - rest.count
    }

    /// Returns `false` if the list has the account already.
    mutating func add(_ form: ListEntry.Form) throws -> Bool {
        // The expected entry has the form already, and so needs no new keys.
        var keys: Keys = (nil, nil)
        var found = expectedPlace(of: form)
        if found == nil {
            keys = (form.name.map { tombstones.key($0) }, form.account.map { tombstones.key(ScreenName(id: $0)) })
            found = try findByID(form, keys) ?? findByName(form, keys)
        }

        let place = found ?? newEntry()
        let earlier = lists(thatHave: form, at: place)
        if let earlier {
            guard !earlier.contains(list.id.number) else { return false }
            expected = Place(chunk: place.chunk, entry: place.entry + 1)
        }

        if let index = forms(at: place).firstIndex(where: { $0.isNamedLike(form) }) {
            open[place.chunk].chunk.entries[place.entry].forms[index].lists.append(list.id.number)
        } else {
            append(form, keys, at: place)
        }
        open[place.chunk].isChanged = true
        count(1, inChunk: open[place.chunk].chunk.number, thatWereIn: earlier)
        return true
    }

    private mutating func count(_ users: Int, inChunk number: Int, thatWereIn earlier: ListSet?) {
        for back in list.overlaps.indices where earlier?.contains(list.id.number - 1 - back) == true {
            list.overlaps[back] += users
        }
        list.firstChunk = min(list.firstChunk, number)
        list.size += users
    }

    func save() throws {
        let changed = open.filter { $0.isChanged }.sorted { $0.chunk.number < $1.chunk.number }
        let keys = changed.filter { $0.stored == nil }.map { ($0.chunk.number, $0.keys) }
        try relations.save(changed.map { ($0.chunk, $0.stored) }, knownKeys: Dictionary(uniqueKeysWithValues: keys))
    }

    // MARK: Entries

    private func forms(at place: Place) -> [ListEntry.Form] { open[place.chunk].chunk.entries[place.entry].forms }

    /// The lists in which the entry has this account; `nil` if none of its forms is of this account.
    private func lists(thatHave form: ListEntry.Form, at place: Place) -> ListSet? {
        var lists: ListSet?
        for other in forms(at: place) {
            let haveIDs = other.account != nil && form.account != nil
            guard haveIDs ? other.account == form.account : other.name == form.name else { continue }
            if lists == nil { lists = other.lists } else { lists?.formUnion(other.lists) }
        }
        return lists
    }

    private mutating func append(_ form: ListEntry.Form, _ keys: Keys, at place: Place) {
        // A later user of this part can find the entry by the name of such a form.
        if forms(at: place).contains(where: { $0.account == nil }) { hasFormWithoutID = true }
        open[place.chunk].chunk.entries[place.entry].forms.append(form)
        if let key = keys.name {
            unindexedNames.append((key, place))
            open[place.chunk].keys.append(key)
        }
        if let key = keys.account {
            byID[key] = place
            open[place.chunk].keys.append(key)
        }
    }

    private mutating func newEntry() -> Place {
        let index = filling ?? open.count
        if filling == nil {
            let chunk = EntryChunk(owner: owner.id, number: owner.chunks, list: list.id.number)
            open.append(OpenChunk(chunk: chunk, stored: nil))
            open[index].chunk.entries.reserveCapacity(Limits.namesPerChunk)
            owner.chunks += 1
        }

        open[index].chunk.entries.append(ListEntry())
        let count = open[index].chunk.entries.count
        filling = count < Limits.namesPerChunk ? index : nil
        return Place(chunk: index, entry: count - 1)
    }

    // MARK: Finding a user's entry

    private func expectedPlace(of form: ListEntry.Form) -> Place? {
        guard let expected, expected.entry < open[expected.chunk].chunk.entries.count else { return nil }
        let forms = forms(at: expected)
        guard form.account != nil || forms.count == 1 else { return nil }
        return forms.contains { $0.isNamedLike(form) } ? expected : nil
    }

    private mutating func findByID(_ form: ListEntry.Form, _ keys: Keys) throws -> Place? {
        guard let key = keys.account else { return nil }
        return try byID[key] ?? storedPlaces(of: key) { $0.account == form.account }.first
    }

    private mutating func findByName(_ form: ListEntry.Form, _ keys: Keys) throws -> Place? {
        guard let key = keys.name else { return nil }
        func fits(_ other: ListEntry.Form) -> Bool {
            other.name == form.name && (form.account == nil || other.account == nil)
        }
        var places = try storedPlaces(of: key, fits)
        if form.account == nil { hasFormWithoutID = true }
        if hasFormWithoutID {
            indexNames()
            places += byName[key] ?? []
        }
        guard !places.isEmpty else { return nil }

        func lastList(_ place: Place) -> Int? { forms(at: place).filter(fits).compactMap { $0.lists.last }.max() }
        return places.filter {
            lastList($0) != nil && (form.account == nil || forms(at: $0).count < Limits.formsPerEntry)
        }
        .max { lastList($0) ?? 0 < lastList($1) ?? 0 }
    }

    private mutating func indexNames() {
        for (key, place) in unindexedNames where byName[key]?.count ?? 0 < Limits.formsPerEntry {
            byName[key, default: []].append(place)
        }
        unindexedNames.removeAll(keepingCapacity: true)
    }

    private mutating func storedPlaces(of key: NameKey, _ fits: (ListEntry.Form) -> Bool) throws -> [Place] {
        var numbers: [Int] = []
        if let segment { numbers = try relations.chunkNumbers(with: key, of: owner.id, in: segment) }
        if hasNamedChunks, let number = try relations.named.chunkNumber(with: key, of: owner.id) {
            numbers.append(number)
        }

        var places: [Place] = []
        for number in numbers {
            guard let index = try openChunk(number) else { continue }
            for (entry, found) in open[index].chunk.entries.enumerated() where found.forms.contains(where: fits) {
                places.append(Place(chunk: index, entry: entry))
            }
        }
        return places
    }

    /// Returns its index in `open`.
    private mutating func openChunk(_ number: Int) throws -> Int? {
        if opened[number] == nil, let stored = try relations.chunk(at: KeyPlace(owner: owner.id, chunk: number)) {
            opened[number] = open.count
            open.append(OpenChunk(chunk: stored, stored: stored))
        }
        return opened[number]
    }
}
