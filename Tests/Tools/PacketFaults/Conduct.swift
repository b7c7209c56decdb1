/// The delay, loss and reordering of packets.
package struct Conduct: Sendable {
    /// The delay of each packet, in seconds. It does not reorder them.
    package var delay = 0.0...0.0
    /// The percentage of packets that are lost.
    package var loss = 0
    /// The percentage of packets that are held back while others overtake them.
    package var reordered = 0
    /// How long those are held back, in seconds.
    package var held = 0.005...0.04
    /// Larger packets are lost, if their size is known.
    package var largestBytes: Int = .max

    package init() {}
}
