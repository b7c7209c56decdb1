/// I8: replicas at the same index have the same contents. In an idle cluster each shard has all of its replicas, at the
/// same index.
enum Digests {
    static func check(_ history: History) -> [Violation] {
        let shards = history.final.shards
        var found: [Violation] = []
        if shards.count != history.settings.shards {
            found.append(
                Violation(.i8, "\(shards.count) of \(history.settings.shards) shards have reported their digests"))
        }
        for (shard, replicas) in shards.sorted(by: { $0.key < $1.key }) {
            if replicas.count < history.settings.replicas {
                found.append(Violation(.i8, "shard \(shard) has \(replicas.count) replicas"))
            }
            let silent = replicas.filter { $0.digest == nil }.map(\.node)
            if !silent.isEmpty {
                found.append(Violation(.i8, "shard \(shard): no digest of \(silent.joined(separator: ", "))"))
            }
            if let text = difference(between: replicas.filter { $0.digest != nil }) {
                found.append(Violation(.i8, "shard \(shard): \(text)"))
            }
        }
        return found
    }

    private static func difference(between replicas: [FinalState.Replica]) -> String? {
        // A node shows only digests that were taken at the same entry, so they are always comparable.
        let differ = Set(replicas.map(\.digest)).count > 1
        // At rest, every replica has applied the whole log.
        let isApart = Set(replicas.map(\.index)).count > 1
        guard differ || isApart else { return nil }
        let shown = replicas.map { "\($0.node) \($0.digest?.prefix(12) ?? "-") at \($0.index)" }
        return "\(differ ? "" : "not at one index, ")\(shown.joined(separator: ", "))"
    }
}
