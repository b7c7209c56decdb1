import Checks
import DequeModule

/// The running lease requests. Requests with the same key run one after another. All requests of a client are notified
/// when it is unregistered.
struct ReservationsUnderWay: Sendable {
    struct Key: Hashable, Sendable {
        let client: ClientID
        let key: String
    }

    private var queues: [Key: Deque<ConversationID>] = [:]
    private var byClient: [ClientID: [ConversationID]] = [:]

    /// Adds a request and returns whether it may run now. Otherwise it is woken when its predecessors have finished.
    mutating func enter(_ conversation: ConversationID, client: ClientID, key: String?) -> Bool {
        byClient[client, default: []].append(conversation)
        guard let key else { return true }
        queues[Key(client: client, key: key), default: []].append(conversation)
        return queues[Key(client: client, key: key)]?.count == 1
    }

    /// Removes a request and returns the next one with the same key, if that may run now.
    mutating func leave(_ conversation: ConversationID, client: ClientID, key: String?) -> ConversationID? {
        byClient[client]?.removeAll { $0 == conversation }
        if byClient[client]?.isEmpty == true { byClient[client] = nil }
        guard let key else { return nil }
        let queue = Key(client: client, key: key)
        let wasFirst = queues[queue]?.first == conversation
        queues[queue]?.removeAll { $0 == conversation }
        if queues[queue]?.isEmpty == true { queues[queue] = nil }
        return wasFirst ? queues[queue]?.first : nil
    }

    func conversations(of client: ClientID) -> [ConversationID] { byClient[client] ?? [] }
}
