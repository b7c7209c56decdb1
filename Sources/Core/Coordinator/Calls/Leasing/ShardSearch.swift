import HashRing
import ShardMessages
import Values

/// Where one lease request looks for buckets.
///
/// Hints say where anybody could get work, and a preview whether this client could.
struct ShardSearch: Sendable {
    private let service: ServiceName
    /// The shards that seemed to have work in each lane when the attempt began, in a random order, without those whose
    /// preview has shown none.
    private(set) var urgent: [ShardID] = []
    private(set) var normal: [ShardID] = []
    /// The lanes in which a preview of this attempt has shown work.
    private var lanesWithWork: Set<Lane> = []
    /// Where previews of this attempt have shown only users that the client has given back.
    private var lastResorts: [ShardLane] = []
    /// The first preview usually shows work, so it is made alone.
    private var hasPreviewed: Bool = false
    /// Where the request has found no bucket since it began or was woken. It does not ask there again, whatever the
    /// hints say.
    private var exhausted: Set<ShardLane> = []
    /// The earliest end of a cool-down that the previews have shown.
    private(set) var coolDownEnd: Timestamp?
    /// Whether the client's last request was granted. It holds for one attempt.
    var followsGrant: Bool = false
    /// Whether this attempt assumes that the first shards have work, without a preview.
    private var isGuessing: Bool = false
    /// Whether a shard has had no bucket for the client, although its hint showed one.
    private(set) var hasMissed: Bool = false

    init(for service: ServiceName) { self.service = service }

    var isEmpty: Bool { urgent.isEmpty && normal.isEmpty }

    private func shards(in lane: Lane) -> [ShardID] { lane == .urgent ? urgent : normal }

    mutating func beginAttempt(in leasing: inout LeasingContext) {
        urgent = leasing.shuffledShards(of: service, lane: .urgent, without: exhausted)
        normal = leasing.shuffledShards(of: service, lane: .normal, without: exhausted)
        isGuessing = exchange(&followsGrant, with: false) && beginsWithPlenty(by: leasing)
        lanesWithWork = isGuessing ? Set(Lane.allCases) : []
        lastResorts = []
        hasPreviewed = false
    }

    /// A shard's last bucket may be gone before the hints say so, and a wrong guess costs three log entries.
    private func beginsWithPlenty(by leasing: LeasingContext) -> Bool {
        Lane.allCases.allSatisfy { lane in
            shards(in: lane).prefix(1).allSatisfy {
                leasing.hintedBuckets(of: service, at: ShardLane(shard: $0, lane: lane)) > 1
            }
        }
    }

    /// Whether each lane has no shard left, or begins with one whose preview has shown work.
    var isPreviewed: Bool { Lane.allCases.allSatisfy { lanesWithWork.contains($0) || shards(in: $0).isEmpty } }

    /// The places to preview next, all at once.
    mutating func takeNextPreviews() -> [ShardLane] {
        let count: Int = hasPreviewed ? Limits.previewsAtOnce : 1
        hasPreviewed = true
        return Lane.allCases.filter { !lanesWithWork.contains($0) }.flatMap { lane in
            shards(in: lane).prefix(count).map { ShardLane(shard: $0, lane: lane) }
        }
    }

    mutating func note(_ preview: GrantPreview, of place: ShardLane) {
        guard preview.work != .usual else {
            lanesWithWork.insert(place.lane)
            return
        }
        hasMissed = true
        if preview.work == .givenBack { lastResorts.append(place) }
        exhausted.insert(place)
        coolDownEnd = [coolDownEnd, preview.coolDownEnd].compactMap(\.self).min()
        switch place.lane {
        case .urgent: urgent.removeAll { $0 == place.shard }
        case .normal: normal.removeAll { $0 == place.shard }
        }
    }

    /// A client may fail again at what it has given back, so it gets that only if no shard has anything else.
    mutating func fallBackIfEmpty() {
        guard isEmpty else { return }
        urgent = lastResorts.filter { $0.lane == .urgent }.map(\.shard)
        normal = lastResorts.filter { $0.lane == .normal }.map(\.shard)
        lanesWithWork = Set(lastResorts.map(\.lane))
    }

    mutating func noteRefusal(of ask: SlotAsk) {
        hasMissed = true
        // After a wrong guess, the next attempt previews the shard. Only that shows a cool-down's end.
        if !isGuessing { exhausted.insert(ShardLane(shard: ask.lease.shard, lane: ask.lane)) }
    }

    /// The shards of this attempt that may still have work in the lane, in their order.
    func remaining(in lane: Lane, by leasing: LeasingContext) -> [ShardID] {
        let withWork = Set(leasing.shardsWithWork(for: service, lane: lane, without: exhausted))
        return shards(in: lane).filter(withWork.contains)
    }

    /// Whether another attempt would have a shard to ask.
    func mayFindMore(by leasing: LeasingContext) -> Bool {
        Lane.allCases.contains { !leasing.shardsWithWork(for: service, lane: $0, without: exhausted).isEmpty }
    }
}

extension GrantPreview {
    /// A shard that does not answer has no work for now. An ask there would only tie up a slot.
    init(_ reply: Reply) {
        self = if case .answer(.mayGrant(let preview)) = reply { preview } else { GrantPreview(.none) }
    }
}
