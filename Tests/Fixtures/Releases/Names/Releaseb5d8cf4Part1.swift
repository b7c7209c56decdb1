// Written by record-names. It only has to compile.

import CheckClient
import Foundation

@available(*, deprecated)
func namesOfB5d8cf4Part1() {
    _ = Addition.self
    _ = { (p0: any Decoder) in _ = try Addition(from: p0) }
    _ = { (p0: [UserReference], p1: Mark?) in _ = Addition(users: p0, mark: p1) }
    _ = \Addition.mark as WritableKeyPath<Addition, Mark?>
    _ = \Addition.users as WritableKeyPath<Addition, [UserReference]>
    _ = AdvertisedLimit.self
    _ = { (p0: any Decoder) in _ = try AdvertisedLimit(from: p0) }
    _ = { (value: AdvertisedLimit) -> String in value.name }
    _ = { (value: AdvertisedLimit) -> String in value.source }
    _ = { (value: AdvertisedLimit) -> String in value.unit }
    _ = { (value: AdvertisedLimit) -> Double in value.value }
    _ = Call<Done>.self
    _ = { (p0: [UserReference], p1: Mark?) in let _: Call<ImportOutcome> = Call<ImportOutcome>.addUsers(p0, mark: p1) }
    _ = { (p0: JSONValue) in let _: Call<Settings> = Call<Settings>.changeSettings(p0) }
    _ = { (p0: String) in let _: Call<Client> = Call<Client>.client(p0) }
    _ = { (p0: String, p1: String?, p2: String?) in
        let _: Call<Page<Event>> = Call<Page<Event>>.clientActivity(p0, from: p1, to: p2)
    }
    let _: Call<Page<Client>> = Call<Page<Client>>.clients
    _ = { (p0: Bool) in let _: Call<Cluster> = Call<Cluster>.cluster(digest: p0) }
    _ = { (p0: String?) in let _: Call<Counts> = Call<Counts>.counts(service: p0) }
    _ = { (p0: InviteRequest) in let _: Call<Invite> = Call<Invite>.createInvite(p0) }
    _ = { (p0: JoinTokenRequest) in let _: Call<JoinToken> = Call<JoinToken>.createJoinToken(p0) }
    _ = { (p0: String) in let _: Call<Done> = Call<Done>.deleteUser(p0) }
    _ = { (p0: String) in let _: Call<Done> = Call<Done>.drainNode(p0) }
    _ = { (p0: String) in let _: Call<Done> = Call<Done>.giveBack(p0) }
    let _: Call<Done> = Call<Done>.health
    _ = { (p0: String) in let _: Call<Lease> = Call<Lease>.lease(p0) }
    _ = { (p0: LeaseRequest, p1: String?) in let _: Call<Grant> = Call<Grant>.lease(p0, key: p1) }
    let _: Call<Page<Lease>> = Call<Page<Lease>>.leases
    let _: Call<Page<AdvertisedLimit>> = Call<Page<AdvertisedLimit>>.limits
    _ = { (p0: Marking) in let _: Call<MarkOutcome> = Call<MarkOutcome>.mark(p0) }
    _ = { (p0: String, p1: String) in let _: Call<Done> = Call<Done>.moveShard(p0, to: p1) }
    let _: Call<JSONValue> = Call<JSONValue>.openAPI
    _ = { (p0: String) in let _: Call<Done> = Call<Done>.pauseService(p0) }
    _ = { (p0: String, p1: String) in let _: Call<Done> = Call<Done>.quarantine(p0, reason: p1) }
    let _: Call<Done> = Call<Done>.readiness
    _ = { (p0: Marking) in let _: Call<RecheckOutcome> = Call<RecheckOutcome>.recheck(p0) }
    _ = { (p0: String, p1: Registration) in let _: Call<Client> = Call<Client>.register(p0, p1) }
    _ = { (p0: String) in let _: Call<Done> = Call<Done>.reinstate(p0) }
    _ = { (p0: String) in let _: Call<Done> = Call<Done>.removeNode(p0) }
    _ = { (p0: String) in let _: Call<Renewal> = Call<Renewal>.renew(p0) }
    _ = { (p0: String, p1: Report) in let _: Call<Receipt> = Call<Receipt>.report(p0, p1) }
    _ = { (p0: String) in let _: Call<Done> = Call<Done>.reset(p0) }
    _ = { (p0: String) in let _: Call<Done> = Call<Done>.resumeService(p0) }
    _ = { (p0: String) in let _: Call<Done> = Call<Done>.revokeService(p0) }
    _ = { (p0: String) in let _: Call<Service> = Call<Service>.service(p0) }
    let _: Call<Page<Service>> = Call<Page<Service>>.services
    _ = { (p0: String, p1: ServiceChange) in let _: Call<Service> = Call<Service>.setService(p0, p1) }
    let _: Call<Settings> = Call<Settings>.settings
    let _: Call<Stats> = Call<Stats>.stats
    _ = { (p0: String) in let _: Call<Done> = Call<Done>.unregister(p0) }
    _ = { (p0: String, p1: String?) in let _: Call<UserRecord> = Call<UserRecord>.user(p0, asOf: p1) }
    _ = { (p0: String) in let _: Call<Page<Event>> = Call<Page<Event>>.userEvents(p0) }
    _ = { (p0: String?, p1: String?, p2: String?, p3: String?) in
        let _: Call<Page<UserRow>> = Call<Page<UserRow>>.users(service: p0, state: p1, priority: p2, prefix: p3)
    }
    _ = { (value: Call<Done>) -> Call<Verbatim<Done>> in value.verbatim }
    _ = Capability.self
    _ = { (p0: any Decoder) in _ = try Capability(from: p0) }
    _ = { (p0: Int?, p1: Int?, p2: Int?, p3: [String]?) in
        _ = Capability(usersPerWindow: p0, windowSeconds: p1, maxBuckets: p2, services: p3)
    }
    _ = \Capability.maxBuckets as WritableKeyPath<Capability, Int?>
    _ = \Capability.services as WritableKeyPath<Capability, [String]?>
    _ = \Capability.usersPerWindow as WritableKeyPath<Capability, Int?>
    _ = \Capability.windowSeconds as WritableKeyPath<Capability, Int?>
    _ = CheckResult.self
    _ = \CheckResult.accountID as WritableKeyPath<CheckResult, String?>
    _ = \CheckResult.checkedAt as WritableKeyPath<CheckResult, Date?>
    _ = \CheckResult.followsChecker as WritableKeyPath<CheckResult, Bool?>
    _ = { (p0: any Decoder) in _ = try CheckResult(from: p0) }
    _ = { (p0: String, p1: String?, p2: Verdict, p3: Bool?, p4: Date?, p5: String?) in
        _ = CheckResult(screenName: p0, accountID: p1, verdict: p2, followsChecker: p3, checkedAt: p4, note: p5)
    }
    _ = \CheckResult.note as WritableKeyPath<CheckResult, String?>
    _ = \CheckResult.screenName as WritableKeyPath<CheckResult, String>
    _ = \CheckResult.verdict as WritableKeyPath<CheckResult, Verdict>
    _ = Client.self
    _ = { (value: Client) -> Capability in value.capability }
    _ = { (value: Client) -> Date in value.firstRegisteredAt }
    _ = { (value: Client) -> String in value.id }
    _ = { (p0: any Decoder) in _ = try Client(from: p0) }
    _ = { (value: Client) -> Date in value.lastAccessAt }
    _ = { (value: Client) -> Date in value.lastRegisteredAt }
    _ = { (value: Client) -> String? in value.reason }
    _ = { (value: Client) -> String in value.screenName }
    _ = { (value: Client) -> String in value.state }
    _ = { (value: Client) -> ClientStatistics in value.statistics }
    _ = ClientError.self
    _ = { (p0: String) in _ = ClientError.badInput(p0) }
    _ = ClientError.cancelled
    _ = { (value: ClientError) -> String in value.description }
    _ = { (p0: String) in _ = ClientError.malformedAnswer(p0) }
    _ = { (p0: Problem) in _ = ClientError.refused(p0) }
    _ = { (value: ClientError) -> String? in value.slug }
    _ = { (p0: String) in _ = ClientError.unreachable(p0) }
    _ = { (p0: String) in _ = ClientError.untrusted(p0) }
    _ = ClientStatistics.self
    _ = { (value: ClientStatistics) -> Double? in value.agreementRate }
    _ = { (value: ClientStatistics) -> Int in value.bucketsAssigned }
    _ = { (value: ClientStatistics) -> Int in value.bucketsDead }
    _ = { (value: ClientStatistics) -> Int in value.bucketsDone }
    _ = { (value: ClientStatistics) -> Int in value.bucketsHeld }
    _ = { (value: ClientStatistics) -> Int in value.bucketsReleased }
    _ = { (value: ClientStatistics) -> [String: Int] in value.faults }
    _ = { (p0: any Decoder) in _ = try ClientStatistics(from: p0) }
    _ = { (value: ClientStatistics) -> [String: Int] in value.usersByVerdict }
    _ = { (value: ClientStatistics) -> Int in value.usersInWindow }
    _ = Cluster.self
    _ = Cluster.Member.self
    _ = { (value: Cluster.Member) -> Double? in value.clockOffsetSeconds }
    _ = { (value: Cluster.Member) -> String in value.health }
    _ = { (value: Cluster.Member) -> String in value.http }
    _ = { (value: Cluster.Member) -> String in value.id }
    _ = { (p0: any Decoder) in _ = try Cluster.Member(from: p0) }
    _ = { (value: Cluster.Member) -> Int in value.leaders }
    _ = { (value: Cluster.Member) -> String in value.name }
    _ = { (value: Cluster.Member) -> String in value.peer }
    _ = { (value: Cluster.Member) -> Int in value.shards }
    _ = { (value: Cluster.Member) -> String in value.state }
    _ = { (value: Cluster.Member) -> Int in value.weight }
    _ = { (value: Cluster.Member) -> String in value.zone }
    _ = Cluster.Move.self
    _ = { (p0: any Decoder) in _ = try Cluster.Move(from: p0) }
    _ = { (value: Cluster.Move) -> Int? in value.percent }
    _ = { (value: Cluster.Move) -> String in value.stage }
    _ = { (value: Cluster.Move) -> String? in value.to }
    _ = Cluster.Replica.self
    _ = { (value: Cluster.Replica) -> Int in value.applied }
    _ = { (value: Cluster.Replica) -> String? in value.digest }
    _ = { (p0: any Decoder) in _ = try Cluster.Replica(from: p0) }
    _ = { (value: Cluster.Replica) -> String in value.node }
    _ = { (value: Cluster.Replica) -> String in value.role }
    _ = Cluster.Shard.self
    _ = { (value: Cluster.Shard) -> String in value.id }
    _ = { (p0: any Decoder) in _ = try Cluster.Shard(from: p0) }
    _ = { (value: Cluster.Shard) -> String? in value.leader }
    _ = { (value: Cluster.Shard) -> Cluster.Move? in value.move }
    _ = { (value: Cluster.Shard) -> [Cluster.Replica] in value.replicas }
    _ = { (value: Cluster.Shard) -> [String] in value.target }
    _ = { (value: Cluster.Shard) -> Int in value.term }
    _ = { (value: Cluster) -> Bool in value.balanced }
    _ = { (value: Cluster) -> Bool in value.healthy }
    _ = { (value: Cluster) -> String in value.id }
    _ = { (p0: any Decoder) in _ = try Cluster(from: p0) }
    _ = { (value: Cluster) -> [Cluster.Member] in value.members }
    _ = { (value: Cluster) -> [Cluster.Shard] in value.shards }
    _ = { (value: Cluster) -> Int in value.stateVersion }
    _ = { (value: Cluster) -> Int in value.underReplicated }
    _ = ClusterClient.self
    _ = { (value: ClusterClient) in await value.close() }
    _ = { (value: ClusterClient, p0: String?, p1: StreamFormat) in _ = try await value.export(service: p0, format: p1) }
    _ = { (p0: [NodeAddress], p1: Credential?, p2: Trust, p3: Double?, p4: Int) in
        _ = try ClusterClient(nodes: p0, credential: p1, trust: p2, patienceSeconds: p3, connections: p4)
    }
    _ = { (value: ClusterClient) -> [NodeAddress] in value.nodes }
    _ = Counts.self
    _ = { (value: Counts) -> Int in value.bucketed }
    _ = { (value: Counts) -> [String: Int] in value.byVerdict }
    _ = { (value: Counts) -> Int in value.deleted }
    _ = { (value: Counts) -> Int in value.done }
    _ = { (value: Counts) -> Int in value.failed }
    _ = { (p0: any Decoder) in _ = try Counts(from: p0) }
    _ = { (value: Counts) -> Int in value.leased }
    _ = { (value: Counts) -> Double? in value.oldestWaitingSeconds }
    _ = { (value: Counts) -> Int in value.pending }
    _ = { (value: Counts) -> Int in value.unfinished }
    _ = { (value: Counts) -> Int in value.unmarked }
    _ = Credential.self
    _ = { (value: Credential) -> String in value.id }
    _ = { (p0: String, p1: String) in _ = Credential(id: p0, secret: p1) }
    _ = { (p0: String) in _ = try Credential(token: p0) }
    _ = { (value: Credential) -> String in value.secret }
    _ = Done.self
    _ = { (p0: any Decoder) in _ = try Done(from: p0) }
    _ = Event.self
    _ = { (value: Event) -> Date in value.at }
    _ = { (value: Event) -> [String: JSONValue] in value.fields }
    _ = { (p0: any Decoder) in _ = try Event(from: p0) }
    _ = { (value: Event) -> String in value.kind }
    _ = Grant.self
    _ = { (value: Grant) -> Int in value.cap }
    _ = { (value: Grant) -> Int in value.granted }
    _ = { (p0: any Decoder) in _ = try Grant(from: p0) }
    _ = { (value: Grant) -> [Lease] in value.leases }
    _ = { (value: Grant) -> Int in value.outstanding }
    _ = { (value: Grant) -> Int in value.requested }
    _ = { (value: Grant) -> Double? in value.retryAfterSeconds }
    _ = ImportOutcome.self
    _ = ImportOutcome.InvalidRow.self
    _ = { (p0: any Decoder) in _ = try ImportOutcome.InvalidRow(from: p0) }
    _ = { (value: ImportOutcome.InvalidRow) -> Int in value.line }
    _ = { (value: ImportOutcome.InvalidRow) -> String in value.reason }
    _ = { (value: ImportOutcome.InvalidRow) -> String? in value.value }
    _ = { (value: ImportOutcome) -> Int in value.added }
    _ = { (value: ImportOutcome) -> Int in value.existing }
    _ = { (p0: any Decoder) in _ = try ImportOutcome(from: p0) }
    _ = { (value: ImportOutcome) -> [ImportOutcome.InvalidRow] in value.invalid }
    _ = { (value: ImportOutcome) -> Int in value.invalidCount }
    _ = { (value: ImportOutcome) -> Int in value.marked }
    _ = Invite.self
    _ = { (value: Invite) -> String in value.expiresAt }
    _ = { (p0: any Decoder) in _ = try Invite(from: p0) }
    _ = { (value: Invite) -> String in value.invite }
    _ = InviteRequest.self
    _ = \InviteRequest.expiresInSeconds as WritableKeyPath<InviteRequest, Int>
    _ = { (p0: any Decoder) in _ = try InviteRequest(from: p0) }
    _ = { (p0: Int, p1: Int) in _ = InviteRequest(uses: p0, expiresInSeconds: p1) }
    _ = \InviteRequest.uses as WritableKeyPath<InviteRequest, Int>
    _ = JSONValue.self
    _ = { (p0: [JSONValue]) in _ = JSONValue.array(p0) }
    _ = { (p0: Bool) in _ = JSONValue.bool(p0) }
    _ = { (value: JSONValue, p0: any Encoder) in try value.encode(to: p0) }
    _ = { (p0: any Decoder) in _ = try JSONValue(from: p0) }
    _ = { (p0: Int64) in _ = JSONValue.integer(p0) }
    _ = JSONValue.null
    _ = { (p0: Double) in _ = JSONValue.number(p0) }
    _ = { (p0: [String: JSONValue]) in _ = JSONValue.object(p0) }
    _ = { (p0: String) in _ = JSONValue.string(p0) }
    _ = { (value: JSONValue) -> String in value.text }
    _ = JoinToken.self
    _ = { (value: JoinToken) -> String in value.expiresAt }
    _ = { (p0: any Decoder) in _ = try JoinToken(from: p0) }
    _ = { (value: JoinToken) -> String in value.token }
    _ = JoinTokenRequest.self
    _ = \JoinTokenRequest.expiresInSeconds as WritableKeyPath<JoinTokenRequest, Int>
    _ = { (p0: any Decoder) in _ = try JoinTokenRequest(from: p0) }
    _ = { (p0: Int, p1: Int) in _ = JoinTokenRequest(uses: p0, expiresInSeconds: p1) }
    _ = \JoinTokenRequest.uses as WritableKeyPath<JoinTokenRequest, Int>
    _ = Lease.self
    _ = { (value: Lease) -> Int? in value.attempt }
    _ = { (value: Lease) -> Date in value.deadline }
    _ = { (value: Lease) -> Date in value.grantedAt }
    _ = { (value: Lease) -> String in value.id }
    _ = { (p0: any Decoder) in _ = try Lease(from: p0) }
    _ = { (value: Lease) -> Int in value.remaining }
    _ = { (value: Lease) -> String in value.service }
    _ = { (value: Lease) -> Bool? in value.slow }
    _ = { (value: Lease) -> String in value.state }
    _ = { (value: Lease) -> [UserReference] in value.users }
    _ = LeaseRequest.self
    _ = \LeaseRequest.count as WritableKeyPath<LeaseRequest, Int>
    _ = { (p0: any Decoder) in _ = try LeaseRequest(from: p0) }
    _ = { (p0: String?, p1: Int, p2: Int) in _ = LeaseRequest(service: p0, count: p1, waitSeconds: p2) }
    _ = \LeaseRequest.service as WritableKeyPath<LeaseRequest, String?>
    _ = \LeaseRequest.waitSeconds as WritableKeyPath<LeaseRequest, Int>
    _ = Listing<Int>.self
    _ = Listing<Int>.Element.self
    _ = Listing<Int>.Iterator.self
    _ = { (value: inout Listing<Int>.Iterator) in let _: Int? = try await value.next() }
    _ = { (value: Listing<Int>) in let _: Listing<Int>.Iterator = value.makeAsyncIterator() }
    _ = Mark.self
    _ = { (p0: any Decoder) in _ = try Mark(from: p0) }
    _ = { (p0: String, p1: String?) in _ = Mark(service: p0, priority: p1) }
    _ = \Mark.priority as WritableKeyPath<Mark, String?>
    _ = \Mark.service as WritableKeyPath<Mark, String>
    _ = MarkOutcome.self
    _ = { (value: MarkOutcome) -> Int in value.already }
    _ = { (p0: any Decoder) in _ = try MarkOutcome(from: p0) }
    _ = { (value: MarkOutcome) -> Int in value.marked }
    _ = { (value: MarkOutcome) -> [String] in value.unknown }
    _ = Marking.self
    _ = { (value: Marking, p0: any Encoder) in try value.encode(to: p0) }
    _ = { (p0: String?, p1: String?, p2: UserSelection) in _ = Marking(service: p0, priority: p1, selection: p2) }
    _ = \Marking.priority as WritableKeyPath<Marking, String?>
    _ = \Marking.service as WritableKeyPath<Marking, String?>
    _ = NodeAddress.self
    _ = { (value: NodeAddress) -> String in value.description }
    _ = { (p0: String) in _ = try NodeAddress(p0) }
    _ = { (p0: [String]) in let _: [NodeAddress] = try NodeAddress.list(p0) }
    _ = Page<Int>.self
    _ = { (p0: any Decoder) in _ = try Page<Int>(from: p0) }
    _ = { (value: Page<Int>) -> [Int] in value.items }
    _ = { (value: Page<Int>) -> String? in value.nextCursor }
    _ = Problem.self
    _ = { (value: Problem) -> String? in value.detail }
    _ = { (value: Problem) -> String? in value.field }
    _ = { (p0: any Decoder) in _ = try Problem(from: p0) }
    _ = { (p0: String, p1: Int, p2: String?, p3: String?, p4: String?, p5: Double?, p6: String?) in
        _ = Problem(slug: p0, status: p1, title: p2, detail: p3, field: p4, retryAfterSeconds: p5, outcome: p6)
    }
    _ = { (value: Problem) -> String? in value.outcome }
    _ = { (value: Problem) -> Double? in value.retryAfterSeconds }
    _ = { (value: Problem) -> String in value.slug }
    _ = { (value: Problem) -> Int in value.status }
    _ = { (value: Problem) -> String? in value.title }
    _ = { (value: Problem) -> String in value.type }
    _ = Quarantine.self
    _ = { (p0: any Decoder) in _ = try Quarantine(from: p0) }
    _ = { (p0: String) in _ = Quarantine(reason: p0) }
    _ = \Quarantine.reason as WritableKeyPath<Quarantine, String>
    _ = Receipt.self
    _ = Receipt.Rejected.self
    _ = { (value: Receipt.Rejected) -> Int in value.index }
    _ = { (p0: any Decoder) in _ = try Receipt.Rejected(from: p0) }
    _ = { (value: Receipt.Rejected) -> String in value.reason }
    _ = { (value: Receipt.Rejected) -> String? in value.screenName }
    _ = { (value: Receipt) -> Int in value.accepted }
    _ = { (value: Receipt) -> Int in value.discarded }
    _ = { (p0: any Decoder) in _ = try Receipt(from: p0) }
    _ = { (value: Receipt) -> [Receipt.Rejected] in value.rejected }
    _ = { (value: Receipt) -> Int in value.remaining }
    _ = { (value: Receipt) -> Int in value.replayed }
    _ = { (value: Receipt) -> String in value.state }
    _ = RecheckOutcome.self
    _ = { (p0: any Decoder) in _ = try RecheckOutcome(from: p0) }
    _ = { (value: RecheckOutcome) -> Int in value.requeued }
    _ = { (value: RecheckOutcome) -> Int in value.running }
    _ = { (value: RecheckOutcome) -> [String] in value.unknown }
    _ = Registration.self
    _ = \Registration.capability as WritableKeyPath<Registration, Capability?>
    _ = { (p0: any Decoder) in _ = try Registration(from: p0) }
    _ = { (p0: String, p1: String, p2: Capability?, p3: String?) in
        _ = Registration(screenName: p0, secret: p1, capability: p2, invite: p3)
    }
    _ = \Registration.invite as WritableKeyPath<Registration, String?>
    _ = \Registration.screenName as WritableKeyPath<Registration, String>
    _ = \Registration.secret as WritableKeyPath<Registration, String>
    _ = Renewal.self
    _ = { (value: Renewal) -> Date in value.deadline }
    _ = { (p0: any Decoder) in _ = try Renewal(from: p0) }
    _ = Report.self
    _ = { (p0: any Decoder) in _ = try Report(from: p0) }
    _ = { (p0: [CheckResult], p1: Bool) in _ = Report(results: p0, release: p1) }
    _ = \Report.release as WritableKeyPath<Report, Bool>
    _ = \Report.results as WritableKeyPath<Report, [CheckResult]>
    _ = Service.self
    _ = { (p0: any Decoder) in _ = try Service(from: p0) }
    _ = { (value: Service) -> String in value.name }
    _ = { (value: Service) -> String in value.schema }
    _ = { (value: Service) -> [String: Int] in value.settings }
    _ = { (value: Service) -> String in value.state }
    _ = ServiceChange.self
    _ = { (value: ServiceChange, p0: any Encoder) in try value.encode(to: p0) }
    _ = { (p0: String?, p1: [String: Int]) in _ = ServiceChange(schema: p0, settings: p1) }
    _ = \ServiceChange.schema as WritableKeyPath<ServiceChange, String?>
    _ = \ServiceChange.settings as WritableKeyPath<ServiceChange, [String: Int]>
    _ = Settings.self
    _ = Settings.Malfunction.self
    _ = { (value: Settings.Malfunction) -> Double in value.deadShare }
    _ = { (value: Settings.Malfunction) -> Bool in value.enabled }
    _ = { (p0: any Decoder) in _ = try Settings.Malfunction(from: p0) }
    _ = { (value: Settings.Malfunction) -> Int in value.minimumBuckets }
    _ = { (value: Settings.Malfunction) -> Double in value.windowFactor }
    _ = { (value: Settings) -> String in value.enrollment }
    _ = { (p0: any Decoder) in _ = try Settings(from: p0) }
    _ = { (value: Settings) -> Settings.Malfunction in value.malfunction }
    _ = { (value: Settings) -> Int in value.registrationsPerMinutePerSource }
    _ = { (value: Settings) -> Int in value.replaceAfterSeconds }
    _ = { (value: Settings) -> Int in value.requestsPerSecondPerClient }
    _ = Stats.self
    _ = { (value: Stats) -> [String: Int] in value.clientsByState }
    _ = { (value: Stats) -> Double? in value.databaseBytesPerUser }
    _ = { (value: Stats) -> Double? in value.databaseStatementsPerUser }
    _ = { (value: Stats) -> Double? in value.fsyncsPerUser }
    _ = { (value: Stats) -> Double in value.grantsPerSecond }
    _ = { (p0: any Decoder) in _ = try Stats(from: p0) }
    _ = { (value: Stats) -> Int in value.leasesLive }
    _ = { (value: Stats) -> Double? in value.oldestWaitingSeconds }
    _ = { (value: Stats) -> Double in value.resultsPerSecond }
    _ = { (value: Stats) -> [String: Int] in value.tasksByState }
    _ = { (value: Stats) -> Int in value.users }
    _ = StreamFormat.self
    _ = StreamFormat.csv
    _ = { (p0: String) in _ = StreamFormat(rawValue: p0) }
    _ = StreamFormat.ndjson
    _ = Trust.self
    _ = { (p0: String) in _ = Trust.authority(file: p0) }
    _ = Trust.system
    _ = UserRecord.self
    _ = UserRecord.Task.self
    _ = { (value: UserRecord.Task) -> Int? in value.attempt }
    _ = { (p0: any Decoder) in _ = try UserRecord.Task(from: p0) }
    _ = { (value: UserRecord.Task) -> String? in value.priority }
    _ = { (value: UserRecord.Task) -> String in value.service }
    _ = { (value: UserRecord.Task) -> String in value.state }
    _ = UserRecord.VerdictPeriod.self
    _ = { (value: UserRecord.VerdictPeriod) -> [String] in value.clients }
    _ = { (value: UserRecord.VerdictPeriod) -> Bool in value.conditional }
    _ = { (p0: any Decoder) in _ = try UserRecord.VerdictPeriod(from: p0) }
    _ = { (value: UserRecord.VerdictPeriod) -> [String] in value.leases }
    _ = { (value: UserRecord.VerdictPeriod) -> String in value.service }
    _ = { (value: UserRecord.VerdictPeriod) -> Date in value.validFrom }
    _ = { (value: UserRecord.VerdictPeriod) -> Date? in value.validTo }
    _ = { (value: UserRecord.VerdictPeriod) -> String in value.verdict }
    _ = { (value: UserRecord) -> String? in value.accountID }
    _ = { (value: UserRecord) -> Date in value.addedAt }
    _ = { (p0: any Decoder) in _ = try UserRecord(from: p0) }
    _ = { (value: UserRecord) -> String in value.screenName }
    _ = { (value: UserRecord) -> [UserRecord.Task] in value.tasks }
    _ = { (value: UserRecord) -> [UserRecord.VerdictPeriod] in value.verdicts }
    _ = UserReference.self
    _ = \UserReference.accountID as WritableKeyPath<UserReference, String?>
    _ = { (p0: any Decoder) in _ = try UserReference(from: p0) }
    _ = { (p0: String, p1: String?) in _ = UserReference(screenName: p0, accountID: p1) }
    _ = \UserReference.screenName as WritableKeyPath<UserReference, String>
    _ = UserRow.self
    _ = { (value: UserRow) -> String? in value.accountID }
    _ = { (value: UserRow) -> Int? in value.attempt }
    _ = { (p0: any Decoder) in _ = try UserRow(from: p0) }
    _ = { (value: UserRow) -> String? in value.priority }
    _ = { (value: UserRow) -> String in value.screenName }
    _ = { (value: UserRow) -> String in value.state }
    _ = UserSelection.self
    _ = { (p0: [String]) in _ = UserSelection.names(p0) }
    _ = { (p0: Int) in _ = UserSelection.olderThan(seconds: p0) }
    _ = UserSelection.unmarked
    _ = Verbatim<Int>.self
    _ = { (p0: any Decoder) in _ = try Verbatim<Int>(from: p0) }
    _ = { (value: Verbatim<Int>) -> JSONValue in value.json }
    _ = { (value: Verbatim<Int>) -> Int in value.value }
    _ = Verdict.self
    _ = Verdict.dm
    _ = { (p0: String) in _ = Verdict(rawValue: p0) }
    _ = Verdict.nonDM
    _ = Verdict.nonexistent
    _ = Verdict.protected
    _ = Verdict.suspended
    _ = Verdict.unknown
}
