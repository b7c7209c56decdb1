/// The holders of each shard, leader first, as indices into the ring's members.
///
/// All lists have the same length and share one flat array. Allocating a thousand small arrays would take longer than
/// computing them.
package struct PreferenceLists: Hashable, Sendable {
    private let positions: [UInt16]
    private let length: Int

    init(positions: [UInt16], length: Int) {
        self.positions = positions
        self.length = length
    }

    /// The list of the shard with this index.
    package subscript(shard: Int) -> ArraySlice<UInt16> { positions[shard * length..<(shard + 1) * length] }
}
