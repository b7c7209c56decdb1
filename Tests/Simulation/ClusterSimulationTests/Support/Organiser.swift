import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import Testing
import Values

/// Works with datasets, one call at a time. Accounts are given by their numbers.
struct Organiser {
    let nodes: ThreeNodes
    let shards: [ShardID]

    /// Repeats a call for as long as the cluster asks for that, up to half a minute.
    @discardableResult
    func send<Answer>(_ call: some CoordinatorCall<Answer>, by caller: Caller = ThreeNodes.caller) throws -> Answer {
        let request: Request<Answer> = call.by(caller)
        let deadline: Duration = nodes.cluster.time + .seconds(30)
        while true {
            let answer: Result<Answer, Refusal> = try nodes.answer(to: request, at: nodes.cluster.nodes[0])
            guard case .failure(.unavailable) = answer, nodes.cluster.time < deadline else { return try answer.get() }
            try nodes.cluster.run(for: .milliseconds(20))
        }
    }

    @discardableResult
    func step(_ command: DatasetCommand, at shard: ShardID = DatasetID.catalog) throws -> DatasetStep {
        try send(CommandCall.dataset(command, at: shard))
    }

    func name(_ text: String) throws -> DatasetName { try #require(DatasetName(text)) }

    func account(_ number: Int) throws -> AccountID { try #require(AccountID("\(1000 + number)")) }

    /// Each row has the dataset's name in its cells, and marks its account.
    ///
    /// - Parameter prefix: begins the accounts' names. Another one makes aliases.
    @discardableResult
    func upload(_ dataset: String, _ accounts: Range<Int>, prefix: String = "user") throws -> DatasetID {
        let id: DatasetID = try #require(try step(.begin(name(dataset), replacing: true)).begun)
        let rows: [DatasetRow] = try accounts.enumerated().map { place, number in
            let screenName: ScreenName = try #require(ScreenName("\(prefix)\(number)"))
            let user = UserReference(screenName: screenName, accountID: try account(number))
            var row = DatasetRow(number: place, user: user, cells: Array(dataset.utf8))
            row.contact = FiledContact(note: RowNote(), isMarked: true, author: nil)
            return row
        }
        try send(DatasetRowsCall(dataset: id, rows: rows))
        let terms = DatasetTerms(DatasetChange(questions: [.dm]), at: nodes.cluster.nodes[0].now.wall)
        for shard in shards { try step(.adoptUnder(terms, id, .normal), at: shard) }
        var record = DatasetRecord(id: id, name: try name(dataset))
        record.questions = terms.questions
        record.terms = terms
        try step(.publish(record, replacing: true))
        return id
    }

    func datasets() throws -> [String] { try send(QueryCall.datasets(after: "", limit: 100)).records.map(\.name.text) }

    func rows(of id: DatasetID) throws -> [AnsweredRow] {
        try send(QueryCall.rows(of: id, from: 0, count: 1000, asOf: nil)).rows
    }

    func cells(of id: DatasetID) throws -> [String] {
        try rows(of: id).map { String(decoding: $0.cells, as: UTF8.self) }
    }

    func waiting(in id: DatasetID) throws -> Int? {
        try send(QueryCall.progress(of: [id]))[0]?.accounts(where: \.isWaiting)
    }

    func marks() throws -> Set<AccountID> {
        Set(try send(QueryCall.marks(before: Int(Int32.max), limit: 1000)).map(\.account))
    }

    @discardableResult
    func edit(_ edit: NoteEdit, in dataset: String) throws -> Contact {
        try #require(try step(.reach(.edit(name(dataset), account(0), edit))).reach?.contact)
    }

    func recheck(_ dataset: String) throws {
        var change = DatasetChange()
        change.recheckUpTo = Timestamp(milliseconds: .max)
        try step(.change(name(dataset), change))
        try nodes.cluster.run(for: .seconds(1))
    }

    // MARK: Volunteers

    func lease(for client: ClientID) throws -> LeaseRecord? {
        let order = LeaseOrder(service: .dmcheck, count: 1, waitSeconds: 0, key: nil)
        return try send(order, by: .client(client, .simulated(1))).leases.first
    }

    func report(_ lease: LeaseRecord, by client: ClientID) throws {
        let rows: [ReportedResult] = lease.users.map {
            ReportedResult(screenName: $0.screenName, accountID: $0.accountID, verdict: .dm)
        }
        try send(ReportCall(lease: lease.id, rows: rows), by: .client(client, .simulated(1)))
    }

    func checkAll(by client: ClientID) throws {
        try nodes.cluster.run(for: .seconds(1))
        while let lease = try lease(for: client) { try report(lease, by: client) }
    }
}
