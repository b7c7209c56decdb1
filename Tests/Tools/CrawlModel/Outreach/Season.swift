import SeededRandom

/// Some months of an organiser's work with one ``Town``, and what the cluster must show after each.
///
/// Two datasets overlap: `press` has the town's overlapping lists and two senders, and `fans` has the followers of its one sender.
struct Season {
    /// Each stage ends with a comparison of both datasets.
    enum Stage: CaseIterable, Comparable {
        case upload, firstRecheck, guestIsAway, guestIsBack, memberIsDeleted, hostIsDeleted, datasetIsRemoved
    }

    enum Step {
        case call(OutreachCall)
        /// A call about an account that has a row. It is made when its turn comes, because it may carry a revision.
        case edit(EditKind)
        /// While the private work is paused, volunteers only check verdicts.
        case pausePrivateWork(Bool)
        case awaitVerdicts(String)
    }

    enum EditKind: CaseIterable { case text, staleText, tick, mark, unmark }

    private(set) var town: Town
    var datasets: [ExpectedDataset]
    var contacts = ExpectedContacts()
    private(set) var stage = Stage.upload
    private var random: SplitMix64
    private var deleted: Set<Int> = []
    /// How the reading of one of the lists ends in the months after the first recheck.
    private var endings: [OutreachCall.Group.Ending]
    /// The row that got the last text.
    private var lastWritten: (dataset: String, account: String) = ("", "")
    private var texts: Int = 0

    init(number: Int, seed: UInt64) {
        var random = SplitMix64(seed: seed)
        town = Town(number: number, random: &random)
        endings = [.whole, .cutShort, .refused].shuffled(using: &random)
        self.random = random
        datasets = [
            ExpectedDataset(
                name: "press", senders: [Town.host, Town.guest], groups: Town.lists.map(Town.Group.list), in: town),
            ExpectedDataset(name: "fans", senders: [Town.host], groups: [.followers], in: town),
        ]
    }

    /// The steps of the first stage.
    var uploads: [Step] { datasets.map { .call(.add($0.upload)) } }

    /// Begins the next stage, and returns its steps; `nil` after the last. No volunteer may be at work.
    ///
    /// - Parameter isInHurry: whether to leave out the months after the first recheck.
    mutating func advance(at now: Duration, isInHurry: Bool) -> [Step]? {
        guard let next = Stage.allCases.drop(while: { $0 != stage }).dropFirst().first else { return nil }
        stage = isInHurry && next > .firstRecheck ? max(next, .hostIsDeleted) : next
        switch stage {
        case .upload: return uploads
        case .firstRecheck: return month(1, at: now) + markingOfMortal
        case .guestIsAway:
            town.set(Town.guest, .gone)
            return month(2, at: now)
        case .guestIsBack:
            town.set(Town.guest, .shown)
            return month(3, at: now)
        case .memberIsDeleted:
            let deletion = delete(Town.mortal)
            return [deletion] + month(4, at: now)
        case .hostIsDeleted: return [delete(Town.host)]
        case .datasetIsRemoved:
            let name = datasets.removeLast().name
            contacts.remove(name)
            return [.call(.remove(name))]
        }
    }

    /// Gives the deletion something to erase.
    private var markingOfMortal: [Step] {
        let edit = OutreachCall.Edit(isTicked: true, isMarked: true)
        return [.call(.edit(datasets[0].name, account: town.profile(Town.mortal).id, edit))]
    }

    private mutating func delete(_ person: Int) -> Step {
        deleted.insert(person)
        for index in datasets.indices { datasets[index].delete(person) }
        contacts.delete(town.profile(person).id)
        return .call(.delete(account: town.profile(person).id))
    }

    private mutating func month(_ number: Int, at now: Duration) -> [Step] {
        // A new verdict has no certain month if it races with the news that a sender is away, or with the row's arrival.
        let steady =
            stage == .guestIsAway ? Set(Town.residents) : Set(datasets.flatMap { $0.membersWithoutRow(in: town) })
        town.change(in: number, keepingVerdictsOf: steady, random: &random)
        if number > 1 {
            town.troubles = [.list(Int.random(in: Town.lists, using: &random)): endings.removeLast()]
        }
        for index in datasets.indices { datasets[index].recheck(in: town, deleted: deleted, at: now) }
        let names = datasets.map(\.name).shuffled(using: &random)
        let edits = (EditKind.allCases + [.text, .tick]).map(Step.edit)
        guard random.happens(50) else { return names.map { .call(.recheck($0)) } + edits }
        // The second dataset has the accounts looked up again before the ties of the first are read.
        return [.pausePrivateWork(true)] + names.flatMap { [.call(.recheck($0)), .awaitVerdicts($0)] }
            + [.pausePrivateWork(false)] + edits
    }

    /// Only the rows of the files are edited, because others may not have arrived yet.
    mutating func call(for kind: EditKind) -> OutreachCall {
        let upload = datasets[Int.random(in: datasets.indices, using: &random)].upload
        let accounts = upload.rows.map(\.id).filter { $0 != town.profile(Town.mortal).id }.prefix(4)
        let account = accounts[Int.random(in: accounts.indices, using: &random)]
        texts += 1
        switch kind {
        case .text:
            lastWritten = (upload.name, account)
            let revision = contacts.revision(of: account, in: upload.name)
            let text = revision > 0 && random.happens(25) ? "" : "Text \(texts)"
            return .edit(upload.name, account: account, OutreachCall.Edit(text: text, revision: revision))
        case .staleText:
            let (dataset, account) = lastWritten
            let seen = contacts.revision(of: account, in: dataset) - 1
            let edit = OutreachCall.Edit(isTicked: true, text: "Unseen \(texts)", revision: seen, isMarked: true)
            return .edit(dataset, account: account, edit)
        case .tick: return .edit(upload.name, account: account, OutreachCall.Edit(isTicked: random.happens(70)))
        case .mark: return .edit(upload.name, account: account, OutreachCall.Edit(isMarked: random.happens(80)))
        case .unmark: return .unmark(account: account)
        }
    }

    func fault(in sheet: OutreachAnswer.Sheet, of dataset: ExpectedDataset) -> OutreachViolation? {
        dataset.fault(in: sheet, of: town) ?? contacts.fault(in: sheet, of: dataset.name)
    }

    func fault(inMarks marked: Set<String>) -> OutreachViolation? {
        contacts.fault(inMarks: marked, about: Town.residents.map { town.profile($0).id })
    }
}
