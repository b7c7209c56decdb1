/// A direction between two nodes, given by their numbers.
struct Path: Hashable, Sendable {
    let sender: Int
    let receiver: Int

    var reversed: Path { Path(sender: receiver, receiver: sender) }
}
