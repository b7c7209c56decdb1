import ShardMessages
import Values

/// The job that erases a dropped dataset: first its rows, and then what it keeps about each account.
struct DatasetErasure: UsesUsers, UsesDatasets {
    let stores: Stores

    private var tables: DatasetTables { datasets.tables }

    /// The shortest erasure goes first, so that a small dataset does not wait for a large one.
    func step() throws {
        let part: DatasetPart? = datasets.erasingParts.min { $0.walk?.accountsLeft ?? 0 < $1.walk?.accountsLeft ?? 0 }
        if let part { try step(in: part) }
    }

    /// Drops the dataset, unless the shard has, and says how far its erasure is.
    func progress(of id: DatasetID) throws -> DatasetStep {
        try datasets.drop(id)
        var part: DatasetPart? { datasets.erasingParts.first { $0.id == id } }
        // In old logs, the caller drives the erasure too.
        if !context.version.includes(.endingWaits), let part { try step(in: part) }
        return DatasetStep(next: part.map { $0.walk?.thousandths ?? 0 })
    }

    private func step(in part: DatasetPart) throws {
        var part: DatasetPart = part
        let id: DatasetID = part.id
        guard part.walk != nil else { return try oldLogStep(in: part) }
        guard try !tables.deleteSomeRows(of: id) else { return }
        let uids: [Int64] = try AccountWalk.step(&part.walk, before: users.nextUID) {
            try tables.members(of: id, among: $0)
        }
        if let first = uids.first, let last = uids.last { try tables.removeMembers(first...last, of: id) }
        for uid in uids { try datasets.forget(uid, in: part) }
        datasets.save(part.walk == nil ? DatasetPart(id: id, state: .erased) : part)
    }

    /// For a dataset that was dropped before state version 17.
    private func oldLogStep(in part: DatasetPart) throws {
        let (rows, next) = try tables.rows(of: part.id, from: 0)
        for row in rows {
            let uid: Int64? = try row.user.flatMap { try users.find($0.screenName)?.uid }
            try tables.deleteRow(row.number, of: part.id, uid: uid)
            if let uid { try datasets.forget(uid, in: part) }
        }
        guard next == nil else { return }
        try datasets.filed.eraseRest(of: part.id)
        datasets.save(DatasetPart(id: part.id, state: .erased))
    }
}
