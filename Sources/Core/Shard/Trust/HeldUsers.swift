import ShardMessages
import TrustRules
import Values

/// The users that have a result and wait for another client.
///
/// They wait in *held* buckets, one for each set of voters and ``HeldWait``, whatever has brought them there (I30).
/// A held bucket is never leased, because its size would
/// reveal it. ``BucketMixer`` moves its users into ordinary leases.
struct HeldUsers: UsesQueues, UsesBuckets, UsesLeases, UsesObservations, UsesTasks, UsesTrust {
    /// Users of one held bucket that a client may get.
    struct Offer {
        var bucket: TaskKey
        var count: Int
        /// Whether they should go out now, instead of waiting until there are enough for a lease.
        var isDue: Bool
    }

    /// What the users of one held bucket have in common.
    private struct Group: Hashable {
        let voters: Voters
        let wait: HeldWait
        /// Whether their only voter has earned its trust during the lease, after it had reported them.
        let isCleared: Bool
    }

    let stores: Stores

    private var mismatches: MismatchRules { MismatchRules(stores: stores) }

    /// Those that have waited longest come first.
    func entries(of service: ServiceName, lane: Lane) -> [ReadyBuckets.Entry] {
        queues.find(Marking(service: service, lane: lane), role: .held).flatMap { buckets.ready[$0]?.entries }
            ?? []
    }

    /// Whether any user waits in the service and lane of the order.
    func hasUsers(for order: GrantOrder) -> Bool { !entries(of: order.service, lane: order.lane).isEmpty }

    /// Holds the users with a result that this log entry has put into other buckets, as an urgent order or an undo does.
    func finishEntry() throws {
        try buckets.takeBucketsWithResults { first in
            guard context.version.includes(.endingWaits), let service = context.service(tasks.service(of: first)),
                service.settings.trust == .sampled, var bucket = try buckets.table.bucket(at: first),
                bucket.state == .ready
            else { return }
            let waiting: Int = bucket.waiting
            try collect(from: &bucket, for: service, lane: tasks.lane(of: first))
            if bucket.waiting < waiting { try buckets.readyChanged(&bucket) }
        }
    }

    /// Moves the waiting users that have a result out of a bucket without a live lease. The caller saves the bucket.
    func collect(
        from bucket: inout Bucket, for service: Service, lane: Lane, wasSampled: Bool = false,
        after ending: HeldWait.Interruption? = nil
    ) throws {
        let settings: ServiceSettings = service.settings
        guard settings.trust == .sampled || wasSampled, bucket.observed, bucket.waiting > 0 else { return }
        let crew: Crew = trust.statuses.crew(of: service.name)
        var reader = try VoteReader(bucket, in: observations)
        var networks: [LeaseID: Source?] = [:]
        var positions: [Group: [Int]] = [:]
        for position in bucket.outcomes.indices where bucket[position].isWaiting {
            let votes = try reader.votes(at: position).votes
            guard !votes.isEmpty else { continue }
            let counting = votes.filter { !trust.statuses.quarantined.contains($0.client) }
            guard counting.count < max(2, bucket.redundancy) + settings.maxAttempts else {
                buckets.fail(&bucket, .noAgreement, positions: position..<position + 1)
                continue
            }
            // Conditional results are never evidence. If they repeat, they are doubted: otherwise one person under a few
            // names could make every user fail.
            let isDoubted = counting.count(where: \.row.isConditional) > 1
            var compared: [Observation] = counting.filter { !$0.row.isConditional }
            if context.version.includes(.endingWaits) { compared = compared.withoutShortLists }
            var voters = Voters(
                all: try votes.map {
                    isDoubted || !$0.row.isConditional
                        ? try voter($0, in: service.name, &networks) : .init(client: $0.client)
                },
                isDisputed: isDoubted || compared.isDisputed)
            voters.isSpotCheck =
                (crew.hasRoot || Pacing.applies(to: service, in: context))
                && counting.contains { !$0.row.isConditional && crew.trusted.contains($0.client) }
            if bucket[position].isMismatched {
                let uid = try buckets.bucketUsers(bucket).entries[position].uid
                voters.all += try mismatches.current(of: uid).map { Voters.Voter(client: $0.client) }
            }
            bucket[position].endLease()
            var wait = HeldWait(since: context.now)
            if let ending, context.version.includes(.endingWaits), let earlier = try reader.earlierWait(at: position) {
                wait = earlier.resumed(
                    after: ending, hasResult: votes.last?.lease == ending.lease.id,
                    by: root(ending.lease.client, in: crew), at: context.now)
            }
            let isCleared: Bool =
                votes.count == 1 && votes[0].row.awaitsTrust && votes[0].lease == ending?.lease.id
                && crew.trusted.contains(votes[0].client)
            if isCleared { voters.isSpotCheck = false }
            positions[Group(voters: voters, wait: wait, isCleared: isCleared), default: []].append(position)
        }
        // Fewer clients can confirm the users that are found only by their ids, so those are held apart.
        let nameless: Set<Int> = try Set(buckets.positionsThatNeedIDs(in: bucket))
        for (group, positions) in positions.sorted(by: { $0.value[0] < $1.value[0] }) {
            for part in [positions.filter { !nameless.contains($0) }, positions.filter(nameless.contains)]
            where !part.isEmpty {
                var builder = try BucketBuilder(.held, Marking(service: service.name, lane: lane), in: buckets)
                builder.bucket.needsID = nameless.contains(part[0])
                group.wait.store(in: &builder.bucket)
                try builder.move(part, from: &bucket)
                let first: TaskKey = try builder.finish().first
                try trust.confirmations.add(group.voters, of: first)
                if group.isCleared { try trust.setCleared(trust.cleared + [first]) }
                try Acceptance(stores: stores).watch(first, with: group.voters, after: group.wait, crew)
            }
        }
    }

    /// The same at the end of a lease. If sampling was turned off meanwhile, the results are then accepted.
    func collect(from bucket: inout Bucket, after ending: HeldWait.Interruption, for service: Service, lane: Lane)
        throws
    {
        let wasSampled: Bool =
            try service.settings.trust == .off && context.version.includes(.roots) && bucket.observed
            && bucket.waiting > 0
            && trust.confirmations.network(of: ending.lease, in: service.name) != nil
        try collect(from: &bucket, for: service, lane: lane, wasSampled: wasSampled, after: ending)
        if wasSampled { try trust.review([service.name]) }
    }

    private func voter(_ vote: Observation, in service: ServiceName, _ networks: inout [LeaseID: Source?]) throws
        -> Voters.Voter
    {
        if let network = networks[vote.lease] { return Voters.Voter(client: vote.client, network: network) }
        let network = try leases.find(vote.lease).flatMap {
            try trust.confirmations.network(of: $0, in: service)
        }
        networks[vote.lease] = .some(network)
        return Voters.Voter(client: vote.client, network: network)
    }

    /// Up to `limit` users that the client may confirm, oldest first. O(held buckets).
    func offers(for order: GrantOrder, in service: Service, limit: Int) throws -> [Offer] {
        let settings: ServiceSettings = service.settings
        let entries = entries(of: order.service, lane: order.lane)
        guard !entries.isEmpty else { return [] }

        let crew: Crew = trust.statuses.crew(of: service.name)
        if crew.vouched.contains(order.client) { return share(of: order, among: entries, crew).offers(limit: limit) }
        // In a crowd, the results of one lease are spread over several clients.
        let portion = max(1, settings.bucketSize / Limits.confirmersPerLease)
        let doesCrowdMatter = entries.contains {
            $0.waiting > portion || trust.confirmations.voters[$0.first]?.isDisputed == true
        }
        let isCrowded = try doesCrowdMatter && trust.independentClients(in: service) >= TrustLimits.manyIndependent
        var confirmer = Confirmer(
            order.client, network: order.network, crew: crew, settings: settings,
            isInCalmCrowd: isCrowded && trust.statuses.contested.isEmpty,
            sharesSpotChecks: service.schema == .users && context.version.includes(.safeDefaults))
        confirmer.confirmsVouchedNeighbours = context.version.includes(.endingWaits)
        let pacing: Pacing? = Pacing(of: service.name, stores: stores)
        var offers: [Offer] = []
        var room = limit
        for entry in entries {
            guard room > 0 else { break }
            guard let voters = trust.confirmations.voters[entry.first] else { continue }
            let wait = HeldWait(entry)
            let seconds: Int = wait.seconds(until: context.now)
            let root: RootProspect = trust.prospect(of: wait, voters: voters.all.lazy.map(\.client), in: service.name)
            guard confirmer.mayConfirm(voters, after: seconds, root: root), !buckets.isBarred(order, from: entry)
            else { continue }
            var count = min(largestOffer(of: entry, by: voters, in: crew, order), isCrowded ? portion : room, room)
            if let pacing, root == .expected, voters.areOneNewcomer(in: crew) {
                count = min(count, pacing.room(forHelpWith: entry, by: voters, in: crew, among: entries.count))
            }
            guard count > 0 else { continue }
            let isDue = voters.isDisputed || !voters.includeAny(of: crew.trusted) || seconds >= Limits.spotCheckSeconds
            offers.append(Offer(bucket: entry.first, count: count, isDue: isDue))
            room -= count
        }
        return offers
    }

    private func share(of order: GrantOrder, among entries: [ReadyBuckets.Entry], _ crew: Crew) -> VouchedShare {
        var share = VouchedShare()
        for entry in entries where !buckets.isBarred(order, from: entry) {
            guard let voters = trust.confirmations.voters[entry.first],
                let priority = VouchedPriority(of: voters, for: order.client, in: crew)
            else { continue }
            // What one of them has given back goes to the other volunteers next, and keeps it from nothing else.
            let wait = HeldWait(entry)
            let isKeptForOthers: Bool = context.now < entry.formed.adding(seconds: Limits.returnedSeconds)
            if isKeptForOthers, wait.wasReturned(byOneLike: root(order.client, in: crew)) { continue }
            share.add(
                largestOffer(of: entry, by: voters, in: crew, order), of: entry.first,
                as: wait.isReturned ? .rest : priority)
        }
        return share
    }

    private func root(_ client: ClientID, in crew: Crew) -> HeldWait.Root? {
        guard crew.vouched.contains(client) else { return nil }
        return trust.statuses.role(of: client).node == nil ? .other : .node
    }

    /// A newcomer's results go out in small parts, because most need no confirmation once it is trusted.
    private func largestOffer(of entry: ReadyBuckets.Entry, by voters: Voters, in crew: Crew, _ order: GrantOrder)
        -> Int
    {
        guard voters.areOneNewcomer(in: crew), samplesNewcomers(in: order.service) else { return entry.waiting }
        return min(
            entry.waiting,
            Pacing(of: order.service, stores: stores) == nil ? Limits.newcomerSample : Pacing.newcomerSample)
    }

    /// Notes that a grant has taken users from a held bucket.
    func noteTaken(from bucket: TaskKey, in service: Service, _ crew: Crew) throws {
        guard Pacing.applies(to: service, in: context),
            trust.confirmations.voters[bucket]?.areOneNewcomer(in: crew) == true
        else { return }
        try trust.confirmations.sampleTaken(from: bucket)
    }

    /// Whether only a sample of a newcomer's results is repeated.
    func samplesNewcomers(in service: ServiceName) -> Bool {
        Pacing(of: service, stores: stores) != nil || trust.statuses.samplesNewcomers(in: service)
    }
}
