import Synchronization

/// A message queue for one consumer that works in batches. A producer that finds the consumer idle must wake it.
///
/// The lock is held for an append or a swap, never across I/O. The queue has no limit of its own. It
/// is bounded because pending requests are limited and each causes a bounded number of messages.
package final class Mailbox<Message: Sendable>: Sendable {
    private struct State: Sendable {
        var messages: [Message] = []
        /// The consumer was woken and has not found the box empty since.
        var awake: Bool
    }

    private let state: Mutex<State>

    /// - Parameter waitsForConsumer: if set, no producer wakes the consumer before it has emptied the box once.
    package init(waitsForConsumer: Bool = false) { state = Mutex(State(awake: waitsForConsumer)) }

    /// Adds a message; `true` when the caller must wake the consumer.
    package func put(_ message: Message) -> Bool {
        return state.withLock { state in
            state.messages.append(message)
            defer { state.awake = true }
            return !state.awake
        }
    }

    /// Adds several messages in order; `true` when the caller must wake the consumer.
    func put(contentsOf messages: [Message]) -> Bool {
        guard !messages.isEmpty else { return false }
        return state.withLock { state in
            state.messages.append(contentsOf: messages)
            defer { state.awake = true }
            return !state.awake
        }
    }

    /// Takes all messages. An empty result marks the consumer as idle.
    package func takeAll() -> [Message] {
        state.withLock { state in
            if state.messages.isEmpty { state.awake = false }
            defer { state.messages = [] }
            return state.messages
        }
    }

    /// Passes on the messages that wait now, for a consumer that shares its thread with others.
    ///
    /// - Returns: whether more have come meanwhile. The caller must then wake the consumer again.
    package func takeTurn(_ consume: (Message) -> Void) -> Bool {
        for message in takeAll() { consume(message) }
        return state.withLock { state in
            state.awake = !state.messages.isEmpty
            return state.awake
        }
    }
}
