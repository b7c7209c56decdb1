import Checks
import DequeModule

/// The running lease requests. Requests with the same key run one after another. All requests of a client are notified
/// when it is unregistered.
struct PendingReservations: Sendable {
    struct Key: Hashable, Sendable {
        let client: ClientID
        let key: String
    }

    private var queues: [Key: Deque<OperationID>] = [:]
    private var byClient: [ClientID: [OperationID]] = [:]

    /// Adds a request and returns whether it may run now. Otherwise it is woken when its predecessors have finished.
    mutating func enter(_ operation: OperationID, client: ClientID, key: String?) -> Bool {
        byClient[client, default: []].append(operation)
        guard let key else { return true }
        queues[Key(client: client, key: key), default: []].append(operation)
        return queues[Key(client: client, key: key)]?.count == 1
    }

    /// Removes a request and returns the next one with the same key, if that may run now.
    mutating func leave(_ operation: OperationID, client: ClientID, key: String?) -> OperationID? {
        byClient[client]?.removeAll { $0 == operation }
        if byClient[client]?.isEmpty == true { byClient[client] = nil }
        guard let key else { return nil }
        let queue = Key(client: client, key: key)
        let wasFirst = queues[queue]?.first == operation
        queues[queue]?.removeAll { $0 == operation }
        if queues[queue]?.isEmpty == true { queues[queue] = nil }
        return wasFirst ? queues[queue]?.first : nil
    }

    func operations(of client: ClientID) -> [OperationID] { byClient[client] ?? [] }
}
