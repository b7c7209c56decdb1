/// The Prometheus text format, version 0.0.4.
struct PrometheusText {
    private(set) var bytes: [UInt8] = []

    /// Writes a metric's `# HELP` line, if it has one, and its `# TYPE` line.
    mutating func type(_ name: String, _ kind: String) {
        if let help = MetricHelp.texts[name] { bytes.append(contentsOf: "# HELP \(name) \(help)\n".utf8) }
        bytes.append(contentsOf: "# TYPE \(name) \(kind)\n".utf8)
    }

    mutating func sample(_ name: String, labels: String, _ value: Double) {
        let braces = labels.isEmpty ? "" : "{\(labels)}"
        bytes.append(contentsOf: "\(name)\(braces) \(Self.number(value))\n".utf8)
    }

    mutating func bucket(_ name: String, labels: String, bound: String, _ count: UInt64) {
        let comma = labels.isEmpty ? "" : ","
        bytes.append(contentsOf: "\(name)_bucket{\(labels)\(comma)le=\"\(bound)\"} \(count)\n".utf8)
    }

    static func number(_ value: Double) -> String {
        if value.isNaN { return "NaN" }
        if value.isInfinite { return value < 0 ? "-Inf" : "+Inf" }
        if value == value.rounded(), abs(value) < 1e15 { return String(Int64(value)) }
        return value.description
    }

    /// `[a-zA-Z_:][a-zA-Z0-9_:]*`; every other character becomes an underscore.
    static func name(_ label: String) -> String {
        var name = String(
            label.unicodeScalars.map { scalar in
                scalar.isASCII
                    && (scalar.properties.isAlphabetic || ("0"..."9").contains(scalar) || scalar == "_"
                        || scalar == ":")
                    ? Character(scalar) : "_"
            })
        if name.isEmpty || name.first?.isNumber == true { name = "_" + name }
        return name
    }

    /// `a="1",b="2"`, sorted by name, values escaped.
    static func labels(_ dimensions: [(String, String)]) -> String {
        dimensions
            .map { (name($0.0).replacing(":", with: "_"), escaped($0.1)) }
            .sorted { $0.0 < $1.0 }
            .map { "\($0.0)=\"\($0.1)\"" }
            .joined(separator: ",")
    }

    private static func escaped(_ value: String) -> String {
        value.reduce(into: "") { text, character in
            switch character {
            case "\\": text += "\\\\"
            case "\"": text += "\\\""
            case "\n", "\r\n": text += "\\n"
            default: text.append(character)
            }
        }
    }
}

/// The `# HELP` text of each metric.
private enum MetricHelp {
    static let texts = [
        "dmcheck_alarms_total": "Alarms raised; the log says which.",
        "dmcheck_authority_expiry_timestamp_seconds": "When the cluster's certificate authority expires.",
        "dmcheck_former_authority_expiry_timestamp_seconds":
            "After the certificate authority was replaced: when older copies of ca.pem stop working.",
        "dmcheck_build_info": "Always 1; its label is the version of this node's program.",
        "dmcheck_certificate_expiry_timestamp_seconds":
            "When the certificate for clients, peers or browsers expires, or its authority if that is earlier.",
        "dmcheck_client_reliability": "The agreement of each of the least reliable clients.",
        "dmcheck_client_results_compared": "The comparisons behind dmcheck_client_reliability.",
        "dmcheck_clients": "Clients of the cluster by state.",
        "dmcheck_clock_offset_seconds": "How far this node's clock is ahead of its peers' median.",
        "dmcheck_coordinator_inputs_total": "Inputs of the coordinator: requests, messages and completed writes.",
        "dmcheck_damaged_replicas": "Damaged replicas that wait for a replacement, or got one within a day.",
        "dmcheck_data_free_bytes": "Free space on the disk of the data folder.",
        "dmcheck_data_size_bytes": "The size of the disk of the data folder.",
        "dmcheck_http_answers_total": "Answers by route and class of status.",
        "dmcheck_http_request_seconds": "Time from a request's head to its answer, by route.",
        "dmcheck_known_users": "Users with a known answer.",
        "dmcheck_leases_live": "Leases of the cluster that have not ended.",
        "dmcheck_log_bytes_total": "Bytes of entries written to the log.",
        "dmcheck_log_entries_total": "Entries written to the log.",
        "dmcheck_log_transactions_total": "Transactions of the log, each with one fsync.",
        "dmcheck_members": "Members of the cluster by their health, as this node sees it.",
        "dmcheck_metrics_series_dropped_total": "Series beyond the limit, which are not counted.",
        "dmcheck_oldest_waiting_seconds": "Age of the oldest waiting task.",
        "dmcheck_peer_bytes_total": "Bytes over links, of messages and of files.",
        "dmcheck_peer_datagrams_dropped_total": "Datagrams that were not sent.",
        "dmcheck_peer_datagrams_refused_total": "Datagrams that were empty, too long, or over the queue limit.",
        "dmcheck_peer_datagrams_total": "Datagrams of gossip.",
        "dmcheck_peer_dials_failed_total": "Links that could not be opened.",
        "dmcheck_peer_files_failed_total": "Snapshots that did not arrive.",
        "dmcheck_peer_files_total": "Snapshots sent and received.",
        "dmcheck_peer_frames_dropped_total": "Frames that were not sent.",
        "dmcheck_peer_frames_refused_total": "Frames that broke the protocol; their link was cut.",
        "dmcheck_peer_frames_total": "Frames over links.",
        "dmcheck_peer_handshakes_refused_total": "Connections of peers that were refused, by reason.",
        "dmcheck_peer_join_requests_total": "Join requests that this node received.",
        "dmcheck_peer_links": "Links to other nodes that are open.",
        "dmcheck_peer_refused_total": "Peer messages that could not be decoded.",
        "dmcheck_replicas_stalled": "Replicas on reachable nodes that make no replication progress.",
        "dmcheck_results_agreed": "Compared results that agreed.",
        "dmcheck_results_compared": "Results that were compared with other clients or known answers.",
        "dmcheck_at_capacity": "1 while this node holds new leases back, because it cannot store reports faster.",
        "dmcheck_shards_led": "Shards that this node leads.",
        "dmcheck_shards_moving": "Shards that are being moved, by stage.",
        "dmcheck_shards_without_leader": "Shards without a leader, as this node sees it.",
        "dmcheck_store_bytes_written_total": "Bytes that this process has written to disk.",
        "dmcheck_store_fsyncs_total": "Times that this process has synced a file.",
        "dmcheck_store_rows_total": "Rows that this process has written, changed and deleted.",
        "dmcheck_store_statements_total": "Statements that this process has run.",
        "dmcheck_tasks": "Tasks of the cluster by state, and users that are not marked.",
        "dmcheck_last_backup_timestamp_seconds": "When the latest backup was completed; 0 if there is none.",
        "dmcheck_trusted_clients": "Clients of which only a share of the results is checked.",
        "dmcheck_failures_survived": "How many more nodes may fail before a shard has no majority.",
        "dmcheck_replication_factor": "The voters that each shard should have.",
        "dmcheck_underreplicated_shards": "Shards with a voter that is missing or does not work.",
        "dmcheck_users": "Users of the cluster.",
        "dmcheck_users_awaiting_second": "Users that wait for a second client.",
        "dmcheck_users_awaiting_third": "Users on which clients disagree.",
    ]
}
