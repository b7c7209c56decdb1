/// The part of its network's budget that one lease request holds.
///
/// Each user that it has received is spent on a lease, still held, or released. A request releases all that it holds
/// before it waits or ends.
package struct BudgetHold: Sendable {
    /// The users that the budget has counted for this request, and that no lease has used yet. Never negative.
    package private(set) var room: Int = 0
    /// Whether the budget had no room in the current attempt. `room` is then 0.
    package private(set) var isExhausted: Bool = false

    package init() {}

    package mutating func beginAttempt() { isExhausted = false }

    package mutating func receive(_ users: Int) {
        room += users
        isExhausted = room == 0
    }

    /// Counts users as shown. A replay can show more than it holds, because the earlier request has paid for them.
    package mutating func spend(_ users: Int) { room = max(0, room - users) }

    /// Gives up all room above `kept`, and returns how much that is. The caller returns it to the budget.
    package mutating func release(keeping kept: Int) -> Int {
        let released = max(0, room - kept)
        room -= released
        return released
    }
}
