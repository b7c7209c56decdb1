/// The kinds of fault, named as in `--faults`.
package enum FaultKind: String, CaseIterable, Sendable {
    case kill
    case killLeader = "kill-leader"
    case killMinority = "kill-minority"
    case killMajority = "kill-majority"
    case killAll = "kill-all"
    case pause
    case pauseLeader = "pause-leader"
    case restart
    case rollingRestart = "rolling-restart"
    case addNode = "add-node"
    case removeNode = "remove-node"
    case wipeNode = "wipe-node"
    case wipeAndReturn = "wipe-and-return"
    case cutOneWay = "cut-one-way"
    case cutTwoWays = "cut-two-ways"
    case isolate
    case isolateLeader = "isolate-leader"
    case volunteersDie = "volunteers-die"
    case lateSubmits = "late-submits"
    case strangers
    case liars
    case flood
    case damageLog = "damage-log"
    case damageShard = "damage-shard"
    case fullDisk = "full-disk"
    case writeError = "write-error"
    case slowDisk = "slow-disk"
    case stutter
    case clockJump = "clock-jump"
    case clockDrift = "clock-drift"
    case clocksAhead = "clocks-ahead"
    case clocksBehind = "clocks-behind"
    case someClocks = "some-clocks"
    case clocksAtStart = "clocks-at-start"
    case oldCertificate = "old-certificate"
    case rotateKeys = "rotate-keys"
    case delay
    case loss
    case reorder
    case killPromised = "kill-promised"
    case closedPort = "closed-port"
    case slowLink = "slow-link"
    case largePackets = "large-packets"
    case killZone = "kill-zone"
    case isolateZone = "isolate-zone"
    case deadAddress = "dead-address"
    case hangingLookUp = "hanging-lookup"
    case absence
    case calm
    /// Lets the other chosen kinds happen at the same time.
    case overlap
    case recoverShard = "recover-shard"
    case restore

    /// What a fault acts on. Faults of different layers can overlap, because each ends without help from the other.
    package enum Layer: CaseIterable, Sendable { case processes, network, clocks, volunteers }

    /// `nil` for a fault that overlaps no other, because what it expects holds only in an otherwise healthy cluster.
    package var layer: Layer? {
        switch self {
        case .kill, .killLeader, .killMinority, .killMajority, .killAll, .pause, .pauseLeader, .stutter, .restart,
            .rollingRestart, .slowDisk:
            .processes
        case .cutOneWay, .cutTwoWays, .isolate, .isolateLeader, .delay, .loss, .reorder: .network
        case .clocksAhead, .clocksBehind, .someClocks: .clocks
        case .volunteersDie, .lateSubmits, .strangers, .liars: .volunteers
        case .addNode, .removeNode, .wipeNode, .wipeAndReturn, .rotateKeys, .flood, .damageLog, .damageShard, .fullDisk,
            .writeError, .clockJump, .clockDrift, .clocksAtStart, .oldCertificate, .killPromised, .closedPort,
            .slowLink, .largePackets, .killZone, .isolateZone, .deadAddress, .hangingLookUp, .absence, .calm, .overlap,
            .recoverShard, .restore:
            nil
        }
    }

    /// Whether it is a step of the schedule. Recoveries lose data, so they come after the run has been checked.
    package var isScheduled: Bool { ![.overlap, .recoverShard, .restore].contains(self) }

    package var needsZones: Bool { self == .killZone || self == .isolateZone }

    /// Whether the cluster may take a wrong time for the true one.
    var misleadsCluster: Bool { layer == .clocks || self == .clocksAtStart }

    /// Whether nodes are only away for a short time, and return with their disks. That must cost no snapshot.
    var isShortAbsence: Bool {
        [
            .kill, .killLeader, .killMinority, .pause, .pauseLeader, .restart, .rollingRestart, .killPromised,
            .slowLink,
            .absence,
        ].contains(self)
    }

    /// The support that it needs from the machine.
    var need: Requirement? {
        switch self {
        case .cutOneWay, .cutTwoWays, .isolate, .isolateLeader, .isolateZone, .delay, .loss, .reorder: .cuts
        case .closedPort: .portRules
        case .slowLink: .rateLimit
        case .largePackets: .namespaces
        case .deadAddress, .hangingLookUp: .names
        case .fullDisk: .mounts
        case .slowDisk: .throttle
        case .clockJump, .clockDrift, .clocksAhead, .clocksBehind, .someClocks, .clocksAtStart, .oldCertificate:
            .fakeClock
        default: nil
        }
    }

    /// Named groups of kinds.
    package static let families: [String: [FaultKind]] = [
        "cuts": [.cutOneWay, .cutTwoWays, .isolate, .isolateLeader],
        "volunteers": [.volunteersDie, .lateSubmits, .strangers, .liars, .flood],
        "disks": [.damageLog, .damageShard, .fullDisk, .writeError, .slowDisk],
        "clocks": [.clockJump, .clockDrift, .clocksAhead, .clocksBehind, .someClocks, .clocksAtStart, .oldCertificate],
        "recoveries": [.recoverShard, .restore],
        "status": [.killPromised, .closedPort, .slowLink, .largePackets],
        "zones": [.killZone, .isolateZone],
        "names": [.deadAddress, .hangingLookUp],
        "costs": [.absence, .calm],
        "packets": [.delay, .loss, .reorder],
    ]

    /// Parses a comma-separated list of kinds and families.
    ///
    /// - Throws: ``ChaosError/unknownFaults(_:)`` with every unknown name.
    package static func parse(_ list: String) throws(ChaosError) -> [FaultKind] {
        var kinds: [FaultKind] = []
        var unknown: [String] = []
        for name in list.split(separator: ",").map(String.init) {
            if let family = families[name] {
                kinds += family
            } else if let kind = FaultKind(rawValue: name) {
                kinds.append(kind)
            } else {
                unknown.append(name)
            }
        }
        guard unknown.isEmpty else { throw .unknownFaults(unknown) }
        return kinds
    }
}
