import Checks
import HashRing

/// This node's pending calls to other nodes.
struct RemoteCalls: Sendable {
    struct Call: Sendable {
        let id: CallID
        /// The recipient of the answer, if any.
        let ticket: Ticket?
        /// The target group; `nil` for a call to a specific node.
        let position: Int?
        let body: CallBody
        let deadline: Duration
        /// How often the call was sent.
        var attempts = 0
        /// The node that it was sent to; `nil` while it waits for a leader.
        var node: NodeID?
    }

    private(set) var open: [CallID: Call] = [:]
    private var lastID: UInt64 = 0

    mutating func nextID() -> CallID {
        lastID += 1
        return CallID(rawValue: lastID)
    }

    mutating func add(_ call: Call) { open[call.id] = call }
    mutating func remove(_ id: CallID) -> Call? { open.removeValue(forKey: id) }

    /// Removes and returns the calls that wait for a leader of the group, in order.
    mutating func takeParked(at position: Int) -> [Call] {
        take { $0.node == nil && $0.position == position }
    }

    /// Removes and returns the calls sent to `node`, in order.
    mutating func take(at node: NodeID) -> [Call] { take { $0.node == node } }

    /// Removes and returns the calls sent to `node` as a group's leader, in order.
    mutating func takeForGroups(at node: NodeID) -> [Call] { take { $0.node == node && $0.position != nil } }

    /// Removes and returns the group's calls that were sent to other nodes than `node`, in order.
    mutating func take(for position: Int, butNotAt node: NodeID) -> [Call] {
        take { $0.position == position && $0.node != nil && $0.node != node }
    }

    private mutating func take(where belongs: (Call) -> Bool) -> [Call] {
        guard !open.isEmpty else { return [] }
        let taken = open.values.filter(belongs).sorted { $0.id < $1.id }
        for call in taken { open[call.id] = nil }
        return taken
    }
}

extension CallBody {
    /// Whether the call is safe to repeat.
    var isRead: Bool {
        switch self {
        case .query, .registry(entry: nil), .drain, .report: true
        case .command, .registry, .sources: false
        }
    }
}
