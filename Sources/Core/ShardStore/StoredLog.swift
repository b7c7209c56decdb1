/// What the `node.db` of a stopped node holds, but for the records. Reading it changes nothing on disk.
package struct StoredLog {
    package let registry: LogWrite.RegistryState?
    /// Each group with the index of its last record.
    package private(set) var groups: [(group: StoredGroup, last: UInt64)] = []

    package init(inspecting path: String) throws(StoreError) {
        let sql: StatementCache = StatementCache(try Connection(inspecting: path))
        registry = try sql.registryState()
        let numbers = try LogNumbers(sql)
        for group in try sql.storedGroups() {
            guard let log = numbers.ofGroup[group.group] else { continue }
            let key: Int64? = try sql.value(
                "SELECT max(key) FROM records WHERE key BETWEEN ? AND ?", NodeLogSchema.key(log, 0),
                NodeLogSchema.key(log, Limits.logIndex))
            groups.append((group, max(group.baseIndex, NodeLogSchema.index(of: key ?? 0))))
        }
    }
}

extension StatementCache {
    func storedGroups() throws(StoreError) -> [StoredGroup] {
        try all(
            """
            SELECT id, replica, term, vote, committed, base_index, base_term, configuration, generation FROM groups
            ORDER BY id
            """
        ) { row in
            let group: StoredGroup = try StoredGroup(
                group: row[0], replica: row[1],
                hardState: LogWrite.HardState(term: row[2], vote: row[3], commit: row[4]),
                baseIndex: row[5], baseTerm: row[6], configuration: row[7], generation: row[8])
            try row.require(group.baseIndex < Limits.logIndex, at: 5)
            return group
        }
    }

    func registryState() throws(StoreError) -> LogWrite.RegistryState? {
        try first("SELECT applied, state FROM registry") { try LogWrite.RegistryState(applied: $0[0], bytes: $0[1]) }
    }
}
