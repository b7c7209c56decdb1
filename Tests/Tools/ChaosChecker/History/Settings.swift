/// The settings of the service under test that the checker needs.
package struct Settings: Codable, Sendable {
    /// The time after its deadline at which a lease may be released, in seconds.
    package var graceSeconds: Double
    /// How far two nodes' clocks may be apart before one of them stops stamping (500 ms), in seconds.
    package var clockSlackSeconds: Double
    /// How long a call may still take effect after its client's timeout and the end of all active faults, in seconds.
    /// It is the sum of the node's deadline (10), the duration of a call that arrives just then (10), and a margin for
    /// a busy machine.
    package var unknownEffectSeconds: Double
    /// The number of shards and of replicas per shard. All of them must report a digest at the end.
    package var shards: Int
    package var replicas: Int

    package init(
        graceSeconds: Double, clockSlackSeconds: Double = 0.5, unknownEffectSeconds: Double = 30, shards: Int = 16,
        replicas: Int = 3
    ) {
        self.graceSeconds = graceSeconds
        self.clockSlackSeconds = clockSlackSeconds
        self.unknownEffectSeconds = unknownEffectSeconds
        self.shards = shards
        self.replicas = replicas
    }
}
