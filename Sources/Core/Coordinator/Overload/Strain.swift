import Coding

/// How hard a node's shards have to work.
///
/// A lease is held back at its client's home, but causes work in any shard. So nodes tell each other their strain.
package enum Strain: UInt8, Sendable, CaseTag {
    /// The node could do more. It says nothing then.
    case light = 1
    /// More leases would only lengthen its queues.
    case full
    /// It has too much work.
    case congested
    /// Its disk hangs. Fewer leases would not help, and it cannot take a leadership.
    case stalled
}
