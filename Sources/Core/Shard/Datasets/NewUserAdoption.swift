import ShardMessages
import Values

/// Adopts a row whose name no user of the shard has, which is the usual row of a large upload.
///
/// A new user has no history. So every question needs a task, and its standing is known without reading anything back. This
/// stores exactly what ``DatasetMarking`` would, with a third of the statements. `NewUserAdoptionTests` compares the two.
struct NewUserAdoption: UsesUsers, UsesTasks, UsesQueues, UsesDatasets, UsesGraph {
    /// What every new user of a platform gets.
    private struct Plan {
        /// One for each question.
        var tasks: [(queue: Int, service: ServiceName, isList: Bool)] = []
        var standing: Standing
        var marks: UserMarks = []
    }

    let stores: Stores
    private let lane: Lane
    private var plans: [(platform: Platform, plan: Plan)] = []

    private var hooks: UserHooks { UserHooks(stores: stores) }

    /// `nil` if the dataset keeps more about an account than its standing, or takes something over from the one it replaces.
    init?(into part: DatasetPart, lane: Lane, stores: Stores) {
        self.stores = stores
        self.lane = lane
        guard context.version.includes(.jobs), datasets.adoptsNewUsersDirectly, let terms = part.terms,
            terms.predecessor == nil, terms.group == nil, !part.hasPrivateData, !part.hasFiledContacts
        else { return nil }
    }

    /// Returns `false`, and has changed nothing, if the row needs the general rules.
    mutating func adopt(_ row: DatasetRow, into part: inout DatasetPart) throws -> Bool {
        guard var user = row.user, row.binding == .bound, row.writtenName == nil,
            let plan = plan(on: user.screenName.platform, for: part), let newest = plan.tasks.last?.queue
        else { return false }
        if let id = user.screenName.id {
            // A row with two ids may count as another account's.
            guard user.accountID ?? id == id else { return false }
            user.accountID = id
        }
        var returned: [NameState] = []
        let uid: Int64 = users.nextUID
        guard try users.tombstones.generation(of: user.screenName) == 0,
            try hooks.allowsAdding(user, hasTombstone: false, returned: &returned), returned.isEmpty,
            try users.add(
                user, last: TaskKey(queue: newest, number: queues[newest].next), generation: 1, wasDeleted: false,
                marks: plan.marks)
        else { return false }

        var previous: TaskKey?
        for (queue, service, isList) in plan.tasks {
            previous = try tasks.append(uid: uid, to: queue, previous: previous, origin: .need)
            queues.move(1, from: .unmarked, to: .pending, in: service)
            guard isList else { continue }
            try graph.lists.addOutsideCrawl(graph.ownerID(uid, service))
            if !plan.marks.isEmpty { queues.countOnlyForDatasets(1, in: service) }
        }
        try datasets.addCounted(
            DatasetAccount(uid: uid, dataset: part.id, firstRow: row.number, standing: plan.standing), to: &part)
        return true
    }

    /// `nil` unless every question has a service and a queue. The general rules create the queues.
    private mutating func plan(on platform: Platform, for part: DatasetPart) -> Plan? {
        if let known = plans.first(where: { $0.platform == platform }) { return known.plan }
        var plan = Plan(standing: Standing(on: platform))
        for question in part.questions {
            guard let service = context.service(answering: question, on: platform), service.state != .revoked,
                let queue = queues.find(Marking(service: service.name, lane: lane))
            else { return nil }
            plan.tasks.append((queue, service.name, service.schema == .users))
            plan.standing.noteWait(for: question, isUndecided: false)
            if service.schema == .users, context.version.includes(.taskReasons) {
                plan.marks.insert(.onlyForDatasets(question))
            }
        }
        plans.append((platform, plan))
        return plan
    }
}
