/// The protocol's constants, each with its source.
///
/// Sources: *SWIM*: Das, Gupta, Motivala, "SWIM: Scalable Weakly-consistent Infection-style Process Group Membership
/// Protocol", 2002. *Lifeguard*: Dadgar, Phillips, Currey, "Lifeguard: Local Health Awareness for More Accurate
/// Failure Detection", 2018. *memberlist*: HashiCorp's implementation with its LAN settings.
package struct Parameters: Hashable, Sendable {
    /// The probe interval (SWIM, section 3.1; 1 s in memberlist). Scaled by local health.
    package var protocolPeriod: Duration = .seconds(1)
    /// The wait for a direct answer before relays are asked. It exceeds an intercontinental round trip (150 ms).
    /// memberlist waits 500 ms, swift-cluster-membership 300 ms. Scaled by local health.
    package var probeTimeout: Duration = .milliseconds(250)
    /// The total time after which a probe fails. memberlist waits the whole period. Scaled by local health.
    package var probeDeadline: Duration = .milliseconds(600)
    /// The time after which a relay sends a nack: 80 % of the prober's wait for relays (Lifeguard, IV-A).
    package var relayTimeout: Duration = .milliseconds(280)
    /// Relays asked when a direct probe fails (SWIM's k; 3 in memberlist).
    package var relays = 3

    /// The shortest suspicion timeout, multiplied by max(1, log10 n). memberlist uses 4 periods. A third of that is
    /// enough here, because the suspect is notified directly and a refutation spreads in about a second.
    package var suspicionTimeout: Duration = .milliseconds(1200)
    /// The longest timeout as a multiple of the shortest (Lifeguard's beta; memberlist's `SuspicionMaxTimeoutMult`).
    static let suspicionSpread = 6
    /// Independent confirmations that shorten a suspicion to the shortest (Lifeguard's K is 3; memberlist: 4 - 2).
    package static let confirmations = 2
    /// The multiple in a cluster of two, where no member can confirm: half of the longest timeout.
    static let unconfirmableSpread = 3
    /// The expected number of members that probe a suspect for a second opinion. With 6, at least two do so with a
    /// probability of 98 %.
    package var secondOpinions = 6
    /// The factor by which `secondOpinions` grows with each review of a suspicion.
    static let secondOpinionGrowth = 4

    /// The exclusive upper bound of the health score (Lifeguard's S; memberlist's `AwarenessMaxMultiplier`).
    package static let healthCeiling = 8
    /// An input that is later than this indicates a local pause. The value is above the jitter of a busy event loop (10
    /// ms) and far below a suspicion timeout.
    var stallTolerance: Duration = .milliseconds(100)
    /// Extra time after a local pause, to read the answers that wait in the socket.
    var stallGrace: Duration = .milliseconds(250)

    /// The time between gossip rounds while rumors are pending (200 ms in memberlist).
    var gossipInterval: Duration = .milliseconds(200)
    /// Recipients per gossip round (3 in memberlist).
    var gossipFanout = 3
    /// A rumor is sent this many times ceil(log10(n + 1)) by each member (SWIM's lambda; `RetransmitMult` 4).
    static let retransmitMultiplier = 4
    /// How long dead members still get gossip, so that they can refute (30 s in memberlist).
    package var gossipToTheDead: Duration = .seconds(30)

    /// The time between periodic comparisons of views (30 s in memberlist).
    package var pushPullInterval: Duration = .seconds(30)
    /// Rows that early comparisons may exchange per `pushPullFloor` (memberlist's `pushPullScaleThreshold`).
    static let pushPullRows = 32
    /// The minimum time between early comparisons, per `pushPullRows` members.
    package var pushPullFloor: Duration = .seconds(5)

    /// The time between attempts to reach dead members and seeds. serf tries one member every 30 s. At that rate, two
    /// survivors of five could need minutes to find each other.
    var reconnectInterval: Duration = .seconds(10)
    /// Dead members contacted per attempt, equal to the gossip fanout.
    static let reconnectFanout = 3
    /// How long members are remembered after they died or left (serf's `ReconnectTimeout`).
    var deadRetention: Duration = .seconds(24 * 60 * 60)
    /// The maximum time spent announcing a departure (serf's `BroadcastTimeout`).
    var leaveTimeout: Duration = .seconds(5)
    /// The largest state that a newcomer passes on as rumors: a few datagrams.
    static let newcomerGossipRows = 64
    /// The first delay between join attempts. It doubles with each attempt.
    var joinRetry: Duration = .seconds(1)
    /// The maximum delay between join attempts.
    var joinRetryCeiling: Duration = .seconds(30)

    /// The defaults, which suit a local network.
    package static let lan = Parameters()

    /// Creates the defaults.
    package init() {}
}

/// The fixed limits of the protocol.
package enum Limits {
    /// Maximum size of a sealed datagram. With IPv6 (40), UDP (8) and tunnel headers it fits the 1500 bytes of an
    /// Ethernet frame. memberlist's `UDPBufferSize` is the same.
    package static let datagramBytes = 1400
    /// Bytes left for sealing: header (45), tag (16), and a few to spare.
    package static let sealBytes = 64
    /// Maximum size of a datagram before sealing.
    package static let plainBytes = datagramBytes - sealBytes
    /// Maximum length of a host: the longest DNS name (RFC 1035, section 2.3.4).
    package static let hostBytes = 253
    /// Maximum application data per record. Three records with the longest host still fit in a datagram.
    package static let applicationBytes = 64
    /// The greatest incarnation: at one refutation a microsecond it lasts 146,000 years.
    package static let incarnation: UInt64 = 1 << 62
    /// Maximum members in a view, including dead ones: four times the largest cluster tested.
    package static let members = 4096
    /// Maximum number of seeds: more than an operator lists by hand.
    package static let seeds = 64
    /// Seeds contacted per join attempt. One answer is enough, so two may be down.
    static let seedsAtOnce = 3
    /// Maximum suspecters per suspicion: the first one and the confirmations.
    package static let suspecters = 1 + Parameters.confirmations
    /// Maximum concurrent relayed pings. Three per second are expected at 20 % loss.
    package static let relayedPings = 64
    /// Maximum concurrent probes, including second opinions.
    package static let probes = 8
    /// Maximum expelled ids remembered. The oldest is dropped first; the registry keeps them all.
    package static let expelled = 1024
    /// Notices that a suspecter sends to the suspect: one per gossip interval, for two seconds.
    static let suspicionNotices = 10
}

/// The reason why an input was refused. A refused input changes nothing.
package enum MembershipError: Error, Hashable, Sendable {
    /// The host is empty or longer than ``Limits/hostBytes``.
    case hostLength(Int)
    /// More application bytes than ``Limits/applicationBytes``.
    case applicationLength(Int)
    /// An incarnation above ``Limits/incarnation``.
    case incarnationOutOfRange(UInt64)
    /// More seeds than ``Limits/seeds``, or none.
    case seedCount(Int)
    /// More suspecters than ``Limits/suspecters``, or none.
    case suspecterCount(Int)
    /// A datagram larger than ``Limits/datagramBytes``.
    case datagramSize(Int)
    /// A full state of more rows than ``Limits/members``.
    case stateCount(Int)
    /// The member has left, or is leaving; only joining is possible now.
    case departed
}
