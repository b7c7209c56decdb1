// Written by record-names. It only has to compile.

import CheckClient
import Foundation

@available(*, deprecated)
func namesOf1b3b64fPart1() {
    _ = \AdvertisedLimit.name as WritableKeyPath<AdvertisedLimit, String>
    _ = \AdvertisedLimit.source as WritableKeyPath<AdvertisedLimit, String>
    _ = \AdvertisedLimit.unit as WritableKeyPath<AdvertisedLimit, String>
    _ = \AdvertisedLimit.value as WritableKeyPath<AdvertisedLimit, Double>
    _ = { (p0: [KnownUser], p1: String?) in let _: Call<KnownOutcome> = Call<KnownOutcome>.addKnown(p0, service: p1) }
    _ = { (p0: [UserReference], p1: Mark?, p2: Bool) in
        let _: Call<ImportOutcome> = Call<ImportOutcome>.addUsers(p0, mark: p1, replaceAccountIDs: p2)
    }
    let _: Call<Page<ClientGroup>> = Call<Done>.clientGroups
    let _: Call<Page<Client>> = Call<Done>.clients
    _ = { (p0: Int, p1: Int) in let _: Call<Invite> = Call<Invite>.createInvite(uses: p0, expiresInSeconds: p1) }
    _ = { (p0: Int, p1: Int) in let _: Call<JoinToken> = Call<JoinToken>.createJoinToken(uses: p0, expiresInSeconds: p1)
    }
    _ = { (p0: String) in let _: Call<OperatorToken> = Call<OperatorToken>.createOperator(p0) }
    _ = { (p0: String, p1: Bool) in let _: Call<Done> = Call<Done>.deleteUser(p0, block: p1) }
    _ = { (p0: String) in let _: Call<Done> = Call<Done>.discoverUsers(service: p0) }
    let _: Call<Page<Lease>> = Call<Done>.leases
    let _: Call<Page<AdvertisedLimit>> = Call<Done>.limits
    _ = { (p0: UserSelection, p1: String?, p2: String?) in
        let _: Call<MarkOutcome> = Call<MarkOutcome>.mark(p0, service: p1, priority: p2)
    }
    _ = { (p0: String, p1: String?, p2: String?, p3: String?) in
        let _: Call<Page<Detailed<ClientObservation>>> = Call<Page<Detailed<ClientObservation>>>.observations(
            of: p0, from: p1, to: p2, lease: p3)
    }
    let _: Call<JSONValue> = Call<Done>.openAPI
    let _: Call<Page<Operator>> = Call<Done>.operators
    _ = { (p0: String, p1: String?, p2: String?) in
        let _: Call<VerdictOrigin> = Call<VerdictOrigin>.origin(of: p0, service: p1, asOf: p2)
    }
    _ = { (p0: String) in let _: Call<Service> = Call<Service>.pauseService(p0) }
    _ = { (p0: String, p1: String) in let _: Call<Client> = Call<Client>.quarantine(p0, reason: p1) }
    _ = { (p0: [String]?, p1: Int?, p2: String?, p3: String?) in
        let _: Call<RecheckOutcome> = Call<RecheckOutcome>.recheck(p0, olderThanSeconds: p1, service: p2, priority: p3)
    }
    _ = { (p0: String) in let _: Call<Client> = Call<Client>.reinstate(p0) }
    _ = { (p0: String, p1: String?, p2: String?, p3: String?) in
        let _: Call<Page<Relation>> = Call<Page<Relation>>.relations(of: p0, service: p1, direction: p2, asOf: p3)
    }
    _ = { (p0: String, p1: Bool) in let _: Call<Done> = Call<Done>.removeNode(p0, isCompromised: p1) }
    _ = { (p0: String) in let _: Call<Client> = Call<Client>.reset(p0) }
    _ = { (p0: String) in let _: Call<Service> = Call<Service>.resumeService(p0) }
    _ = { (p0: String, p1: String?, p2: String?) in
        let _: Call<Revert> = Call<Revert>.revert(client: p0, from: p1, to: p2)
    }
    _ = { (p0: String, p1: String?, p2: String?) in
        let _: Call<WorkCounts> = Call<WorkCounts>.revertDryRun(client: p0, from: p1, to: p2)
    }
    _ = { (p0: String) in let _: Call<Revert> = Call<Revert>.revertStatus(p0) }
    _ = { (p0: String) in let _: Call<Page<Revert>> = Call<Page<Revert>>.reverts(of: p0) }
    _ = { (p0: String) in let _: Call<Done> = Call<Done>.revokeOperator(p0) }
    _ = { (p0: String) in let _: Call<Service> = Call<Service>.revokeService(p0) }
    let _: Call<Page<Service>> = Call<Done>.services
    _ = { (p0: String) in let _: Call<Page<OfferedService>> = Call<Page<OfferedService>>.services(offeredTo: p0) }
    let _: Call<Settings> = Call<Done>.settings
    let _: Call<Stats> = Call<Done>.stats
    _ = { (p0: String) in let _: Call<Done> = Call<Done>.unblockUser(p0) }
    _ = { (p0: String) in let _: Call<Revert> = Call<Revert>.undoRevert(p0) }
    _ = { (p0: String?, p1: String?, p2: String?, p3: String?, p4: Bool) in
        let _: Call<Page<UserRow>> = Call<Page<UserRow>>.users(
            service: p0, state: p1, priority: p2, prefix: p3, possiblyRenamed: p4)
    }
    _ = \CheckResult.details as WritableKeyPath<CheckResult, [String: JSONValue]>
    _ = { (value: CheckResult, p0: any Encoder) in try value.encode(to: p0) }
    _ = { (p0: String, p1: String?, p2: Verdict, p3: ListPart) in
        _ = CheckResult(screenName: p0, accountID: p1, outcome: p2, list: p3)
    }
    _ = \CheckResult.list as WritableKeyPath<CheckResult, ListPart?>
    _ = \Client.capability as WritableKeyPath<Client, Capability>
    _ = \Client.firstRegisteredAt as WritableKeyPath<Client, Date>
    _ = \Client.id as WritableKeyPath<Client, String>
    _ = \Client.invite as WritableKeyPath<Client, String?>
    _ = \Client.lastAccessAt as WritableKeyPath<Client, Date>
    _ = \Client.lastRegisteredAt as WritableKeyPath<Client, Date>
    _ = \Client.reason as WritableKeyPath<Client, String?>
    _ = \Client.reliability as WritableKeyPath<Client, Reliability?>
    _ = \Client.screenName as WritableKeyPath<Client, String>
    _ = \Client.state as WritableKeyPath<Client, String>
    _ = \Client.statistics as WritableKeyPath<Client, ClientStatistics>
    _ = ClientGroup.self
    _ = ClientGroup.Agreement.self
    _ = \ClientGroup.Agreement.agreed as WritableKeyPath<ClientGroup.Agreement, Int>
    _ = \ClientGroup.Agreement.compared as WritableKeyPath<ClientGroup.Agreement, Int>
    _ = { (p0: any Decoder) in _ = try ClientGroup.Agreement(from: p0) }
    _ = ClientGroup.SharedInvite.self
    _ = \ClientGroup.SharedInvite.clients as WritableKeyPath<ClientGroup.SharedInvite, Int>
    _ = { (p0: any Decoder) in _ = try ClientGroup.SharedInvite(from: p0) }
    _ = \ClientGroup.SharedInvite.invite as WritableKeyPath<ClientGroup.SharedInvite, String>
    _ = \ClientGroup.clients as WritableKeyPath<ClientGroup, [String]>
    _ = { (p0: any Decoder) in _ = try ClientGroup(from: p0) }
    _ = \ClientGroup.inside as WritableKeyPath<ClientGroup, ClientGroup.Agreement>
    _ = \ClientGroup.invites as WritableKeyPath<ClientGroup, [ClientGroup.SharedInvite]>
    _ = \ClientGroup.outside as WritableKeyPath<ClientGroup, ClientGroup.Agreement>
    _ = \ClientGroup.quarantined as WritableKeyPath<ClientGroup, Int>
    _ = ClientObservation.self
    _ = \ClientObservation.at as WritableKeyPath<ClientObservation, Date>
    _ = \ClientObservation.client as WritableKeyPath<ClientObservation, String>
    _ = \ClientObservation.followsChecker as WritableKeyPath<ClientObservation, Bool>
    _ = { (p0: any Decoder) in _ = try ClientObservation(from: p0) }
    _ = \ClientObservation.lease as WritableKeyPath<ClientObservation, String>
    _ = \ClientObservation.note as WritableKeyPath<ClientObservation, String?>
    _ = \ClientObservation.screenName as WritableKeyPath<ClientObservation, String>
    _ = \ClientObservation.service as WritableKeyPath<ClientObservation, String>
    _ = \ClientObservation.status as WritableKeyPath<ClientObservation, String>
    _ = \ClientObservation.verdict as WritableKeyPath<ClientObservation, String>
    _ = \ClientStatistics.agreementRate as WritableKeyPath<ClientStatistics, Double?>
    _ = \ClientStatistics.bucketsAssigned as WritableKeyPath<ClientStatistics, Int>
    _ = \ClientStatistics.bucketsDead as WritableKeyPath<ClientStatistics, Int>
    _ = \ClientStatistics.bucketsDone as WritableKeyPath<ClientStatistics, Int>
    _ = \ClientStatistics.bucketsHeld as WritableKeyPath<ClientStatistics, Int>
    _ = \ClientStatistics.bucketsReleased as WritableKeyPath<ClientStatistics, Int>
    _ = \ClientStatistics.faults as WritableKeyPath<ClientStatistics, [String: Int]>
    _ = \ClientStatistics.usersByVerdict as WritableKeyPath<ClientStatistics, [String: Int]>
    _ = \ClientStatistics.usersInWindow as WritableKeyPath<ClientStatistics, Int>
    _ = \Cluster.Member.clockOffsetSeconds as WritableKeyPath<Cluster.Member, Double?>
    _ = \Cluster.Member.health as WritableKeyPath<Cluster.Member, String>
    _ = \Cluster.Member.http as WritableKeyPath<Cluster.Member, String>
    _ = \Cluster.Member.id as WritableKeyPath<Cluster.Member, String>
    _ = \Cluster.Member.leaders as WritableKeyPath<Cluster.Member, Int>
    _ = \Cluster.Member.name as WritableKeyPath<Cluster.Member, String>
    _ = \Cluster.Member.peer as WritableKeyPath<Cluster.Member, String>
    _ = \Cluster.Member.shards as WritableKeyPath<Cluster.Member, Int>
    _ = \Cluster.Member.state as WritableKeyPath<Cluster.Member, String>
    _ = \Cluster.Member.weight as WritableKeyPath<Cluster.Member, Int>
    _ = \Cluster.Member.zone as WritableKeyPath<Cluster.Member, String>
    _ = \Cluster.Move.percent as WritableKeyPath<Cluster.Move, Int?>
    _ = \Cluster.Move.stage as WritableKeyPath<Cluster.Move, String>
    _ = \Cluster.Move.to as WritableKeyPath<Cluster.Move, String?>
    _ = \Cluster.Replica.applied as WritableKeyPath<Cluster.Replica, Int>
    _ = \Cluster.Replica.digest as WritableKeyPath<Cluster.Replica, String?>
    _ = \Cluster.Replica.node as WritableKeyPath<Cluster.Replica, String>
    _ = \Cluster.Replica.role as WritableKeyPath<Cluster.Replica, String>
    _ = Cluster.Ring.self
    _ = { (p0: any Decoder) in _ = try Cluster.Ring(from: p0) }
    _ = \Cluster.Ring.version as WritableKeyPath<Cluster.Ring, Int>
    _ = \Cluster.Shard.id as WritableKeyPath<Cluster.Shard, String>
    _ = \Cluster.Shard.leader as WritableKeyPath<Cluster.Shard, String?>
    _ = \Cluster.Shard.move as WritableKeyPath<Cluster.Shard, Cluster.Move?>
    _ = \Cluster.Shard.replicas as WritableKeyPath<Cluster.Shard, [Cluster.Replica]>
    _ = \Cluster.Shard.target as WritableKeyPath<Cluster.Shard, [String]>
    _ = \Cluster.Shard.term as WritableKeyPath<Cluster.Shard, Int>
    _ = \Cluster.balanced as WritableKeyPath<Cluster, Bool>
    _ = \Cluster.healthy as WritableKeyPath<Cluster, Bool>
    _ = \Cluster.id as WritableKeyPath<Cluster, String>
    _ = \Cluster.members as WritableKeyPath<Cluster, [Cluster.Member]>
    _ = \Cluster.ring as WritableKeyPath<Cluster, Cluster.Ring>
    _ = \Cluster.shards as WritableKeyPath<Cluster, [Cluster.Shard]>
    _ = \Cluster.stateVersion as WritableKeyPath<Cluster, Int>
    _ = \Cluster.underReplicated as WritableKeyPath<Cluster, Int>
    _ = \Cluster.version as WritableKeyPath<Cluster, Int>
    _ = { (value: ClusterClient, p0: ExportContent?, p1: String?, p2: ExportFormat, p3: String?) in
        _ = try await value.export(p0, service: p1, format: p2, asOf: p3)
    }
    _ = \Counts.bucketed as WritableKeyPath<Counts, Int>
    _ = \Counts.byVerdict as WritableKeyPath<Counts, [String: Int]>
    _ = \Counts.deleted as WritableKeyPath<Counts, Int>
    _ = \Counts.discovery as WritableKeyPath<Counts, DiscoveryCounts?>
    _ = \Counts.done as WritableKeyPath<Counts, Int>
    _ = \Counts.failed as WritableKeyPath<Counts, Int>
    _ = \Counts.leased as WritableKeyPath<Counts, Int>
    _ = \Counts.oldestWaitingSeconds as WritableKeyPath<Counts, Double?>
    _ = \Counts.pending as WritableKeyPath<Counts, Int>
    _ = \Counts.possiblyRenamed as WritableKeyPath<Counts, Int?>
    _ = \Counts.unmarked as WritableKeyPath<Counts, Int>
    _ = Detailed<CheckResult>.self
    _ = \Detailed<CheckResult>.base as WritableKeyPath<Detailed<CheckResult>, CheckResult>
    _ = \Detailed<CheckResult>.details as WritableKeyPath<Detailed<CheckResult>, [String: JSONValue]>
    _ = { (value: Detailed<CheckResult>, p0: any Encoder) in try value.encode(to: p0) }
    _ = { (p0: any Decoder) in _ = try Detailed<CheckResult>(from: p0) }
    _ = DiscoveryCounts.self
    _ = \DiscoveryCounts.discovered as WritableKeyPath<DiscoveryCounts, Int>
    _ = { (p0: any Decoder) in _ = try DiscoveryCounts(from: p0) }
    _ = \DiscoveryCounts.leftOut as WritableKeyPath<DiscoveryCounts, [String: Int]>
    _ = \DiscoveryCounts.underWay as WritableKeyPath<DiscoveryCounts, Int>
    _ = \Event.at as WritableKeyPath<Event, Date>
    _ = { (value: Event, p0: any Encoder) in try value.encode(to: p0) }
    _ = \Event.fields as WritableKeyPath<Event, [String: JSONValue]>
    _ = \Event.kind as WritableKeyPath<Event, String>
    _ = ExportContent.self
    _ = { (p0: String) in _ = ExportContent(rawValue: p0) }
    _ = ExportContent.relations
    _ = ExportContent.users
    _ = ExportFormat.self
    _ = ExportFormat.csv
    _ = ExportFormat.graphml
    _ = { (p0: String) in _ = ExportFormat(rawValue: p0) }
    _ = ExportFormat.ndjson
    _ = \Grant.cap as WritableKeyPath<Grant, Int>
    _ = \Grant.granted as WritableKeyPath<Grant, Int>
    _ = \Grant.leases as WritableKeyPath<Grant, [Lease]>
    _ = \Grant.outstanding as WritableKeyPath<Grant, Int>
    _ = \Grant.requested as WritableKeyPath<Grant, Int>
    _ = \Grant.retryAfterSeconds as WritableKeyPath<Grant, Double?>
    _ = \ImportOutcome.InvalidRow.line as WritableKeyPath<ImportOutcome.InvalidRow, Int>
    _ = \ImportOutcome.InvalidRow.reason as WritableKeyPath<ImportOutcome.InvalidRow, String>
    _ = \ImportOutcome.InvalidRow.value as WritableKeyPath<ImportOutcome.InvalidRow, String?>
    _ = \ImportOutcome.added as WritableKeyPath<ImportOutcome, Int>
    _ = \ImportOutcome.existing as WritableKeyPath<ImportOutcome, Int>
    _ = \ImportOutcome.invalid as WritableKeyPath<ImportOutcome, [ImportOutcome.InvalidRow]>
    _ = \ImportOutcome.invalidCount as WritableKeyPath<ImportOutcome, Int>
    _ = \ImportOutcome.marked as WritableKeyPath<ImportOutcome, Int>
    _ = \ImportOutcome.unsuitableCount as WritableKeyPath<ImportOutcome, Int?>
    _ = \Invite.expiresAt as WritableKeyPath<Invite, String>
    _ = \Invite.id as WritableKeyPath<Invite, String?>
    _ = \Invite.invite as WritableKeyPath<Invite, String>
    _ = \Invite.link as WritableKeyPath<Invite, String?>
    _ = \JoinToken.expiresAt as WritableKeyPath<JoinToken, String>
    _ = \JoinToken.token as WritableKeyPath<JoinToken, String>
    _ = KnownOutcome.self
    _ = \KnownOutcome.added as WritableKeyPath<KnownOutcome, Int>
    _ = \KnownOutcome.existing as WritableKeyPath<KnownOutcome, Int>
    _ = { (p0: any Decoder) in _ = try KnownOutcome(from: p0) }
    _ = \KnownOutcome.invalid as WritableKeyPath<KnownOutcome, [ImportOutcome.InvalidRow]>
    _ = \KnownOutcome.invalidCount as WritableKeyPath<KnownOutcome, Int>
    _ = KnownUser.self
    _ = \KnownUser.accountID as WritableKeyPath<KnownUser, String?>
    _ = { (p0: any Decoder) in _ = try KnownUser(from: p0) }
    _ = { (p0: String, p1: String?, p2: String) in _ = KnownUser(screenName: p0, accountID: p1, verdict: p2) }
    _ = \KnownUser.screenName as WritableKeyPath<KnownUser, String>
    _ = \KnownUser.verdict as WritableKeyPath<KnownUser, String>
    _ = Lease.User.self
    _ = \Lease.User.accountID as WritableKeyPath<Lease.User, String?>
    _ = { (p0: any Decoder) in _ = try Lease.User(from: p0) }
    _ = \Lease.User.nextPart as WritableKeyPath<Lease.User, UInt32?>
    _ = { (value: Lease.User) -> UserReference in value.reference }
    _ = \Lease.User.screenName as WritableKeyPath<Lease.User, String>
    _ = \Lease.attempt as WritableKeyPath<Lease, Int?>
    _ = \Lease.deadline as WritableKeyPath<Lease, Date>
    _ = \Lease.grantedAt as WritableKeyPath<Lease, Date>
    _ = \Lease.id as WritableKeyPath<Lease, String>
    _ = \Lease.maxConnections as WritableKeyPath<Lease, UInt32?>
    _ = \Lease.remaining as WritableKeyPath<Lease, Int>
    _ = \Lease.schema as WritableKeyPath<Lease, String?>
    _ = \Lease.service as WritableKeyPath<Lease, String>
    _ = \Lease.slow as WritableKeyPath<Lease, Bool?>
    _ = \Lease.state as WritableKeyPath<Lease, String>
    _ = \Lease.users as WritableKeyPath<Lease, [Lease.User]>
    _ = \LeaseRequest.count as WritableKeyPath<LeaseRequest, Int?>
    _ = \LeaseRequest.waitSeconds as WritableKeyPath<LeaseRequest, Int?>
    _ = ListPart.self
    _ = { (p0: [UserReference], p1: Int?, p2: Bool) in _ = ListPart(p0, number: p1, isLast: p2) }
    _ = \ListPart.isLast as WritableKeyPath<ListPart, Bool>
    _ = \ListPart.number as WritableKeyPath<ListPart, Int?>
    _ = \ListPart.related as WritableKeyPath<ListPart, [UserReference]>
    _ = { (value: ListPart, p0: Int) in let _: [ListPart] = value.split(from: p0) }
    _ = \MarkOutcome.already as WritableKeyPath<MarkOutcome, Int>
    _ = \MarkOutcome.marked as WritableKeyPath<MarkOutcome, Int>
    _ = \MarkOutcome.unknown as WritableKeyPath<MarkOutcome, [String]>
    _ = \MarkOutcome.unsuitable as WritableKeyPath<MarkOutcome, [String]?>
    _ = OfferedService.self
    _ = { (p0: any Decoder) in _ = try OfferedService(from: p0) }
    _ = \OfferedService.name as WritableKeyPath<OfferedService, String>
    _ = \OfferedService.platform as WritableKeyPath<OfferedService, String>
    _ = \OfferedService.schema as WritableKeyPath<OfferedService, String>
    _ = Operator.self
    _ = \Operator.createdAt as WritableKeyPath<Operator, Date>
    _ = { (p0: any Decoder) in _ = try Operator(from: p0) }
    _ = \Operator.lastUsedAt as WritableKeyPath<Operator, Date?>
    _ = \Operator.name as WritableKeyPath<Operator, String>
    _ = \Operator.node as WritableKeyPath<Operator, String?>
    _ = OperatorToken.self
    _ = { (p0: any Decoder) in _ = try OperatorToken(from: p0) }
    _ = \OperatorToken.name as WritableKeyPath<OperatorToken, String>
    _ = \OperatorToken.token as WritableKeyPath<OperatorToken, String>
    _ = \Page<Int>.items as WritableKeyPath<Page<Int>, [Int]>
    _ = \Page<Int>.nextCursor as WritableKeyPath<Page<Int>, String?>
    _ = \Problem.detail as WritableKeyPath<Problem, String?>
    _ = \Problem.field as WritableKeyPath<Problem, String?>
    _ = \Problem.outcome as WritableKeyPath<Problem, String?>
    _ = \Problem.reasons as WritableKeyPath<Problem, [String]?>
    _ = \Problem.retryAfterSeconds as WritableKeyPath<Problem, Double?>
    _ = \Problem.status as WritableKeyPath<Problem, Int>
    _ = \Problem.title as WritableKeyPath<Problem, String?>
    _ = \Problem.type as WritableKeyPath<Problem, String>
    _ = \Receipt.Rejected.field as WritableKeyPath<Receipt.Rejected, String?>
    _ = \Receipt.Rejected.index as WritableKeyPath<Receipt.Rejected, Int>
    _ = \Receipt.Rejected.reason as WritableKeyPath<Receipt.Rejected, String>
    _ = \Receipt.Rejected.screenName as WritableKeyPath<Receipt.Rejected, String?>
    _ = \Receipt.accepted as WritableKeyPath<Receipt, Int>
    _ = \Receipt.discarded as WritableKeyPath<Receipt, Int>
    _ = \Receipt.rejected as WritableKeyPath<Receipt, [Receipt.Rejected]>
    _ = \Receipt.remaining as WritableKeyPath<Receipt, Int>
    _ = \Receipt.replayed as WritableKeyPath<Receipt, Int>
    _ = \Receipt.state as WritableKeyPath<Receipt, String>
    _ = \RecheckOutcome.requeued as WritableKeyPath<RecheckOutcome, Int>
    _ = \RecheckOutcome.running as WritableKeyPath<RecheckOutcome, Int>
    _ = \RecheckOutcome.unknown as WritableKeyPath<RecheckOutcome, [String]>
    _ = \RecheckOutcome.unsuitable as WritableKeyPath<RecheckOutcome, [String]?>
    _ = Relation.self
    _ = \Relation.client as WritableKeyPath<Relation, String>
    _ = \Relation.direction as WritableKeyPath<Relation, String>
    _ = { (p0: any Decoder) in _ = try Relation(from: p0) }
    _ = \Relation.lease as WritableKeyPath<Relation, String>
    _ = \Relation.screenName as WritableKeyPath<Relation, String>
    _ = \Relation.service as WritableKeyPath<Relation, String>
    _ = \Relation.validFrom as WritableKeyPath<Relation, Date>
    _ = \Relation.validTo as WritableKeyPath<Relation, Date?>
    _ = Reliability.self
    _ = Reliability.Partner.self
    _ = \Reliability.Partner.agreed as WritableKeyPath<Reliability.Partner, Int>
    _ = \Reliability.Partner.client as WritableKeyPath<Reliability.Partner, String>
    _ = \Reliability.Partner.compared as WritableKeyPath<Reliability.Partner, Int>
    _ = { (p0: any Decoder) in _ = try Reliability.Partner(from: p0) }
    _ = \Reliability.agreed as WritableKeyPath<Reliability, Int>
    _ = \Reliability.compared as WritableKeyPath<Reliability, Int>
    _ = \Reliability.disputed as WritableKeyPath<Reliability, Int>
    _ = { (p0: any Decoder) in _ = try Reliability(from: p0) }
    _ = \Reliability.knownAgreed as WritableKeyPath<Reliability, Int>
    _ = \Reliability.knownCompared as WritableKeyPath<Reliability, Int>
    _ = \Reliability.partners as WritableKeyPath<Reliability, [Reliability.Partner]>
    _ = \Reliability.score as WritableKeyPath<Reliability, Double>
    _ = \Reliability.trusted as WritableKeyPath<Reliability, Bool>
    _ = \Reliability.trustedFor as WritableKeyPath<Reliability, [String]>
    _ = \Renewal.deadline as WritableKeyPath<Renewal, Date>
    _ = Revert.self
    _ = \Revert.client as WritableKeyPath<Revert, String>
    _ = \Revert.from as WritableKeyPath<Revert, Date?>
    _ = \Revert.id as WritableKeyPath<Revert, String>
    _ = { (p0: any Decoder) in _ = try Revert(from: p0) }
    _ = \Revert.observations as WritableKeyPath<Revert, Int>
    _ = \Revert.shards as WritableKeyPath<Revert, Int>
    _ = \Revert.shardsDone as WritableKeyPath<Revert, Int>
    _ = \Revert.startedAt as WritableKeyPath<Revert, Date>
    _ = \Revert.state as WritableKeyPath<Revert, String>
    _ = \Revert.to as WritableKeyPath<Revert, Date?>
    _ = \Revert.unconfirmed as WritableKeyPath<Revert, Int>
    _ = \Revert.undoneAt as WritableKeyPath<Revert, Date?>
    _ = \Revert.users as WritableKeyPath<Revert, Int>
    _ = \Revert.verdicts as WritableKeyPath<Revert, Int>
    _ = Rule.self
    _ = Rule.Term.self
    _ = Rule.Term.accountID
    _ = Rule.Term.clientState
    _ = Rule.Term.direction
    _ = Rule.Term.discoveryStop
    _ = Rule.Term.invalidRowReason
    _ = Rule.Term.knownVerdict
    _ = Rule.Term.leaseID
    _ = Rule.Term.namePrefix
    _ = Rule.Term.nodeName
    _ = Rule.Term.observationStatus
    _ = Rule.Term.operatorName
    _ = Rule.Term.platform
    _ = Rule.Term.priority
    _ = Rule.Term.schema
    _ = Rule.Term.screenName
    _ = Rule.Term.secret
    _ = Rule.Term.serviceName
    _ = Rule.Term.serviceState
    _ = Rule.Term.taskFailure
    _ = Rule.Term.taskState
    _ = Rule.Term.time
    _ = Rule.Term.verdict
    _ = { (p0: String) in _ = Rule.Term.verdictOf(schema: p0) }
    _ = { (p0: Rule, p1: Int) in _ = Rule.each(p0, atMost: p1) }
    _ = { (p0: ClosedRange<Int>) in _ = Rule.length(p0) }
    _ = { (p0: [String]) in _ = Rule.oneOf(p0) }
    _ = { (p0: ClosedRange<Int>) in _ = Rule.range(p0) }
    _ = Rule.rows
    _ = Rule.serviceSettings
    _ = { (p0: Rule.Term) in _ = Rule.valid(p0) }
    _ = Rule.whole
    _ = { (value: Service, p0: any Encoder) in try value.encode(to: p0) }
    _ = \Service.name as WritableKeyPath<Service, String>
    _ = \Service.platform as WritableKeyPath<Service, String>
    _ = \Service.schema as WritableKeyPath<Service, String>
    _ = \Service.settings as WritableKeyPath<Service, [String: JSONValue]>
    _ = \Service.state as WritableKeyPath<Service, String>
    _ = { (p0: any Decoder) in _ = try ServiceChange(from: p0) }
    _ = { (p0: String?, p1: String?, p2: [String: JSONValue]) in
        _ = ServiceChange(schema: p0, platform: p1, settings: p2)
    }
    _ = \ServiceChange.platform as WritableKeyPath<ServiceChange, String?>
    _ = \ServiceChange.settings as WritableKeyPath<ServiceChange, [String: JSONValue]>
    _ = \Settings.Malfunction.deadShare as WritableKeyPath<Settings.Malfunction, Double?>
    _ = \Settings.Malfunction.enabled as WritableKeyPath<Settings.Malfunction, Bool?>
    _ = \Settings.Malfunction.minimumBuckets as WritableKeyPath<Settings.Malfunction, Int?>
    _ = \Settings.Malfunction.windowFactor as WritableKeyPath<Settings.Malfunction, Int?>
    _ = \Settings.enrollment as WritableKeyPath<Settings, String?>
    _ = \Settings.malfunction as WritableKeyPath<Settings, Settings.Malfunction?>
    _ = \Settings.publicPage as WritableKeyPath<Settings, Bool?>
    _ = \Settings.registrationsPerMinutePerSource as WritableKeyPath<Settings, Int?>
    _ = \Settings.replaceAfterSeconds as WritableKeyPath<Settings, Int?>
    _ = \Settings.requestsPerSecondPerClient as WritableKeyPath<Settings, Int?>
    _ = \Settings.unreportedUsersPerSource as WritableKeyPath<Settings, Int?>
    _ = \Stats.clientsByState as WritableKeyPath<Stats, [String: Int]>
    _ = \Stats.databaseBytesPerUser as WritableKeyPath<Stats, Double?>
    _ = \Stats.databaseStatementsPerUser as WritableKeyPath<Stats, Double?>
    _ = \Stats.fsyncsPerUser as WritableKeyPath<Stats, Double?>
    _ = \Stats.grantsPerSecond as WritableKeyPath<Stats, Double>
    _ = \Stats.leasesLive as WritableKeyPath<Stats, Int>
    _ = \Stats.oldestWaitingSeconds as WritableKeyPath<Stats, Double?>
    _ = \Stats.resultsPerSecond as WritableKeyPath<Stats, Double>
    _ = \Stats.tasksByState as WritableKeyPath<Stats, [String: Int]>
    _ = \Stats.users as WritableKeyPath<Stats, Int>
    _ = { (p0: String) in _ = Trust.pinned(file: p0) }
    _ = UserRecord.AccountMismatch.self
    _ = \UserRecord.AccountMismatch.accountID as WritableKeyPath<UserRecord.AccountMismatch, String>
    _ = \UserRecord.AccountMismatch.at as WritableKeyPath<UserRecord.AccountMismatch, Date>
    _ = \UserRecord.AccountMismatch.client as WritableKeyPath<UserRecord.AccountMismatch, String>
    _ = { (p0: any Decoder) in _ = try UserRecord.AccountMismatch(from: p0) }
    _ = \UserRecord.AccountMismatch.lease as WritableKeyPath<UserRecord.AccountMismatch, String>
    _ = \UserRecord.Task.attempt as WritableKeyPath<UserRecord.Task, Int?>
    _ = \UserRecord.Task.priority as WritableKeyPath<UserRecord.Task, String?>
    _ = \UserRecord.Task.reason as WritableKeyPath<UserRecord.Task, String?>
    _ = \UserRecord.Task.service as WritableKeyPath<UserRecord.Task, String>
    _ = \UserRecord.Task.state as WritableKeyPath<UserRecord.Task, String>
    _ = \UserRecord.accountID as WritableKeyPath<UserRecord, String?>
    _ = \UserRecord.accountMismatches as WritableKeyPath<UserRecord, [UserRecord.AccountMismatch]?>
    _ = \UserRecord.addedAt as WritableKeyPath<UserRecord, Date>
    _ = \UserRecord.depth as WritableKeyPath<UserRecord, Int?>
    _ = \UserRecord.possiblyRenamed as WritableKeyPath<UserRecord, Bool?>
    _ = \UserRecord.relations as WritableKeyPath<UserRecord, [Relation]?>
    _ = \UserRecord.screenName as WritableKeyPath<UserRecord, String>
    _ = \UserRecord.tasks as WritableKeyPath<UserRecord, [UserRecord.Task]>
    _ = \UserRecord.verdicts as WritableKeyPath<UserRecord, [Detailed<VerdictPeriod>]>
    _ = \UserRow.accountID as WritableKeyPath<UserRow, String?>
    _ = \UserRow.attempt as WritableKeyPath<UserRow, Int?>
    _ = \UserRow.priority as WritableKeyPath<UserRow, String?>
    _ = \UserRow.reason as WritableKeyPath<UserRow, String?>
    _ = \UserRow.screenName as WritableKeyPath<UserRow, String>
    _ = \UserRow.state as WritableKeyPath<UserRow, String>
    _ = { (value: UserSelection, p0: any Encoder) in try value.encode(to: p0) }
    _ = { (p0: any Decoder) in _ = try UserSelection(from: p0) }
    _ = Verdict.listed
    _ = Verdict.skipped
    _ = VerdictOrigin.self
    _ = VerdictOrigin.Source.self
    _ = \VerdictOrigin.Source.at as WritableKeyPath<VerdictOrigin.Source, Date>
    _ = \VerdictOrigin.Source.client as WritableKeyPath<VerdictOrigin.Source, String>
    _ = { (p0: any Decoder) in _ = try VerdictOrigin.Source(from: p0) }
    _ = \VerdictOrigin.Source.lease as WritableKeyPath<VerdictOrigin.Source, String>
    _ = \VerdictOrigin.Source.sameClient as WritableKeyPath<VerdictOrigin.Source, WorkCounts>
    _ = \VerdictOrigin.Source.sameLease as WritableKeyPath<VerdictOrigin.Source, WorkCounts>
    _ = \VerdictOrigin.conditional as WritableKeyPath<VerdictOrigin, Bool>
    _ = { (p0: any Decoder) in _ = try VerdictOrigin(from: p0) }
    _ = \VerdictOrigin.observations as WritableKeyPath<VerdictOrigin, [Detailed<ClientObservation>]>
    _ = \VerdictOrigin.screenName as WritableKeyPath<VerdictOrigin, String>
    _ = \VerdictOrigin.service as WritableKeyPath<VerdictOrigin, String>
    _ = \VerdictOrigin.sources as WritableKeyPath<VerdictOrigin, [VerdictOrigin.Source]>
    _ = \VerdictOrigin.validFrom as WritableKeyPath<VerdictOrigin, Date?>
}
