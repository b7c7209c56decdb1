import CheckClient
import Node
import ShardMessages
import Synchronization
import TrustRules
import Values

/// Keeps the work of an ``OwnVolunteer``, and what the cluster expects of it, in line with the services and their ``Outages``.
struct NodeDuty {
    /// One run of the volunteer.
    private final class Shift: Sendable {
        let services: [ServiceName]
        let start: Double
        let task: Mutex<Task<Void, Never>?> = Mutex(nil)
        let hasEnded: Atomic<Bool> = Atomic(false)

        init(services: [ServiceName], start: Double) {
            self.services = services
            self.start = start
        }
    }

    /// How often it compares the cluster's view of the nodes' volunteers with its own.
    private static let roundSeconds: Double = 5
    /// The pause after a volunteer has ended by itself, or was not admitted.
    private static let restSeconds: Double = 15
    /// A new shift drops the lists that are partly read. So it waits for a pause in the work, but not for ever.
    private static let idleSeconds: Double = 2, longestDelaySeconds: Double = 300

    private let volunteer: OwnVolunteer
    private let access: VolunteerAccess
    /// `nil` with `--no-work`.
    private let profile: Profile?
    /// The ids that this node uses with its other options.
    private let otherIDs: [String]
    private let watch: OutageWatch = OutageWatch()

    /// What the cluster was last told; `nil` if it has to be told again.
    private var attended: [ServiceName]?
    private var shift: Shift?
    private var restUntil: Double = 0
    private var nextRound: Double = 0
    private var hasEndedEarlierLeases: Bool = false
    private var retired: Set<ClientID> = []

    init(of volunteer: OwnVolunteer, as profile: Profile?, otherIDs: [String], with access: VolunteerAccess) {
        self.volunteer = volunteer
        self.access = access
        self.profile = profile
        self.otherIDs = otherIDs
    }

    func stop() { shift?.task.withLock { $0?.cancel() } }

    /// Does what is due. After an error, the next step repeats what is missing.
    mutating func step() async throws {
        let services: [Values.Service] =
            profile == nil ? [] : access.services(on: OwnVolunteer.platform, takesAllWork: volunteer.scope == .allWork)
        let (outages, now): (Outages, Double) = (watch.outages, watch.now)
        access.noteObstacle(outages.obstacle(among: services, at: now))

        let present: [ServiceName] = services.filter { !outages.standsAside(from: $0, at: now) }.map(\.name)
        if let profile, access.hasRoles, present != attended {
            try await access.attend(present, as: profile.id)
            attended = present
        }
        try await endEarlierLeases()
        if let profile { try await changeShift(of: profile, among: services, outages, now: now) }

        guard now >= nextRound else { return }
        nextRound = now + Self.roundSeconds
        try await makeRound()
    }

    // MARK: Shifts

    /// Only `--work` resumes its leases after a restart.
    private mutating func endEarlierLeases() async throws {
        guard !hasEndedEarlierLeases, !access.isPlayground else { return }
        let own: [String] = volunteer.scope == .confirmations ? [access.confirmerID] : []
        for id in own + otherIDs { try await access.unregister(id) }
        hasEndedEarlierLeases = true
    }

    private mutating func changeShift(
        of profile: Profile, among services: [Values.Service], _ outages: Outages, now: Double
    )
        async throws
    {
        let wanted: [ServiceName] = services.filter { outages.mayWork(for: $0, at: now) }.map(\.name)
        if let shift {
            let hasEnded: Bool = shift.hasEnded.load(ordering: .relaxed)
            let mustEnd: Bool = hasEnded || !shift.services.allSatisfy(wanted.contains)
            let shouldEnd: Bool =
                shift.services != wanted || outages.isRetryDue(for: services, since: shift.start, at: now)
            let isConvenient: Bool =
                watch.secondsSinceAnswer >= Self.idleSeconds || now - shift.start >= Self.longestDelaySeconds
            guard mustEnd || shouldEnd && isConvenient else { return }

            stop()
            await shift.task.withLock { $0 }?.value
            try await access.unregister(profile.id)
            self.shift = nil
            if hasEnded {
                restUntil = now + Self.restSeconds
                watch.noteEnd(ofRunIn: shift.services)
            }
        }

        guard !wanted.isEmpty, now >= restUntil, !outages.isPaused(at: now) else { return }
        if volunteer.scope == .confirmations, try await !access.hasWork(in: wanted) { return }
        try await beginShift(of: profile, in: wanted)
    }

    private mutating func beginShift(of profile: Profile, in services: [ServiceName]) async throws {
        let isAdmitted: Bool = try await access.enrol(
            profile.id, named: profile.screenName, secret: profile.secret,
            hasNewSecret: volunteer.scope == .confirmations)
        guard isAdmitted else {
            restUntil = watch.now + Self.restSeconds
            return
        }
        let shift = Shift(services: services, start: watch.now)
        let task = Task { [volunteer, watch] in
            await volunteer.run(as: profile, in: services, watchedBy: watch)
            if !Task.isCancelled { shift.hasEnded.store(true, ordering: .relaxed) }
        }
        shift.task.withLock { $0 = task }
        self.shift = shift
    }

    // MARK: The other nodes

    private mutating func makeRound() async throws {
        let volunteers: [NodeVolunteer] = try await access.volunteers().filter { !retired.contains($0.client) }
        // An operator has reset it, or another node has taken this one for dead.
        if volunteers.first(where: { $0.client.description == profile?.id })?.services != attended { attended = nil }

        let own: [String] = [profile?.id].compactMap(\.self) + otherIDs
        retired.formUnion(try await access.retire(among: volunteers, keeping: own))
        let present: [NodeVolunteer] = volunteers.filter { !$0.services.isEmpty && !retired.contains($0.client) }
        for former in present where otherIDs.contains(former.client.description) { try await access.dismiss(former) }

        let record: ClientRecord? = await access.record(of: profile?.id)
        try await access.checkAgreement(of: record)

        // Where this node confirms, a dead one holds nobody up.
        let isBarred: Bool = record.map { !$0.isVouched || $0.reason != nil } ?? false
        let confirmed: [ServiceName] = isBarred ? [] : attended ?? []
        try await access.dismissDead(
            among: present.filter {
                !own.contains($0.client.description) && !$0.services.allSatisfy(confirmed.contains)
            })
    }
}
