extension TaskStore {
    /// A user's verdicts for one service or all, oldest first. They are derived from the observations, so a recheck
    /// adds to the history and overwrites nothing (I7).
    func history(of user: UserRow, service: ServiceName? = nil) throws -> [VerdictRecord] {
        let chain = try chain(from: user.last).reversed()
        var histories: [ServiceName: VerdictHistory] = [:]
        var order: [ServiceName] = []
        for task in chain {
            let name = self.service(of: task.key)
            if let service, service != name { continue }
            guard let (bucket, position) = try status(of: task.key).bucket else { continue }
            // Tasks without a bucket were skipped above: they have no observations and must not add their service.
            if histories[name] == nil { order.append(name) }
            var history = histories[name] ?? VerdictHistory(service: name, faults: context.faults)
            for observation in try loadObservations(of: bucket.first)[position] ?? [] {
                history.take(observation, redundancy: bucket.redundancy)
            }
            if bucket[position] != .moved { history.endTask() }
            histories[name] = history
        }
        let records = order.flatMap { histories[$0]?.records ?? [] }
        return records.enumerated()
            .sorted { ($0.element.validFrom, $0.offset) < ($1.element.validFrom, $1.offset) }.map(\.element)
    }
}

/// Folds the observations of one user and service into verdicts with periods of validity.
struct VerdictHistory {
    let service: ServiceName
    let faults: PlantedFaults
    private(set) var records: [VerdictRecord] = []
    /// The observations of the current task.
    private var quorum = Quorum()
    private var decided = false

    init(service: ServiceName, faults: PlantedFaults) {
        self.service = service
        self.faults = faults
    }

    /// Adds the next observation of the current task.
    mutating func take(_ observation: Observation, redundancy: Int) {
        guard !decided else { return }
        if observation.row.isConditional { addConditional(observation) }
        guard let agreeing = quorum.add(observation, redundancy: redundancy) else { return }
        decided = true
        // A verdict closes all earlier ones, including conditional ones.
        let ending = faults.contains(.keepVerdicts) ? [] : records.indices.filter { records[$0].validTo == nil }
        for index in ending { records[index].validTo = observation.at }
        records.append(
            VerdictRecord(
                service: service, verdict: observation.row.verdict, conditional: false, validFrom: observation.at,
                validTo: nil, clients: agreeing.map(\.client), leases: agreeing.map(\.lease)))
    }

    /// A conditional verdict closes nothing.
    private mutating func addConditional(_ observation: Observation) {
        if let last = records.indices.last, records[last].conditional, records[last].validTo == nil {
            records[last].clients.append(observation.client)
            records[last].leases.append(observation.lease)
            return
        }
        records.append(
            VerdictRecord(
                service: service, verdict: observation.row.verdict, conditional: true, validFrom: observation.at,
                validTo: nil,
                clients: [observation.client], leases: [observation.lease]))
    }

    /// Ends the current task. Later observations belong to a recheck.
    mutating func endTask() {
        quorum = Quorum()
        decided = false
    }
}
