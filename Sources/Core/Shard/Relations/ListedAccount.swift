import ShardMessages
import Values

/// One account in the lists of one owner.
struct ListedAccount {
    let account: AccountID?
    /// The entry's names and ids. A form without an id keeps only the lists in which its name meant this account.
    fileprivate(set) var forms: [ListEntry.Form] = []
    /// All lists that contain it.
    fileprivate(set) var lists: ListSet = ListSet()
    /// The number of the first list that gave the account's id.
    fileprivate(set) var firstWithID: Int = .max

    fileprivate mutating func add(_ form: ListEntry.Form) {
        if forms.isEmpty { lists = form.lists } else { lists.formUnion(form.lists) }
        forms.append(form)
    }

    /// The number of lists up to `last` that gave its id.
    func listsWithID(upTo last: Int) -> Int {
        forms.reduce(0) { $0 + ($1.account == nil ? 0 : $1.lists.within(0..<last + 1).count) }
    }
}

extension ListHistory {
    /// Groups the forms (pairs of name and id) of a list entry by account, and leaves out deleted accounts.
    ///
    /// Forms with one id are one account. A name without an id means the account that a valid list last showed under
    /// that name, or else the one that a later list shows first.
    func accounts(in entry: ListEntry, of graph: Graph) throws -> [ListedAccount] {
        var accounts: [ListedAccount] = []
        func add(_ form: ListEntry.Form, to id: AccountID?, firstWithID: Int = .max) {
            let index: Int = accounts.firstIndex { id != nil && $0.account == id } ?? accounts.count
            if index == accounts.count { accounts.append(ListedAccount(account: id)) }
            accounts[index].add(form)
            accounts[index].firstWithID = min(accounts[index].firstWithID, firstWithID)
        }
        var bearers: [(list: Int, form: ListEntry.Form)] = []
        for form in entry.forms where form.account != nil {
            let first: Int? = try entry.forms.count == 1 ? nil : form.lists.numbers.first(where: counts)
            if let first { bearers.append((first, form)) }
            add(form, to: form.account, firstWithID: first ?? form.lists.first ?? .max)
        }
        for form in entry.forms where form.account == nil {
            let named: [(list: Int, form: ListEntry.Form)] = bearers.filter { $0.form.name == form.name }
                .sorted { $0.list < $1.list }
            if named.isEmpty { add(form, to: nil) }
            for (index, bearer) in named.enumerated() {
                var part: ListEntry.Form = form
                let end: Int = named.dropFirst(index + 1).first?.list ?? .max
                part.lists = form.lists.within((index == 0 ? 0 : bearer.list)..<end)
                if part.lists.first != nil { add(part, to: bearer.form.account) }
            }
        }
        guard !graph.deleted.isEmpty else { return accounts }
        return try accounts.filter { other in try !other.forms.contains { try graph.hides($0.name, other.account) } }
    }

    /// The account's name in the latest valid list up to `last`, and the number of that list.
    func name(of other: ListedAccount, upTo last: Int = .max - 1) throws -> (name: ScreenName, list: Int)? {
        if other.forms.count == 1 {
            let run: Range<Int>? = other.forms[0].lists.runs.last { $0.lowerBound <= last }
            return other.forms[0].name.map { ($0, run.map { min($0.upperBound - 1, last) } ?? 0) }
        }
        let named: [(name: ScreenName, lists: ListSet)] = other.forms.compactMap { form in
            form.name.map { ($0, form.lists.within(0..<last + 1)) }
        }
        let counting: [(name: ScreenName, list: Int)] = try named.compactMap { name, lists in
            try lists.numbers.last(where: counts).map { (name, $0) }
        }
        // The relations of a reverted list stay in the history, under the names that it gave.
        return counting.max { $0.list < $1.list } ?? named.last.map { ($0.name, 0) }
    }

    /// The account's name in the first valid list that contains it.
    func firstName(of other: ListedAccount) throws -> ScreenName? {
        guard other.forms.count > 1 else { return other.forms.first?.name }
        let counting: [(name: ScreenName, list: Int)] = try other.forms.compactMap { form in
            guard let name = form.name else { return nil }
            return try form.lists.numbers.first(where: counts).map { (name, $0) }
        }
        return counting.min { $0.list < $1.list }?.name
    }

    /// The relations of one entry. An account that never had a name is left out, because these listings have only names.
    func relations(of entry: ListEntry, from shown: ScreenName, in graph: Graph) throws -> [Relation] {
        try accounts(in: entry, of: graph).flatMap { other in
            try name(of: other).map { try relations(to: other, from: shown, as: $0.name) } ?? []
        }
    }
}

/// Finds the relations to one account in the lists of a shard.
///
/// With an id there are two passes: one for the entries that have it, and one for those that have only its name.
struct RelationSearch {
    private let source: ListSource
    private let name: ScreenName
    private let account: AccountID?
    /// The name or id that each pass over the lists searches for.
    let passes: [(label: ScreenName, key: NameKey)]

    init(for name: ScreenName, account: AccountID?, in source: ListSource) throws {
        self.source = source
        self.name = name
        self.account = account ?? name.id
        let labels: [ScreenName?] = [name.isID ? nil : name, self.account.map { ScreenName(id: $0) }]
        passes = labels.compactMap(\.self).map { ($0, source.graph.key($0)) }
    }

    /// The accounts at one place in the lists that match the name or id of this pass.
    func accounts(at place: KeyPlace, pass: Int, _ history: ListHistory) throws -> [ListedAccount] {
        let label: ScreenName = passes[pass].label
        let id: AccountID? = label.id
        return try source.graph.relations.entries(at: place, for: label)
            .filter { $0.forms.contains { id == nil ? $0.name == label : $0.account == id } }
            .flatMap { try history.accounts(in: $0, of: source.graph) }
            .filter { other in
                guard id == nil else { return other.account == id }
                return try (account == nil || other.account == nil) && history.name(of: other)?.name == label
            }
    }

    func relations(at place: KeyPlace, pass: Int, _ history: ListHistory) throws -> [Relation] {
        guard let owner = try source.currentName.listedName(of: history.user) else { return [] }
        return try accounts(at: place, pass: pass, history).flatMap {
            try history.relations(to: $0, from: owner, as: name)
        }
    }

    /// Whether any stored list contains the account, even a list that is unconfirmed or reverted.
    func isListed() throws -> Bool {
        try passes.contains { label, key in
            guard try !source.graph.hides(label.isID ? nil : label, account) else { return false }
            var start: KeyPlace = .first
            while let place = try source.graph.relations.place(of: key, from: start) {
                let entries: [ListEntry] = try source.graph.relations.entries(at: place, for: label)
                if entries.flatMap(\.forms).contains(where: { $0.labels.contains(label) }) { return true }
                start = place.next
            }
            return false
        }
    }
}
