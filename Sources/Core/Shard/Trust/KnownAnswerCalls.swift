import Coding
import ShardMessages
import Values

/// Adds and deletes the known answers against which clients are measured.
struct KnownAnswerCalls: UsesUsers, UsesTasks, UsesMismatches, UsesGraph, UsesTrust {
    let stores: Stores

    private var deleting: DeletingUsers { DeletingUsers(stores: stores) }

    /// Adds known answers, or corrects them. One without an account id takes that of the user on the list.
    func add(_ answers: [KnownAnswer], to service: ServiceName) throws -> Outcome {
        if let refusal = context.refusal(for: Marking(service: service, lane: .normal)) { return .refused(refusal) }
        guard context.version.includes(.relationsAndTrust) else { return .refused(.unknownService) }
        try trust.known.noteUse(in: service)
        var tally = UserTally()
        for case (let row, var answer) in answers.enumerated() {
            guard try !graph.isBlocked(answer.user) else {
                tally.blocked.append(row)
                continue
            }
            answer.user.accountID = try answer.user.accountID ?? users.find(answer.user.screenName)?.account
            if try trust.known.put(answer, in: service) { tally.added += 1 } else { tally.existing += 1 }
        }
        return .added(tally)
    }

    /// Deletes the known answers of that name, and what clients said about them. Returns whether there were any.
    func delete(_ name: ScreenName) throws -> Bool {
        var wasKnown = false
        for service in context.configuration.services {
            guard let uid = try trust.known.find(name, in: service.name)?.uid else { continue }
            for key in try trust.known.delete(uid, in: service.name) {
                if let task = try tasks.table.task(key), task.uid == uid { try deleting.erase(task) }
            }
            try accountMismatches.erase(uid)
            // Generation 0: the name was never counted as a user.
            try users.tombstones.add(name, uid: uid, generation: 0, at: context.now)
            wasKnown = true
        }
        return wasKnown
    }
}
