import Membership

// The bytes of the messages of `Membership` and `Consensus`. Those modules know nothing about encoding.
//
// - `GossipEncoding`, `RaftEncoding`: fixed layouts, in which each value has exactly one encoding (see Decisions).
// - `DatagramSeal`, `Keyring`, `ReplayFilter`: encryption and replay protection of datagrams.

/// Limits on data read from the network. The limits of a decoded value belong to the module that defines it.
package enum WireLimits {
    /// The greatest term, index or round accepted. It leaves room to add without overflow, and lasts 146,000 years at a
    /// million entries a second.
    package static let counter: UInt64 = 1 << 62
    /// The number of keys valid at once: the primary, the previous one for datagrams in flight, and the next one while
    /// it is distributed.
    package static let keys = 3
    /// The key length of ChaCha20-Poly1305, which is also the output length of SHA-256 (RFC 5869, section 2.2).
    package static let keyBytes = 32
    /// The bits in a replay window (128 bytes per sender). A node sends 2 datagrams a second, and 14 in the worst
    /// simulated network, so the window covers more than a minute.
    static let replayWindow = 1024
    /// The number of senders in the replay filter: the largest membership view.
    package static let senders = Limits.members
}
