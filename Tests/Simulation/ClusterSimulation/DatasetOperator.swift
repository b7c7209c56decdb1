import Coordinator
import HashRing
import ShardMessages
import Values

/// An operator who does one thing at a time with datasets. It sends the requests that a node's routes send, each to a
/// random node, and repeats a request until it has a definite answer.
final class DatasetOperator: SimulatedActor {
    enum Role {
        /// Adds, replaces, rechecks and deletes datasets of its own.
        case owner
        /// Exports any dataset.
        case reader
        /// Deletes accounts that datasets name.
        case eraser
    }

    private typealias Continuation = ((any Sendable)?) -> Void

    private let role: Role
    private let model: DatasetModel
    private let caller: Caller
    private unowned let cluster: SimulatedCluster
    private var call: (request: AnyRequest, then: Continuation)?
    /// Whether an attempt of the last call may still be applied at any time.
    private var isInDoubt = false
    private lazy var entry = model.newEntry()
    /// When set, it only finishes what it has begun.
    var isStopped = false

    var isIdle: Bool { call == nil }

    init(_ role: Role, model: DatasetModel, caller: Caller, cluster: SimulatedCluster) {
        self.role = role
        self.model = model
        self.caller = caller
        self.cluster = cluster
    }

    // MARK: Calls

    func act(as number: Int, in cluster: SimulatedCluster) {
        if isIdle, !isStopped { begin() }
        if let call, cluster.submit(call.request, by: number) != nil { return }
        if !isIdle || !isStopped { cluster.wake(number, after: cluster.draw(10...100)) }
    }

    func answered(_ id: RequestID, _ answer: AnyAnswer, as number: Int, in cluster: SimulatedCluster) {
        if cluster.wasResubmitted(id) { isInDoubt = true }
        switch answer {
        case .success(let response): call.take()?.then(response)
        case .failure(.notFound): call.take()?.then(nil)
        case .failure(.timeout), .failure(.unavailable): return lost(id, as: number, in: cluster)
        case .failure(let refusal): report("the operator was refused: \(refusal)")
        }
        cluster.wake(number, after: cluster.draw(!isIdle ? 0...5 : role == .eraser ? 500...3000 : 50...500))
    }

    func lost(_ id: RequestID, as number: Int, in cluster: SimulatedCluster) {
        isInDoubt = true
        cluster.wake(number, after: .milliseconds(250))
    }

    /// - Parameter then: gets `nil` if the dataset or user is not found.
    private func send<Answer>(_ call: some CoordinatorCall<Answer>, then: @escaping (Answer?) -> Void) {
        self.call = (call.by(caller), { answer in then(answer.map { AnyServed($0).typed().answer }) })
        isInDoubt = false
    }

    private func step(
        _ command: DatasetCommand, at shard: ShardID = DatasetID.catalog, then: @escaping (DatasetStep) -> Void
    ) {
        send(CommandCall.dataset(command, at: shard)) { [self] response in
            guard let step = response else { return report("\(command) found no dataset") }
            then(step)
        }
    }

    /// Has each of the shards repeat a command until it has ended there.
    private func run(
        _ command: @escaping (_ row: Int) -> DatasetCommand, in shards: ArraySlice<ShardID>, from row: Int = 0,
        then: @escaping () -> Void = {}
    ) {
        guard let shard = shards.first else { return then() }
        step(command(row), at: shard) { [self] step in
            run(command, in: step.next == nil ? shards.dropFirst() : shards, from: step.next ?? 0, then: then)
        }
    }

    private var shards: ArraySlice<ShardID> { cluster.allShards.shuffled(using: &cluster.random)[...] }

    private func report(_ finding: String) { cluster.findings.report("datasets: \(finding)") }

    private func begin() {
        switch role {
        case .reader:
            if let entry = model.entries.suffix(3).randomElement(using: &cluster.random) { export(entry) }
        case .eraser: deleteUser()
        case .owner:
            guard let upload = entry.current, cluster.random.oneIn(2) else { return add() }
            switch Int.random(in: 0..<4, using: &cluster.random) {
            case 0: remove()
            case 1 where upload.record.terms == nil:
                run({ .recheck(upload.record.id, olderThan: Timestamp(milliseconds: .max), from: $0) }, in: shards)
            case 1:
                // The catalog's event and each shard's job do the rest.
                var change = DatasetChange()
                change.recheckUpTo = Timestamp(milliseconds: .max)
                step(.change(entry.name, change)) { _ in }
            default: export(entry)
            }
        }
    }

    // MARK: Adding

    private func add() {
        let began = cluster.time
        step(.begin(entry.name, replacing: entry.current != nil)) { [self] step in
            guard let id = step.begun else { return report("an upload got no id") }
            var record = DatasetRecord(id: id, name: entry.name)
            // Nobody reads lists here, so their accounts wait for ever.
            record.questions = cluster.random.oneIn(4) ? [.dm, .followings] : [.dm]
            // Every third is added as release 84331f4 does it.
            if !id.rawValue.isMultiple(of: 3) {
                record.terms = DatasetTerms(DatasetChange(questions: record.questions), at: Timestamp(milliseconds: 0))
            }
            let upload = DatasetModel.Upload(record: record, rows: file(for: id), began: began)
            store(upload.rows[...], of: upload)
        }
    }

    /// Rows with repeated accounts and invalid ones. In some files, one account has more bytes than a step takes.
    private func file(for id: DatasetID) -> [DatasetRow] {
        let heavy = cluster.random.oneIn(6) ? DatasetModel.members.randomElement(using: &cluster.random) : nil
        return (0..<Int.random(in: 20...70, using: &cluster.random)).map { number in
            var name = cluster.random.oneIn(8) ? nil : DatasetModel.members.randomElement(using: &cluster.random)
            var cells = Array("row \(number) of upload \(id.rawValue)".utf8)
            if let heavy, [3, 7, 11, 15].contains(number) {
                name = heavy
                cells += repeatElement(0, count: 90_000)
            }
            return DatasetRow(number: number, user: name.map { UserReference(screenName: $0) }, cells: cells)
        }
    }

    private func store(_ rows: ArraySlice<DatasetRow>, of upload: DatasetModel.Upload) {
        if givesUp(upload) { return }
        guard !rows.isEmpty else { return adopt(upload) }
        let piece = rows.prefix(Int.random(in: 15...50, using: &cluster.random))
        send(DatasetRowsCall(dataset: upload.record.id, rows: Array(piece))) { [self] response in
            guard response != nil else { return report("a shard has dropped an upload that goes on") }
            store(rows.dropFirst(piece.count), of: upload)
        }
    }

    private func adopt(_ upload: DatasetModel.Upload) {
        let (id, terms) = (upload.record.id, upload.record.terms)
        run(
            { _ in terms.map { .adoptUnder($0, id, .normal) } ?? .adopt(id, upload.record.questions, .normal) },
            in: shards
        ) { [self] in
            upload.adopted = cluster.time
            if !givesUp(upload) { publish(upload) }
        }
    }

    /// Now and then the file turns out to be bad, or the node that reads it dies and says nothing.
    private func givesUp(_ upload: DatasetModel.Upload) -> Bool {
        guard cluster.random.oneIn(10) else { return false }
        cluster.counters.abandonedUploads += 1
        if cluster.random.oneIn(2) { step(.abandon(upload.record.id)) { [self] in erase($0.dropped) } }
        return true
    }

    private func publish(_ upload: DatasetModel.Upload) {
        let old = entry.current
        let command = DatasetCommand.publish(upload.record, replacing: old != nil)
        entry.expect(upload)
        guard cluster.random.oneIn(4) else {
            return step(command) { [self] step in
                entry.settle()
                if step.dropped != old?.record.id { report("\(entry.name) has replaced \(step.dropped as Any)") }
                erase(step.dropped)
            }
        }
        // The caller hangs up, so its node abandons the upload while it is being published. Either may come first.
        cluster.submit(CommandCall.dataset(command).by(caller))
        step(.abandon(upload.record.id)) { [self] step in
            if step.dropped != nil { entry.expect(old) }
            entry.settle()
            erase(step.dropped)
        }
    }

    // MARK: Deleting

    /// Half of the time the node dies before it erases, and leaves that to the shards.
    private func erase(_ id: DatasetID?) {
        guard let id else { return }
        cluster.counters.droppedDatasets += 1
        if cluster.random.oneIn(2) { run({ _ in .erase(id) }, in: shards) }
    }

    private func remove() {
        entry.expect(nil)
        send(CommandCall.dataset(.remove(entry.name))) { [self] response in
            entry.settle()
            if response == nil, !isInDoubt {
                report("\(entry.name) was acknowledged, and its deletion did not find it")
            }
            // A late copy of the call would delete the next dataset of this name.
            if isInDoubt { entry = model.newEntry() }
            if let step = response { erase(step.dropped) }
        }
    }

    private func deleteUser() {
        guard let name = DatasetModel.members.randomElement(using: &cluster.random) else { return }
        let deletion = model.beginDeletion(of: name, at: cluster.time)
        send(UserDeletionCall(name: name)) { [self] _ in
            (deletion.acknowledged, deletion.mayRecur) = (cluster.time, isInDoubt)
        }
    }

    // MARK: Exporting

    /// Reads a dataset as the export does, and compares it with the model.
    func export(_ entry: DatasetModel.Entry) {
        let (first, start) = (entry.settled, cluster.time)
        send(QueryCall.dataset(named: entry.name)) { [self] response in
            let id = response??.id
            guard let state = entry.states[first...].firstIndex(where: { $0?.record.id == id }) else {
                return report("\(entry.name) is shown as \(id as Any), which it cannot be now")
            }
            guard let upload = entry.states[state] else { return }
            read(upload.record.id, from: 0, after: []) { [self] table in
                guard let table else {
                    if state == entry.states.count - 1 { report("\(entry.name) is visible, and not whole") }
                    return
                }
                cluster.counters.exports += 1
                if let fault = model.fault(in: table, of: upload, readFrom: start) {
                    report("in an export of \(entry.name), \(fault)")
                }
            }
        }
    }

    /// Passes on `nil` if a shard does not have the dataset.
    private func read(
        _ id: DatasetID, from row: Int, after rows: [AnsweredRow], then: @escaping ([AnsweredRow]?) -> Void
    ) {
        let width = Int.random(in: 8...60, using: &cluster.random)
        send(QueryCall.rows(of: id, from: row, count: width, asOf: nil)) { [self] response in
            guard let page = response else { return then(nil) }
            guard let next = page.next else { return then(rows + page.rows) }
            read(id, from: next, after: rows + page.rows, then: then)
        }
    }
}
