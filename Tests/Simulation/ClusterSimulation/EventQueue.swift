/// Scheduled events, ordered by time. Events with equal times run in the order in which they were added.
struct EventQueue {
    private struct Item {
        var due: Duration
        var order: UInt64
        var event: () throws -> Void

        func comes(before other: Item) -> Bool {
            due != other.due ? due < other.due : order < other.order
        }
    }

    /// A binary heap.
    private var items: [Item] = []
    private var added: UInt64 = 0

    /// The time of the next event.
    var next: Duration? { items.first?.due }

    mutating func add(at due: Duration, _ event: @escaping () throws -> Void) {
        added += 1
        items.append(Item(due: due, order: added, event: event))
        var child = items.count - 1
        while child > 0, items[child].comes(before: items[(child - 1) / 2]) {
            items.swapAt(child, (child - 1) / 2)
            child = (child - 1) / 2
        }
    }

    /// Removes and returns the next event.
    mutating func popNext() -> (due: Duration, event: () throws -> Void)? {
        guard let first = items.first else { return nil }
        let last = items.removeLast()
        if !items.isEmpty {
            items[0] = last
            siftDown()
        }
        return (first.due, first.event)
    }

    private mutating func siftDown() {
        var parent = 0
        while true {
            var least = parent
            for child in 2 * parent + 1...2 * parent + 2 where child < items.count {
                if items[child].comes(before: items[least]) { least = child }
            }
            if least == parent { return }
            items.swapAt(parent, least)
            parent = least
        }
    }
}
