import Checks

/// The unanswered requests and their operations.
struct PendingRequests: Sendable {
    private var operations: [RequestID: OperationID] = [:]

    var count: Int { operations.count }
    var isEmpty: Bool { operations.isEmpty }

    mutating func add(_ request: RequestID, _ operation: OperationID) { operations[request] = operation }

    /// Removes a request and returns its operation; `nil` if it was already answered.
    mutating func remove(_ request: RequestID) -> OperationID? { operations.removeValue(forKey: request) }

    func operation(of request: RequestID) -> OperationID? { operations[request] }
    var all: [OperationID] { operations.values.sorted() }
}

extension NodeState {
    /// Answers a request once. A second answer, or one after the timeout, is dropped.
    mutating func reply(_ request: RequestID, _ answer: Result<Response, Refusal>) {
        guard let operation = requests.remove(request) else { return }
        let age = staleReads.finish(operation)
        effects.append(.reply(request, answer.map { response in response.asOld(as: age) }))
        if isDraining, requests.isEmpty { effects.append(.drained) }
    }

    mutating func reply(_ request: RequestID, _ response: Response) { reply(request, .success(response)) }
    mutating func refuse(_ request: RequestID, _ refusal: Refusal) { reply(request, .failure(refusal)) }
    mutating func refuse(_ request: RequestID, _ loss: Loss) { reply(request, .failure(loss.refusal)) }
}
