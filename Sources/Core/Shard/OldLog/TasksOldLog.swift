import ShardMessages
import Values

/// Takes over the tasks and seeds that were stored before state version 15, when nothing said why a task waits.
struct OldLogTasks: UsesUsers, UsesTasks, UsesLeases, UsesObservations, UsesGraph {
    let stores: Stores

    private var needs: DatasetNeeds { DatasetNeeds(stores: stores) }

    /// Call it when state version 15 comes into force.
    func beginTakeover() throws {
        if !leases.live.isEmpty { try graph.reviewLeases(upTo: leases.lastNumber) }
        if !graph.listServices.isEmpty { try graph.jobs.save(GraphJob(kind: .recordSeeds)) }
    }

    /// Gives the next seeds their rows among the owners. A seed had none until its first list, so a new run would miss it.
    /// Returns the next cursor, or `nil` at the end.
    func recordSeeds(after uid: Int64, _ rows: inout Int) throws -> Int64? {
        let next = try users.users(uid + 1...Int64.max, limit: Limits.rowsPerEntry)
        rows += next.count
        for service in graph.listServices {
            for user in next where try user.name != nil && tasks.latest(of: user, service: service) != nil {
                let id = graph.ownerID(user.uid, service)
                if try graph.lists.owner(id) == nil { try graph.lists.add(id, depth: 0) }
            }
        }
        return next.last?.uid
    }

    /// The stored origin of a user's latest task. If it has none, the marks of the earlier rules tell whether those would
    /// have withdrawn it.
    ///
    /// - Parameter isLeaving: whether the user was in a dataset until now.
    func origin(of task: TaskKey, _ user: UserRow, in service: Service, isLeaving: Bool = false) throws -> TaskOrigin {
        if let stored = try tasks.origin(of: task) { return stored }

        let depth = try graph.lists.owner(graph.ownerID(user.uid, service.name))?.depth ?? 0
        if 0 < depth, depth != ListOwner.outsideCrawl {
            // Of the lists that had a result, discovery asked only for skipped ones again.
            let result = try Findings(of: user, for: service.name, in: observations).decision?.row.verdict
            if result ?? .skipped == .skipped { return user.marks.contains(.rechecked) ? .order : .need }
        }
        guard let question = Question(answeredBy: service), !user.marks.contains(.ordered(question)) else {
            return .order
        }
        let isOfDataset =
            try isLeaving || user.marks.contains(.leftBehind(question))
            || !needs.parts(asking: question, about: user).isEmpty
        return isOfDataset ? .need : .order
    }

    /// Stores the origin of a user's task when the user leaves a dataset. Afterwards nothing would show that it was in one.
    func recordOrigin(of question: Question, forLeaving uid: Int64) throws {
        guard let user = try users.find(uid: uid), let service = needs.service(for: question, about: user),
            let task = try tasks.latest(of: user, service: service.name), try tasks.origin(of: task) == nil
        else { return }
        try tasks.setOrigin(origin(of: task, user, in: service, isLeaving: true), of: task)
    }
}
