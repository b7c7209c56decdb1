import AnswerRules
import Coordinator
import CrawlModel
import HashRing
import ShardMessages
import Values

/// The rest of an ``OutreachCall``: a request and what follows from its result, or the answer.
enum OutreachStep {
    case request(AnyRequest, next: (any Sendable) -> OutreachStep)
    case answer(OutreachAnswer)
}

/// Turns each ``OutreachCall`` into the requests that a node's route makes for it.
///
/// The routes themselves run on threads, which a seed cannot order. The chaos run covers them.
struct OutreachRoutes {
    private static let service: ServiceName = valid(ServiceName(OutreachCall.service))
    private static let secret = SecretHash.simulated(203)

    let caller: Caller
    let shards: [ShardID]

    func begin(_ call: OutreachCall) -> OutreachStep {
        switch call {
        case .register(let client):
            var capability = Capability(usersPerWindow: 1_000_000)
            capability.byID = true
            let registration = Registration(
                screenName: "helper", secret: Self.secret, capability: capability, invited: false)
            return send(RegistrationCall(client: id(client), registration: registration), by: .nobody)
        case .lease(let client, let key):
            let order = LeaseOrder(service: Self.service, count: 2, waitSeconds: 0, key: .init(key: key, body: [1]))
            return send(order, by: .client(id(client), Self.secret)) { answer in
                .answer(.leases(answer.leases.map { ("\($0.id)", $0.users.map(\.screenName.folded)) }))
            }
        case .report(let client, let lease, let lookUps):
            let report = ReportCall(lease: valid(LeaseID(lease)), rows: lookUps.map(ReportedResult.init))
            return send(report, by: .client(id(client), Self.secret))
        case .privateLease(let client): return privateLease(for: id(client))
        case .privateReport(let client, let lease, let finding):
            return take(finding, under: valid(PrivateLeaseID(lease)), from: id(client))
        case .configure:
            let change = ServiceChange(
                schema: nil,
                settings: OutreachCall.settings.map { .init(name: valid(ServiceSettingName(rawValue: $0)), value: $1) })
            return send(RegistryCall(.putService(Self.service, change)))
        case .vouch(let client, let isGiven):
            return send(CommandCall(.vouch(id(client), isGiven ? .given : .withdrawn), to: .client(id(client))))
        case .add(let upload): return add(upload)
        case .recheck(let name): return recheck(name)
        case .progress(let name): return record(name, then: progress)
        case .read(let name): return record(name) { read($0, from: 0, after: []) }
        case .remove(let name): return send(CommandCall.dataset(.remove(valid(DatasetName(name)))))
        case .delete(let account): return delete(valid(AccountID(account)))
        case .edit(let name, let account, let edit):
            let change = NoteEdit(
                contacted: edit.isTicked, text: edit.text, revision: edit.revision, isMarked: edit.isMarked)
            return perform(.edit(valid(DatasetName(name)), valid(AccountID(account)), change)) {
                .answer($0.contact.map { .note(OutreachAnswer.Note($0)) } ?? .unexpected("no contact"))
            }
        case .unmark(let account): return perform(.unmark(valid(AccountID(account))))
        case .marks:
            return send(QueryCall.marks(before: Int(UInt32.max), limit: CommonLimits.pageItems)) {
                .answer(.marks(Set($0.map(\.account.text))))
            }
        }
    }

    // MARK: Requests

    private func id(_ client: Int) -> ClientID { ClientID(rawValue: UInt64(client)) }

    private func send<Answer>(
        _ call: some CoordinatorCall<Answer>, by sender: Caller? = nil,
        then next: @escaping (Answer) -> OutreachStep = { _ in .answer(.done) }
    ) -> OutreachStep {
        .request(call.by(sender ?? caller)) { next(AnyServed($0).typed().answer) }
    }

    private func perform(
        _ command: ReachCommand, at shard: ShardID = DatasetID.catalog,
        then next: @escaping (ReachAnswer) -> OutreachStep = { _ in .answer(.done) }
    ) -> OutreachStep {
        send(CommandCall.dataset(.reach(command), at: shard)) { $0.reach.map(next) ?? .answer(.unexpected("\($0)")) }
    }

    private func record(_ name: String, then next: @escaping (DatasetRecord) -> OutreachStep) -> OutreachStep {
        send(QueryCall.dataset(named: valid(DatasetName(name)))) { $0.map(next) ?? .answer(.notFound) }
    }

    /// Has each shard repeat a command until it has ended there.
    private func run(_ command: DatasetCommand, in shards: ArraySlice<ShardID>, then next: OutreachStep) -> OutreachStep
    {
        guard let shard = shards.first else { return next }
        return send(CommandCall.dataset(command, at: shard)) {
            run(command, in: $0.next == nil ? shards.dropFirst() : shards, then: next)
        }
    }

    // MARK: Datasets

    private func add(_ upload: OutreachCall.Upload) -> OutreachStep {
        let name = valid(DatasetName(upload.name))
        var change = DatasetChange(
            questions: [.dm], senders: Senders(upload.senders.map { Sender(valid(ScreenName($0))) }))
        change.group = DatasetGroup(kinds: upload.sources.map(AccountGroup.Kind.init(address:)))
        return send(CommandCall.dataset(.begin(name, replacing: false))) { step in
            let id = valid(step.begun)
            let terms = DatasetTerms(change, at: WallClock().reading(after: .zero))
            var record = DatasetRecord(id: id, name: name)
            record.title = upload.title
            record.questions = terms.questions
            record.terms = terms
            let publication = send(CommandCall.dataset(.publish(record, replacing: false)))
            return send(DatasetRowsCall(dataset: id, rows: zip(0..., upload.rows).map(DatasetRow.init))) { _ in
                run(.adoptUnder(terms, id, .normal), in: shards[...], then: publication)
            }
        }
    }

    private func recheck(_ name: String) -> OutreachStep {
        var change = DatasetChange()
        change.recheckUpTo = Timestamp(milliseconds: .max)
        return send(CommandCall.dataset(.change(valid(DatasetName(name)), change))) { _ in
            record(name) { run(.pass($0.id, valid($0.terms)), in: shards[...], then: .answer(.done)) }
        }
    }

    private func progress(of record: DatasetRecord) -> OutreachStep {
        send(QueryCall.reachOfAll(.activity([record.id]))) { answers in
            let isBusy = answers.flatMap(\.activities).contains {
                $0.isReadingGroup || $0.hasOpenTies || $0.appliedTerms < valid(record.terms).version
            }
            return send(QueryCall.progress(of: [record.id])) { found in
                guard case let counts?? = found.first else { return .answer(.notFound) }
                return .answer(
                    .progress(
                        waiting: max(counts.accounts(where: \.isWaiting), isBusy ? 1 : 0),
                        forVerdict: counts.accounts(where: \.waitsForQuestion)))
            }
        }
    }

    private func read(_ record: DatasetRecord, from first: Int, after earlier: [AnsweredRow]) -> OutreachStep {
        send(QueryCall.rows(of: record.id, from: first, count: 256, asOf: nil)) { page in
            let rows = earlier + page.rows
            if let next = page.next { return read(record, from: next, after: rows) }
            let accounts = rows.compactMap(\.answer?.user.accountID)
            let options = ContactQuery.Options(withHistory: false, waitsForFiles: false)
            return send(QueryCall.contacts(of: accounts, in: record.name, options)) { contacts in
                let cells = zip(rows, contacts).map { $0.cells(in: record, with: $1) }
                return .answer(
                    .sheet(OutreachAnswer.Sheet(title: record.title, rows: cells, history: rows.flatMap(\.changes))))
            }
        }
    }

    private func delete(_ account: AccountID) -> OutreachStep {
        send(AccountCall(name: ScreenName(id: account), search: .withoutID)) { found in
            found.keys.reversed().reduce(OutreachStep.answer(.done)) { next, key in
                send(UserDeletionCall(name: key, account: account)) { _ in next }
            }
        }
    }

    // MARK: Private leases

    private func privateLease(for client: ClientID) -> OutreachStep {
        send(QueryCall.reachOfAll(.offer(client, allGroups: true))) { offers in
            let offering = zip(shards, offers).filter { $1.offer == .work }.map(\.0)
            return offering.reversed().reduce(OutreachStep.answer(.privateLease(nil))) { next, shard in
                perform(.lease(client, allGroups: true), at: shard) { answer in
                    answer.lease.map { .answer(.privateLease(OutreachAnswer.PrivateLease($0))) } ?? next
                }
            }
        }
    }

    private func take(_ finding: OutreachCall.Finding, under lease: PrivateLeaseID, from client: ClientID)
        -> OutreachStep
    {
        var report = PrivateReport()
        switch finding {
        case .members(let members, let position):
            return see(members, ofGroupAt: position ?? 0, under: lease, from: client)
        case .senders(let senders):
            report.senders = senders.map { sender in
                sender.map { FoundSender(state: .active, id: AccountID($0.id), name: ScreenName($0.name)) }
                    ?? FoundSender(state: .missing)
            }
        case .ties(let ties): report.ties = ties.map(PrivateReport.AccountTies.init)
        case .groups(let groups) where groups.count > 1:
            report.groups = groups.map {
                DatasetGroup.Finding(
                    kind: AccountGroup.Kind(address: $0.address), title: $0.title,
                    ending: $0.ending.map(DatasetGroup.Ending.init))
            }
        case .groups(let groups):
            report.group = AccountGroup.Kind(address: groups[0].address)
            report.ending = groups[0].ending.map(DatasetGroup.Ending.init)
        case .nothing: break
        }
        return perform(.report(lease, client, report), at: lease.shard)
    }

    private func see(
        _ members: [OutreachCall.Profile], ofGroupAt position: Int, under lease: PrivateLeaseID, from client: ClientID
    ) -> OutreachStep {
        perform(.continueReading(lease, client, newRows: 0)) { renewal in
            let group = renewal.groupKeys.dropFirst(position).first
            let ids = members.map { ScreenName(id: valid(AccountID($0.id))) }
            return send(NamedUsersCall(ids, keptIn: nil)) { named in
                func see(in shards: ArraySlice<ShardID>, present: Set<UserAddress>) -> OutreachStep {
                    guard let shard = shards.first else {
                        let new = zip(members, named).filter { present.isDisjoint(with: $1.candidates) }.map(\.0)
                        return add(new, of: group, under: lease, from: client)
                    }
                    let uids = named.flatMap(\.candidates).filter { $0.shard == shard }.map(\.uid)
                    guard !uids.isEmpty else { return see(in: shards.dropFirst(), present: present) }
                    let command = ReachCommand.seeMembers(
                        lease.dataset, client, reading: renewal.reading, uids: uids, group: group)
                    return perform(command, at: shard) {
                        let found = $0.members.map { UserAddress(shard: shard, uid: $0) }
                        return see(in: shards.dropFirst(), present: present.union(found))
                    }
                }
                return see(in: shards[...], present: [])
            }
        }
    }

    private func add(
        _ members: [OutreachCall.Profile], of group: Int?, under lease: PrivateLeaseID, from client: ClientID
    ) -> OutreachStep {
        guard !members.isEmpty else { return .answer(.done) }
        return perform(.continueReading(lease, client, newRows: members.count)) { renewal in
            let rows = zip(renewal.firstRow..., members).map(DatasetRow.init)
            return send(
                DatasetRowsCall(
                    dataset: lease.dataset, rows: rows, asMembersIn: (renewal.reading, client), group: group))
        }
    }
}

// MARK: From the model

extension DatasetRow {
    fileprivate init(number: Int, profile: OutreachCall.Profile) {
        let user = UserReference(screenName: valid(ScreenName(profile.name)), accountID: AccountID(profile.id))
        self.init(number: number, user: user, cells: Array(profile.name.utf8))
    }
}

extension ReportedResult {
    fileprivate init(_ lookUp: OutreachCall.LookUp) {
        self.init(
            screenName: valid(ScreenName(lookUp.user)), accountID: lookUp.profile.flatMap { AccountID($0.id) },
            verdict: valid(Verdict(name: lookUp.verdict)))
        details.flags = lookUp.flags
        foundName = lookUp.profile.map { $0.name == lookUp.user ? .own : .other(valid(ScreenName($0.name))) }
    }
}

extension PrivateReport.AccountTies {
    fileprivate init(_ ties: OutreachCall.Ties) {
        let bits = [ties.follows, ties.followedBy, ties.blocked].map { $0.reduce(0) { $0 | 1 << $1 } }
        self.init(
            account: valid(AccountID(ties.account)),
            ties: Ties(followsSenders: bits[0], followedBySenders: bits[1], blocks: bits[2]))
    }
}

extension AccountGroup.Kind {
    fileprivate init(address: String) { self = valid(AccountGroup(address: address)).kind }
}

extension DatasetGroup.Ending {
    fileprivate init(_ ending: OutreachCall.Group.Ending) {
        self =
            switch ending {
            case .whole: .whole
            case .cutShort: .cutShort
            case .refused: .refused
            }
    }
}

// MARK: To the model

extension OutreachAnswer.PrivateLease {
    fileprivate init(_ lease: PrivateLeaseRecord) {
        self.init(
            id: lease.id.description, kind: valid(Kind(rawValue: "\(lease.kind)")),
            deadline: lease.deadline.milliseconds,
            senders: lease.senders, accounts: lease.accounts.map(\.text),
            sources: lease.groups.map(BlueskyPlatform.address))
    }
}

extension OutreachAnswer.Note {
    fileprivate init(_ contact: Contact) {
        self.init(
            isTicked: contact.note.contactedAt != nil, text: contact.note.text, revision: contact.revision,
            isMarked: contact.isMarked,
            elsewhere: Dictionary(contact.elsewhere.map { ($0.dataset.text, $0.note.text) }, uniquingKeysWith: +))
    }
}

extension AnsweredRow {
    /// The row as the answer table has it.
    fileprivate func cells(in record: DatasetRecord, with contact: Contact) -> [String: String] {
        guard let answer, let senders = record.terms?.senders else { return [:] }
        let flags = answer.flags.union(contact.flags)
        let ties = facts.fingerprint == senders.fingerprint ? facts.ties : nil
        let reach = Reach(of: answer, ties: ties, from: senders).respecting(flags)
        let groups = GroupColumn(of: record.terms?.group)?.cell(
            listed: facts.groups, filed: [], ties: ties, senders: senders)
        return [
            "groups": groups ?? "", "accountID": answer.user.accountID?.text ?? "",
            "canWrite": Reach.word(for: reach.canWrite),
            "why": reach.why?.rawValue ?? "", "via": reach.via.joined(separator: " "),
            "followsYou": Reach.word(for: reach.followsYou), "youFollow": Reach.word(for: reach.youFollow),
            "flags": flags.text, "contactedAt": contact.note.contactedAt?.text ?? "", "note": contact.note.text,
        ]
    }

    /// Its events, without the first answer.
    fileprivate var changes: [OutreachAnswer.Change] {
        let account = answer?.user.accountID?.text ?? ""
        var last: RowEvent.Kind?
        return facts.events.compactMap { event in
            switch event.kind {
            case .joined, .left: return OutreachAnswer.Change(account: account, change: "\(event.kind)")
            case .canWrite, .cannotWrite:
                guard let before = exchange(&last, with: event.kind), before != event.kind else { return nil }
                return OutreachAnswer.Change(
                    account: account, change: "canWrite", to: Reach.word(for: event.kind == .canWrite))
            }
        }
    }
}
