import HashRing
import ShardMessages
import Values

enum CommandCase: CallCase {
    case configure, digest, jobStep, purge, inbox, outboxDelivered, inboxes, outboxesDelivered
    case register, reserve, ask, granted, exhausted, fault, touch, beginUnregister, slotCancelled, finishUnregister
    case revert, undoRevert
    case quarantine, reinstate, vouch, attend, keepSources
    case graph, dataset, reportedJob, deleteAccount, adoptDeletion
    case addUsers, mark, markUnmarked, recheck, recheckOlder, deleteUser, grant, fence, cancel, report, renew, giveBack
    case addKnown, skipEvents, discovery
    case lapse, release

    private static var confirmingOrder: GrantOrder {
        var order = GrantOrder(
            lease: Sample.lease, client: Sample.client, secret: Sample.hash, service: Sample.service, lane: .normal,
            allowance: 9, home: Sample.shard, slot: Sample.slot, notAfter: Sample.moment, isProven: true)
        (order.seconds, order.onlyConfirms) = (60, true)
        return order
    }

    init(_ value: Command) {
        switch value {
        case .configure: self = .configure
        case .digest: self = .digest
        case .deleteAccount: self = .deleteAccount
        case .adoptDeletion: self = .adoptDeletion
        case .jobStep: self = .jobStep
        case .purge: self = .purge
        case .skipEvents: self = .skipEvents
        case .inbox: self = .inbox
        case .outboxDelivered: self = .outboxDelivered
        case .inboxes: self = .inboxes
        case .outboxesDelivered: self = .outboxesDelivered
        case .register: self = .register
        case .reserve: self = .reserve
        case .ask: self = .ask
        case .granted: self = .granted
        case .exhausted: self = .exhausted
        case .fault: self = .fault
        case .touch: self = .touch
        case .beginUnregister: self = .beginUnregister
        case .slotCancelled: self = .slotCancelled
        case .finishUnregister: self = .finishUnregister
        case .quarantine: self = .quarantine
        case .revert: self = .revert
        case .undoRevert: self = .undoRevert
        case .reinstate: self = .reinstate
        case .vouch: self = .vouch
        case .attend: self = .attend
        case .keepSources: self = .keepSources
        case .addUsers: self = .addUsers
        case .addKnown: self = .addKnown
        case .mark: self = .mark
        case .markUnmarked: self = .markUnmarked
        case .recheck: self = .recheck
        case .recheckOlder: self = .recheckOlder
        case .deleteUser: self = .deleteUser
        case .reportedJob: self = .reportedJob
        case .graph: self = .graph
        case .discovery: self = .discovery
        case .dataset: self = .dataset
        case .grant: self = .grant
        case .fence: self = .fence
        case .cancel: self = .cancel
        case .report: self = .report
        case .renew: self = .renew
        case .giveBack: self = .giveBack
        case .lapse: self = .lapse
        case .release: self = .release
        }
    }

    var samples: [Command] {
        let (client, lease, slot, shard) = (Sample.client, Sample.lease, Sample.slot, Sample.shard)
        let (hash, marking, moment) = (Sample.hash, Sample.marking, Sample.moment)
        return switch self {
        case .configure: Self.configurations.map { .configure($0) }
        case .digest: [.digest]
        case .jobStep: [.jobStep]
        case .purge: [.purge]
        case .skipEvents: [.skipEvents(source: shard, through: 1 << 32)]
        case .inbox: EventCase.allSamples.map { .inbox(source: shard, first: UInt64.max, events: [$0, $0]) }
        case .outboxDelivered: [.outboxDelivered(target: shard, through: 77)]
        case .inboxes:
            EventCase.allSamples.map { event in
                .inboxes([UInt64.max, 9].map { EventBatch(source: shard, first: $0, events: [event, event]) })
            }
        case .outboxesDelivered: [.outboxesDelivered([77, UInt64.max].map { Watermark(peer: shard, through: $0) })]
        case .register: Sample.registrations.map { .register(client, $0) }
        case .reserve: Sample.reservations.map { .reserve($0) }
        case .ask: [.ask(slot: slot, after: lease, shard: shard)]
        case .granted:
            [
                .granted(slot: slot, lease: lease, users: 4, deadline: moment),
                .granted(slot: SlotID(rawValue: 0), lease: lease, users: 0, deadline: Timestamp(milliseconds: 0)),
            ]
        case .exhausted: [.exhausted(slot: slot, lease: lease)]
        case .fault:
            ClientFault.allCases.map { .fault(client, $0, count: 1, lease: $0 == .malformed ? nil : lease) }
        case .touch: [.touch([]), .touch(Sample.clients)]
        case .beginUnregister:
            Sample.causes.map { .beginUnregister(client, by: $0, generation: UInt64.max) }
        case .slotCancelled: [.slotCancelled(slot: slot, lease: lease)]
        case .finishUnregister: [.finishUnregister(client, generation: UInt64.max)]
        case .quarantine: [.quarantine(client, reason: "why"), .quarantine(ClientID(rawValue: 0), reason: "")]
        case .revert: RevertSample.works.map { .revert($0) }
        case .undoRevert: [.undoRevert(RevertSample.id)]
        case .reinstate: [.reinstate(client)]
        case .vouch: [.vouch(client, .given), .vouch(client, .withdrawn), .vouch(client, .own)]
        case .attend: [.attend(Sample.nodeVolunteer)]
        case .keepSources: [.keepSources([]), .keepSources(Sample.sources)]
        case .addUsers: [.addUsers(Sample.users, mark: marking), .addUsers([], mark: nil, replacingAccounts: true)]
        case .addKnown: [.addKnown(Sample.users.map { KnownAnswer(user: $0, verdict: .protected) }, .dmcheck)]
        case .mark: [.mark(Sample.users.map(\.screenName), marking)]
        case .markUnmarked: [.markUnmarked(marking)]
        case .recheck: [.recheck([Sample.longName], marking), .recheck([], marking)]
        case .recheckOlder: Sample.moments.map { .recheckOlder(than: $0, marking) }
        case .reportedJob: (Sample.moments + [nil]).map { .reportedJob(JobID(proxy: .max), marking, olderThan: $0) }
        case .deleteUser: [.deleteUser(Sample.longName)]
        case .graph:
            [.block(Sample.longName, true), .remove(Sample.longName), .adopt(Sample.nameState), .discover(.followings)]
                .map(Command.graph) + [.graph(.forgetSeed(Sample.longName, .followings)), .graph(.endWalk)]
        case .discovery: DiscoverySample.commands.map { .discovery($0) }
        case .dataset: DatasetSample.commands.map { .dataset($0) }
        case .grant:
            Lane.allCases.map {
                .grant(
                    GrantOrder(
                        lease: lease, client: client, secret: hash, service: Sample.service, lane: $0, allowance: 9,
                        home: shard, slot: slot, notAfter: moment, isProven: $0 == .urgent))
            } + [.grant(Self.confirmingOrder)]
        case .fence: [.fence(lease, client: client)]
        case .cancel: [.cancel(lease, client: client)]
        case .report:
            [
                .report(lease, client, hash, rows: Sample.results, release: true),
                .report(lease, client, hash, rows: [], release: false),
            ]
        case .deleteAccount: [AccountSample.id].compactMap { $0.map { .deleteAccount(Sample.longName, $0) } }
        case .adoptDeletion: [.adoptDeletion(AccountSample.deletion)]
        case .renew: [.renew(lease, client, hash)]
        case .giveBack: [.giveBack(lease, client, hash)]
        case .lapse: [.lapse(Sample.moments.map { LeaseDeadline(lease: lease, deadline: $0) })]
        case .release: [.release([])]
        }
    }

    private static var configurations: [DomainConfiguration] {
        var cluster = ClusterSettings()
        cluster.enrollment = .invite
        cluster.publicPage = true
        cluster.malfunction.enabled = false
        var settings = ServiceSettings()
        settings.maxConnections = 7
        var newer = settings
        (newer.discoverFor, newer.trustAfter) = ([.followers, .dmcheck], 5)
        let services = Service.State.allCases.map {
            Service(
                name: Sample.service, schema: .verdict, platform: $0 == .paused ? .bluesky : .x, state: $0,
                settings: settings)
        }
        var steered = Service(name: .followings, schema: .users, state: .active, settings: newer)
        (steered.runs.afterStop, steered.runs.afterDiscover) = (300, 2)
        var fed = steered
        (fed.runs.afterFeeder, fed.runs.formerTargets) = (301, [Sample.service])
        var renewed = fed
        renewed.runs.freshSince = Sample.moment
        return [
            DomainConfiguration(version: UInt64.max, services: services, settings: cluster),
            DomainConfiguration(
                version: 1, services: [Service(name: .followers, schema: .users, state: .active, settings: newer)],
                settings: cluster, shardCount: 16),
            DomainConfiguration(version: 0, services: [], settings: ClusterSettings()),
            DomainConfiguration(version: 2, services: [], settings: cluster, shardCount: 16, stateVersion: 4),
            DomainConfiguration(version: 3, services: [steered], settings: cluster, shardCount: 16, stateVersion: 14),
            DomainConfiguration(version: 4, services: [fed], settings: cluster, shardCount: 16, stateVersion: 15),
            DomainConfiguration(version: 5, services: [renewed], settings: cluster, shardCount: 16, stateVersion: 15),
        ]
    }
}

enum EventCase: CallCase {
    case compared, trustChanged, measured, rootChanged
    case graph, datasetDropped, datasetChanged, contactsFiled, account
    case revert, review, recovery
    case leaseDead, leaseEnded, resultsAccepted, faults

    init(_ value: OutboxEvent) {
        switch value {
        case .revert: self = .revert
        case .recovery: self = .recovery
        case .review: self = .review
        case .graph: self = .graph
        case .datasetDropped: self = .datasetDropped
        case .datasetChanged: self = .datasetChanged
        case .contactsFiled: self = .contactsFiled
        case .account: self = .account
        case .leaseDead: self = .leaseDead
        case .leaseEnded: self = .leaseEnded
        case .resultsAccepted: self = .resultsAccepted
        case .compared: self = .compared
        case .trustChanged: self = .trustChanged
        case .measured: self = .measured
        case .rootChanged: self = .rootChanged
        case .faults: self = .faults
        }
    }

    var samples: [OutboxEvent] {
        let (client, lease, slot, moment) = (Sample.client, Sample.lease, Sample.slot, Sample.moment)
        return switch self {
        case .compared: [.compared(client: Sample.client, Sample.evidence)]
        case .measured: [.measured(client: Sample.client, Sample.evidence)]
        case .rootChanged: [RootStatus(), Sample.statusOfNode].map { .rootChanged(client: Sample.client, $0) }
        case .trustChanged:
            [TrustStatus(isQuarantined: true, trustedFor: [.dmcheck]), Sample.flawless].map {
                .trustChanged(client: Sample.client, $0)
            }
        case .graph: [.graph(.listsInUse), .graph(.names([Sample.nameState]))]
        case .account: [.account(.deleted(AccountSample.deletion, users: [1])), .account(.aliasStates([]))]
        case .datasetDropped: [.datasetDropped(DatasetSample.id)]
        case .datasetChanged: [.datasetChanged(DatasetSample.id, DatasetSample.terms)]
        case .contactsFiled: [.contactsFiled(DatasetSample.id, ContactSample.filed)]
        case .leaseDead: [.leaseDead(client: client, slot: slot, lease: lease, at: moment)]
        case .leaseEnded:
            [OutboxEvent.Ending.done, .released].map {
                .leaseEnded(client: client, slot: slot, lease: lease, ending: $0, users: Sample.tally, at: moment)
            }
        case .resultsAccepted:
            [[], Sample.verdictCounts].map {
                .resultsAccepted(
                    client: client, counts: $0, conclusive: Sample.tally, agreeing: 1, judged: 2,
                    at: Timestamp(milliseconds: -1))
            }
        case .recovery:
            [
                .recovery(.dataset(DatasetSample.id, DatasetSample.terms, endOfRows: 1 << 31)),
                .recovery(.openSlot(Sample.openWork.undecided[0], isGranted: true)),
                .recovery(.revert(RevertOrder(id: RevertSample.id, work: RevertSample.works[0], startedAt: moment))),
                .recovery(
                    .inventory(
                        ShardInventory(
                            question: 7, answers: nil, lastEvent: 1 << 32, wholeDatasets: [DatasetSample.id],
                            partialDatasets: []))),
            ]
        case .review: RevertSample.reviews.map { .review($0) }
        case .revert: RevertSample.events.map { .revert($0) }
        case .faults:
            ClientFault.allCases.map { .faults(client: client, fault: $0, count: 2, lease: lease, at: moment) }
        }
    }
}
