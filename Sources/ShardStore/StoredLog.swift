/// What the `node.db` of a stopped node holds, but for the records. Reading it changes nothing on disk.
package struct StoredLog {
    package let registry: LogWrite.RegistryState?
    /// Each group with the index of its last record.
    package private(set) var groups: [(group: StoredGroup, last: UInt64)] = []

    package init(inspecting path: String) throws(StoreError) {
        let connection = try Connection(inspecting: path)
        registry = try connection.registryState()
        let numbers = try LogNumbers(connection)
        for group in try connection.storedGroups() {
            guard let log = numbers.ofGroup[group.group] else { continue }
            let key: Int64 = try connection.number(
                "SELECT max(key) FROM records WHERE key BETWEEN \(NodeLogSchema.key(log, 0)) "
                    + "AND \(NodeLogSchema.key(log, Limits.logIndex))")
            groups.append((group, max(group.baseIndex, NodeLogSchema.index(of: key))))
        }
    }
}

extension Connection {
    func storedGroups() throws(StoreError) -> [StoredGroup] {
        let select = try prepare(
            "SELECT id, replica, term, vote, committed, base_index, base_term, configuration, generation FROM groups ORDER BY id"
        )
        var groups: [StoredGroup] = []
        while try select.next() {
            groups.append(
                StoredGroup(
                    group: GroupID(rawValue: UInt16(truncatingIfNeeded: select.int(0))),
                    replica: UInt64(bitPattern: select.int(1)),
                    hardState: LogWrite.HardState(
                        term: UInt64(bitPattern: select.int(2)), vote: UInt64(bitPattern: select.int(3)),
                        commit: UInt64(bitPattern: select.int(4))),
                    baseIndex: UInt64(bitPattern: select.int(5)), baseTerm: UInt64(bitPattern: select.int(6)),
                    configuration: select.blob(7), generation: UInt64(bitPattern: select.int(8))
                ))
        }
        return groups
    }

    func registryState() throws(StoreError) -> LogWrite.RegistryState? {
        let select = try prepare("SELECT applied, state FROM registry")
        guard try select.next() else { return nil }
        let state = LogWrite.RegistryState(applied: UInt64(bitPattern: select.int(0)), bytes: select.blob(1))
        select.reset()
        return state
    }
}
