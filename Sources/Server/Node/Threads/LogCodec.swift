import Coding
import Consensus
import Coordinator
import ShardStore
import Wire

/// Converts between Raft entries and log records. A record's kind gives the type of its payload.
enum LogCodec {
    /// A group's id in the log.
    static func group(_ key: GroupKey) -> GroupID { GroupID(rawValue: key.number) }

    /// Converts one group's write for the log.
    static func encode(_ write: GroupWrite) -> LogWrite {
        LogWrite(
            group: group(write.group),
            hardState: write.hardState.map {
                LogWrite.HardState(
                    term: $0.term.rawValue, vote: $0.vote?.rawValue ?? 0, commit: $0.commit.rawValue)
            },
            truncateFrom: write.truncateFrom?.rawValue,
            records: write.entries.map(record),
            registryState: write.registry.map { LogWrite.RegistryState(applied: $0.applied.rawValue, bytes: $0.bytes) },
            create: write.create.map { created(write.group, replica: $0, generation: write.generation) },
            remove: write.remove,
            install: write.install.map {
                LogWrite.Installation(
                    baseIndex: $0.snapshot.mark.index.rawValue, baseTerm: $0.snapshot.mark.term.rawValue,
                    configuration: $0.snapshot.configuration.encoded(), generation: $0.generation)
            }
        )
    }

    /// The stored state of a new, empty replica.
    static func created(_ key: GroupKey, replica: ReplicaID, generation: UInt64) -> StoredGroup {
        StoredGroup(
            group: group(key), replica: replica.rawValue,
            hardState: LogWrite.HardState(term: 0, vote: 0, commit: 0), baseIndex: 0, baseTerm: 0,
            configuration: Configuration(voters: []).encoded(), generation: generation)
    }

    private static func record(_ entry: Entry) -> LogRecord {
        let (kind, payload): (Entry.Payload.Tag, [UInt8]) =
            switch entry.payload {
            case .empty: (.empty, [])
            case .command(let bytes): (.command, bytes)
            case .configuration(let configuration): (.configuration, configuration.encoded())
            }
        return LogRecord(index: entry.index.rawValue, term: entry.term.rawValue, kind: kind.rawValue, payload: payload)
    }

    /// Decodes a record; `nil` if it is malformed or of an unknown kind.
    static func entry(_ record: LogRecord) -> Entry? {
        let payload: Entry.Payload
        switch Entry.Payload.Tag(rawValue: record.kind) {
        case .empty: payload = .empty
        case .command: payload = .command(record.payload)
        case .configuration:
            guard let configuration = try? Configuration(encoded: record.payload) else { return nil }
            payload = .configuration(configuration)
        case nil: return nil
        }
        return Entry(index: LogIndex(record.index), term: Term(record.term), payload: payload)
    }
}
