/// A deliberate fault in the coordinator or the state machine. The tests must detect each one, which shows that they
/// can find real faults.
///
/// A program contains this module only if it is built with the package trait `PlantedFaults`. Each fault omits or
/// mistimes one required step in one place. New faults of the state machine belong in ``Saboteur``.
package enum PlantedFault: String, CaseIterable, Sendable {
    // Coordinator

    /// A report is acknowledged when it is proposed.
    case answerBeforeCommit
    /// One voter is a majority.
    case commitAlone
    /// A write counts before it is on a disk.
    case acknowledgeBeforeDurable
    /// A leader answers reads without confirming its leadership.
    case readWithoutAsking
    /// A learner is promoted before it has caught up.
    case promoteEarly
    /// A replacement node inherits the replicas and votes of a leaving member, with an empty disk.
    case inheritVotes
    /// A node is removed although it still votes in group 0.
    case drainForgetsRegistry
    /// Events count as delivered as soon as they are sent.
    case loseEvents
    /// The next shard is asked for a bucket although the last may still grant one.
    case skipFence
    /// An unregistration is answered before the leases are cancelled.
    case answerBeforeCancels
    /// The ring has the members that this node believes alive, not those of the registry.
    case placeByGossip
    /// The voters are chosen without regard to their zones, so the registry's are simply the oldest members.
    case ignoreZones
    /// A node trusts its own clock even if its peers disagree.
    case trustOwnClock
    /// A lease is taken from its holder at the deadline, without the grace period.
    case expireEarly
    /// A renewed lease never expires.
    case forgetRenewals
    /// A checkpoint of a shard's file is taken for its opening.
    case openUnasked

    // State machine

    /// A grant also lists the users of another live lease.
    case grantTwice
    /// Results are accepted under a lease that has ended.
    case acceptEnded
    /// Results are accepted from anyone who knows the lease id.
    case acceptStrangers
    /// Nothing is remembered of a lease that was cancelled before it was granted.
    case forgetCancel
    /// A delayed unregistration also cancels the leases of a later registration.
    case endLaterRegistrations
    /// Redelivered events are applied again.
    case repeatEvents
    /// A report that is repeated counts again in its client's statistics.
    case countReplays
    /// A lease request's key is not remembered.
    case forgetKeys
    /// The last slot's number is neither in the file nor in snapshots of it.
    case omitLastSlot
    /// The choice of a bucket depends on replica-local state.
    case localDraw
    /// A deleted user's row keeps its name.
    case keepName
    /// A deleted user leaves no tombstone.
    case forgetTombstone
    /// A bucket is closed when its lease ends, whatever is left in it.
    case closeEarly
    /// A new verdict does not end the one before.
    case keepVerdicts
    /// A recheck loses the user's earlier tasks and their observations.
    case forgetHistory

    // Relations and reverts

    /// A repeated part is answered as accepted.
    case acceptPartsAgain
    /// Only the last part of a list is stored.
    case loseEarlierParts
    /// The partial lists of a lease that is given back count as whole.
    case completeOnGiveBack
    /// A new list closes no relation.
    case keepRelationsOpen
    /// Closed relations from other shards are not shown at their target.
    case loseIncoming
    /// A deleted name stays in the lists of other shards.
    case deleteInOneShard
    /// Some shards do not add the users that were found.
    case loseDiscoveries
    /// Every discovered user has depth 1.
    case forgetDepth
    /// A shard applies the addition of a pass again when a new leader repeats it.
    case forgetReceipts
    /// A pass that is repeated takes budget again, and none is returned.
    case forgetGrants
    /// A task stays although its last reason is gone.
    case keepUnwantedTasks
    /// A revert covers only the client's last second.
    case revertTooLittle
    /// An undo is acknowledged and not carried out.
    case ignoreUndo

    // Datasets

    /// A shard stores only the first half of the rows of a command.
    case loseRows

    // Accounts

    /// An entry without a name is dropped from its list.
    case dropNameless
    /// The list of an older client ends relations that have ids.
    case trustOlderLists
    /// The name that a check finds is thrown away.
    case forgetNewNames
    /// The other shards do not learn that an account is deleted.
    case deleteOneName
    /// A revert leaves the ids that the client has found.
    case keepRevertedIDs

    // Senders, groups and contacts

    /// A sender that is away erases the earlier changes of `canWrite`.
    case forgetChanges
    /// A reading that was cut short counts as whole.
    case trustShortReadings
    /// A dataset's title keeps the name of a deleted sender.
    case keepTitle
    /// A text replaces one that its author has not seen.
    case ignoreRevisions
    /// Deleting a dataset erases the marks.
    case forgetMarks
    /// A lease on ties ends long before the deadline that its holder was told.
    case expireTiesEarly
}

extension PlantedFault {
    /// The faults that a real node can have. The others need ``change(_:at:)``, which only the simulation calls.
    private static let ofRealNodes = allCases.filter { ![.trustOwnClock, .forgetRenewals, .openUnasked].contains($0) }

    /// The fault that `DMCHECK_PLANTED_FAULT` names for a real node, if any.
    package static func named(in environment: [String: String]) throws -> PlantedFault? {
        guard let name = environment["DMCHECK_PLANTED_FAULT"], !name.isEmpty else { return nil }
        guard let fault = PlantedFault(rawValue: name), ofRealNodes.contains(fault) else { throw Unknown(name: name) }
        return fault
    }

    private struct Unknown: Error, CustomStringConvertible {
        let name: String

        var description: String {
            "DMCHECK_PLANTED_FAULT=\(name) names no planted fault: write one of "
                + ofRealNodes.map(\.rawValue).joined(separator: ", ")
        }
    }
}
