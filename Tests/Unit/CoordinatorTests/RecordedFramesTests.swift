import Coding
import Consensus
import Coordinator
import Foundation
import HashRing
import Membership
import ShardMessages
import Testing
import Values

/// A round trip cannot show that two fields have changed places. Bytes that the previous version wrote can.
/// `Tests/Fixtures/PreviousVersion/README.md` describes the recording.
@Suite("The registry and the messages between nodes keep their bytes")
struct RecordedFramesTests {
    private static let folder = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .appending(path: "../Fixtures/PreviousVersion")
    private static let newVersion = ProcessInfo.processInfo.environment["DMCHECK_RECORD"]

    private static func file(of version: String) -> URL { folder.appending(path: "\(version)/frames.txt") }

    private let node = NodeID(rawValue: 1 << 100 | 5)
    private let other = NodeID(rawValue: 1 << 120 | 6)
    private let now = Timestamp(milliseconds: 1_700_000_000_000)
    private let never = Timestamp(milliseconds: .max)
    private let shard: ShardID

    init() throws { shard = try #require(ShardID(rawValue: 2)) }

    @Test("every recorded sample is still written the same, and read back")
    func samples() throws {
        let recorded = try FileManager.default.contentsOfDirectory(atPath: Self.folder.path)
            .filter { FileManager.default.fileExists(atPath: Self.file(of: $0).path) }
            .flatMap { try String(contentsOf: Self.file(of: $0), encoding: .utf8).split(separator: "\n") }
            .map(String.init)
        #expect(recorded.count > 60)
        #expect(Set(recorded).subtracting(try lines()) == [])
    }

    @Test("stalls and the program's version follow the rest of a report", arguments: ["", "1.2"], 0...2)
    func additions(version: String, stalls: Int) throws {
        let stall = NodeReport.Stall(group: .shard(shard), replica: ReplicaID(3), seconds: 40)
        let report = NodeReport(
            replicas: [], clockOffsetMilliseconds: 1, programVersion: version,
            stalls: Array(repeating: stall, count: stalls))
        let message = PeerMessage.answer(CallID(rawValue: 1), .report(report))
        #expect("\(try PeerMessage(encoded: message.encoded()))" == "\(message)")
    }

    @Test("a node's size on disk arrives whole, also above 4 GiB", arguments: [0, 5, 1 << 33])
    func sizeOnDisk(bytes: Int) throws {
        var report = NodeReport(replicas: [], clockOffsetMilliseconds: 0)
        report.condition.bytesOnDisk = bytes
        #expect(try NodeReport.Condition(encoded: report.condition.encoded()).bytesOnDisk == bytes)
    }

    @Test("record this version", .enabled(if: newVersion != nil))
    func record() throws {
        let file = Self.file(of: try #require(Self.newVersion))
        try (lines().joined(separator: "\n") + "\n").write(to: file, atomically: true, encoding: .utf8)
    }

    /// The name and the bytes of each sample.
    private func lines() throws -> [String] {
        func line(_ sample: Any, _ bytes: [UInt8]) -> String {
            "\(sample)".prefix { $0 != "(" } + " " + Data(bytes).base64EncodedString()
        }
        func entry(_ command: RegistryCommand) throws -> String {
            let entry = RegistryEntry(stamp: now, command: command)
            #expect(try RegistryEntry(encoded: entry.encoded()) == entry)
            return line(command, entry.encoded())
        }
        var registry = Registry()
        try registry.replay(history().map { RegistryEntry(stamp: now, command: $0).encoded() })
        let laterThanTheRecording: [String?] = ["spentTickets", "removedNames", "endedSecrets"]
        for field in Mirror(reflecting: registry).children where !laterThanTheRecording.contains(field.label) {
            #expect("\(field.value)" != "[]", "\(field)")
        }
        var lines = try (history() + extremes + [.found(registry), .found(Registry())] + eras(in: registry)).map(entry)
        let ownChecker = ServiceChange(schema: .verdict, settings: [.init(name: .ownChecker, value: 1)])
        lines.append(try entry(.putService(#require(ServiceName("own")), ownChecker)))
        lines += try (crawlOrders(in: registry) + nextMonth(in: registry) + safeDefaults(in: registry)).map(entry)
        for message in try messages(registry) + crawlAnswers + portWarnings {
            #expect("\(try PeerMessage(encoded: message.encoded()))" == "\(message)")
            lines.append(line(message, message.encoded()))
        }
        let header = SnapshotHeader(shard: shard, message: heartbeat)
        #expect("\(try SnapshotHeader(encoded: header.encoded()))" == "\(header)")
        return lines + [line(header, header.encoded())]
    }

    // MARK: The registry

    private func member(_ node: NodeID, _ number: UInt8) -> Registry.Member {
        var member = Registry.Member(
            restored: node, key: Array(repeating: number, count: 32), name: "n\(number)", http: "h:1", peer: "p:2")
        (member.zone, member.weight, member.stateVersion) = ("z", 200, 3)
        return member
    }

    /// Every command with all of its fields. Together they fill every part of the registry.
    private func history() throws -> [RegistryCommand] {
        let hashes = try [1, 2].map { try #require(SecretHash(Array(repeating: $0, count: 32))) }
        var secrets = ClusterSecrets()
        (secrets.authorityCertificate, secrets.authorityKey, secrets.crossCertificates) = ([1], [2], [[3], []])
        (secrets.placement, secrets.tombstone, secrets.gossip) = ([4], [5], [.init(number: 6, bytes: [7], since: 8)])
        var patched = ClusterSettings()
        (patched.enrollment, patched.publicPage, patched.malfunction.enabled) = (.invite, true, false)
        (patched.registrationsPerMinutePerSource, patched.unreportedUsersPerSource) = (11, 1_000_000_000)
        (patched.requestsPerSecondPerClient, patched.replaceAfterSeconds) = (12, 13)
        (patched.malfunction.deadShareThousandths, patched.malfunction.minimumBuckets) = (0, 14)
        patched.malfunction.windowFactor = 15
        let patch = SettingsChange(patched) { $0.number <= 10 }
        let change = ServiceChange(
            schema: .users, platform: .bluesky,
            settings: [.init(name: .trustAfter, value: 300), .init(name: .graceSeconds, value: 0)],
            discoverFor: [.dmcheck, .followers])
        var moved = member(node, 1)
        (moved.peer, moved.joined, moved.isLeaving, moved.formerPeers) = ("q:3", 9, true, ["r:4", ""])
        let first = Registry().founded(
            as: "c", by: member(node, 1), operator: .init(name: "a", secret: hashes[0], createdAt: now, node: node),
            secrets: secrets)
        let token = Registry.JoinToken(digest: [9], uses: 3, expiresAt: never, nodes: [node])
        return [
            .found(first), .layOut(Layout(shardCount: 2, replicationFactor: 3, node: node, secrets: secrets)),
            .putMember(moved), .putService(try #require(ServiceName("s")), change), .raiseStateVersion(3),
            .setServiceState(.followers, .paused), .putSettings(ClusterSettings()), .patchSettings(patch),
            .createInvite(digest: [8], uses: 2, expiresAt: never), .useInvite(digest: [8], ClientID(rawValue: 300)),
            .createJoinToken(token), .join(member(other, 2), digest: [9]), .addReplica(.shard(shard), other),
            .setMemberState(other, .draining, leaving: true, isCompromised: true),
            .removeReplica(.registry, ReplicaID(2)), .removeReplica(.shard(shard), ReplicaID(3)),
            .removeMember(other, gossipKey: [1], authority: .init(certificate: [2], key: [3], crossCertificate: [4])),
            .promoteGossipKey(7), .rotateGossipKey([5]), .createJoinToken(token), .pin(shard, node),
            .changeOperator(.create(name: "b", hashes[1])), .changeOperator(.revoke(name: "b", hashes[1])),
            .noteOperatorUse("a"),
        ]
    }

    /// An era that begins, its confirmation, and a registry that has it.
    private func eras(in registry: Registry) throws -> [RegistryCommand] {
        let era = ClockHistory.Era(start: now.inEra(1), previousEnd: now.adding(seconds: 100))
        let confirmed = try #require(ClockHistory([era]).confirmation(at: era.start.adding(seconds: 60)))
        let commands: [RegistryCommand] = [.noteEra(era), .noteEra(confirmed)]
        var later = registry
        try later.replay(commands.map { RegistryEntry(stamp: era.start, command: $0).encoded() })
        #expect(later.clocks.eras == [confirmed])
        return commands + [.found(later)]
    }

    /// A crawl's stop, its continuation, and a registry that has both.
    private func crawlOrders(in registry: Registry) throws -> [RegistryCommand] {
        let name = try #require(ServiceName("s"))
        let commands: [RegistryCommand] = [.steerCrawl(name, .stop), .steerCrawl(name, .discover)]
        var later = registry
        try later.replay(commands.map { RegistryEntry(stamp: now, command: $0).encoded() })
        let runs = try #require(later.service(name)).runs
        #expect(runs.afterStop == 1)
        #expect(runs.afterDiscover == 2)
        return commands + [.found(later)]
    }

    /// A service that leaves `discoverFor`, next month's crawl, and the registry after each.
    private func nextMonth(in registry: Registry) throws -> [RegistryCommand] {
        let (feeder, target) = try (#require(ServiceName("feeder")), #require(ServiceName("target")))
        func put(_ name: ServiceName, feeding targets: [ServiceName]) -> RegistryCommand {
            .putService(name, ServiceChange(schema: .users, settings: [], discoverFor: targets))
        }
        let changes = [
            .raiseStateVersion(StateVersion.taskReasons), put(target, feeding: [target]),
            put(feeder, feeding: [target]), put(feeder, feeding: [feeder]),
        ]
        let order = RegistryCommand.steerCrawl(feeder, .discover, freshSince: now)
        var member = try #require(registry.members.first)
        member.stateVersion = StateVersion.taskReasons
        var changed = registry
        try changed.replay(([.putMember(member)] + changes).map { RegistryEntry(stamp: now, command: $0).encoded() })
        var continued = changed
        try continued.replay([RegistryEntry(stamp: now, command: order).encoded()])
        #expect(changed.service(feeder)?.runs.formerTargets == [target])
        #expect(continued.service(feeder)?.runs.freshSince == now)
        #expect(continued.service(target)?.runs.afterFeeder == 1)
        return [.found(changed), order, .found(continued)]
    }

    /// The registry after the rise that turns invites and spot checks on, and that of a playground.
    private func safeDefaults(in registry: Registry) throws -> [RegistryCommand] {
        var member = try #require(registry.members.first)
        member.stateVersion = StateVersion.safeDefaults
        var image = ByteWriter()
        image.put(registry)
        image.field(31, true)
        return try [registry, Registry(encoded: image.bytes)].map { before in
            var after = before
            try after.apply(.putSettings(ClusterSettings()))
            try after.apply(.putMember(member))
            try after.apply(.raiseStateVersion(StateVersion.safeDefaults))
            #expect(after.settings.enrollment == (before.isPlayground ? .open : .invite))
            return .found(after)
        }
    }

    /// Commands whose fields are zero, empty, absent or negative.
    private var extremes: [RegistryCommand] {
        var bare = member(NodeID(rawValue: 0), 0)
        (bare.name, bare.zone, bare.weight, bare.isCompromised) = ("", "", 0, true)
        return [
            .putService(.dmcheck, ServiceChange(schema: nil, settings: [])), .putMember(bare),
            .putService(.dmcheck, ServiceChange(schema: .verdict, platform: .x, settings: [], discoverFor: [])),
            .patchSettings(SettingsChange()), .useInvite(digest: [], ClientID(rawValue: 0)),
            .createInvite(digest: [], uses: 0, expiresAt: Timestamp(milliseconds: -1)), .addReplica(.registry, node),
            .layOut(Layout(shardCount: 0, replicationFactor: 0, node: node, secrets: ClusterSecrets())),
            .setMemberState(node, .lost, leaving: false, isCompromised: true),
            .removeMember(node, gossipKey: [], authority: .init(certificate: [], key: [], crossCertificate: [])),
            .rotateGossipKey([]), .promoteGossipKey(0), .raiseStateVersion(0), .noteOperatorUse(""),
            .changeOperator(.revoke(name: "", nil)),
        ]
    }

    // MARK: Messages

    private let heartbeat = Consensus.Message(
        from: ReplicaID(1), to: ReplicaID(2), term: Term(3), body: .heartbeat(commit: LogIndex(4), round: 5))

    /// How far a crawl is, and the refusal to steer one.
    private var crawlAnswers: [PeerMessage] {
        var crawl = CrawlCounts()
        (crawl.underWay, crawl.stopped, crawl.lastSeedRun) = (1, 300, 3)
        (crawl.recentLists, crawl.recentSince, crawl.hasSkippedLists) = (4, now, true)
        var counts = ShardCounts()
        counts.discovery = DiscoveryCounts()
        counts.discovery?.crawl = crawl
        let answers: [CallAnswer] = [.found(.counts(counts)), .registry(.refused(.noCrawl), version: 8)]
        return answers.map { .answer(CallID(rawValue: 77), $0) }
    }

    private var portWarnings: [PeerMessage] {
        var report = NodeReport(replicas: [], clockOffsetMilliseconds: 1)
        report.condition.warnings.certificateExpiresAt = now
        report.condition.warnings.isCertificateExpired = true
        report.condition.warnings.proxyWithoutClients = "192.0.2.1"
        return [.answer(CallID(rawValue: 77), .report(report))]
    }

    private func messages(_ registry: Registry) throws -> [PeerMessage] {
        let tally = SourceTally(source: Source(rawValue: 300), wanted: 1, returned: 2, shown: 3, reported: 400)
        let dataset = DatasetID(rawValue: 77)
        let calls: [CallBody] = [
            .command(shard, .outboxDelivered(target: shard, through: 300), admits: true), .query(shard, .statistics),
            .registry(entry: nil), .registry(entry: [1, 2]), .sources(shard, [tally, tally]), .sources(shard, []),
            .drain(toward: shard), .report, .query(shard, .dataset(.reach(.activity([dataset])))),
            .command(shard, .dataset(.reach(.lease(ClientID(rawValue: 7)))), admits: false),
            .command(shard, .dataset(.reach(.lease(ClientID(rawValue: 7), allGroups: true))), admits: false),
            .query(shard, .dataset(.contacts(.tallies([dataset])))),
            .command(shard, .skipEvents(source: shard, through: 1 << 32), admits: false),
        ]
        let ids = (1...4).map { [ReplicaID($0)] }
        let leadership = NodeReport.Leadership(
            configuration: Configuration(voters: ids[0], outgoing: ids[1], learners: ids[2], nextLearners: ids[3]),
            catchingUp: [(ReplicaID(5), 6)], lastIndex: 7)
        let replicas: [NodeReport.Replica] = [
            .init(group: .registry, id: ReplicaID(1), term: 2, applied: 3, digest: nil, leadership: nil),
            .init(
                group: .shard(shard), id: ReplicaID(1), term: 2, applied: 3, digest: .init(index: 4, bytes: [5]),
                leadership: leadership),
        ]
        let outcomes: [RegistryOutcome] =
            [.done, .current, .refused(.noInvite)] + registry.services.suffix(2).map { .service($0, created: true) }
        var troubled = NodeReport(
            replicas: [], clockOffsetMilliseconds: 1, programVersion: "1.2",
            stalls: [.init(group: .shard(shard), replica: ReplicaID(3), seconds: 40)])
        troubled.condition.isDiskStalled = true
        troubled.condition.digesting = [.shard(shard)]
        troubled.condition.unheard = [other]
        var measured = NodeReport(replicas: [], clockOffsetMilliseconds: 1)
        measured.condition.bytesOnDisk = 1 << 31
        var leading = NodeReport(replicas: [], clockOffsetMilliseconds: 1)
        leading.condition.bytesOnDisk = 1 << 33
        leading.condition.followers = [
            .init(group: .shard(shard), replica: ReplicaID(3), match: 300, isSilent: true, needsSnapshot: false),
            .init(group: .registry, replica: ReplicaID(2), match: 0, isSilent: false, needsSnapshot: true),
        ]
        leading.condition.unlinked = [other]
        leading.condition.load = DatabaseLoad(milliseconds: 1, statements: 2, rows: 3, bytesWritten: 1 << 33, fsyncs: 5)
        var overloaded = NodeReport(replicas: [], clockOffsetMilliseconds: 1)
        overloaded.condition.isAtCapacity = true
        let answers: [CallAnswer] =
            outcomes.map { .registry($0, version: 8) } + [
                .outcome(.refused(.throttled(retryAfterSeconds: 300))), .found(.refused(.notYours)), .room(300),
                .drained, .report(NodeReport(replicas: replicas, clockOffsetMilliseconds: -9)),
                .lost(Loss(reason: .overloaded, outcome: .unknown)), .notLeader(node), .notLeader(nil),
                .report(troubled), .outcome(.refused(.noteChanged)), .report(measured), .report(leading),
                .report(overloaded),
            ]
        let leads: [Announcement.LedGroup] = [
            .init(group: .registry, term: 1, ready: [], jobs: false, confirmed: nil),
            .init(
                group: .shard(shard), term: 1, ready: [.init(service: .dmcheck, lane: .normal, buckets: 300)],
                jobs: true, confirmed: .init(index: 4, at: now)),
        ]
        let sender = try MemberRecord(
            id: MemberID(rawValue: 1), address: PeerAddress(host: "h", port: 2), incarnation: .first, application: [3])
        let id = CallID(rawValue: 77)
        return calls.map { .call(id, $0) } + answers.map { .answer(id, $0) } + [
            .raft([.init(group: .registry, message: heartbeat), .init(group: .shard(shard), message: heartbeat)]),
            .registrySnapshot(heartbeat, image: [1, 2]), .leading(Announcement(wall: now, leads: leads)),
            .pushPull(try PushPull(sender: sender, registryVersion: 4, content: .agreement)),
            .contacts(registry.contacts), .strain(.congested), .strain(.full), .strain(.stalled),
        ]
    }
}
