import Coding
import HashRing
import ShardMessages
import Values

/// A change to the set of operators. It contains only a hash of the secret, so it can be stored until it is committed.
package enum OperatorChange: Hashable, Sendable {
    case create(name: String, SecretHash)
    /// Revokes the named operator. With a hash, only if it has that secret.
    case revoke(name: String, SecretHash?)
}

/// Field 3 says whether the operator is revoked.
extension OperatorChange: Numbered {
    package func write(to writer: inout ByteWriter) {
        switch self {
        case .create(let name, let secret): writer.fields(name, secret, false)
        case .revoke(let name, let secret): writer.fields(name, secret, true)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        let message = reader.message()
        let name: String = try message.field(1)
        self = try message.field(3) ? .revoke(name: name, message.field(2)) : .create(name: name, message.field(2))
    }
}

extension OperatorChange: CustomStringConvertible {
    package var description: String {
        switch self {
        case .create(let name, _): "operator \(name) is made"
        case .revoke(let name, _): "operator \(name) is revoked"
        }
    }
}

/// Operators are stored only in the registry. Each node authenticates them against its own replica.
extension Registry {
    /// Someone who runs the cluster, or a program that does.
    package struct Operator: Hashable, Sendable, NumberedRecord {
        /// Without `op-`.
        package var name: String
        /// SHA-256 of the secret.
        package var secret: SecretHash
        package var createdAt: Timestamp
        /// May be up to an hour out of date. `nil` if the token was never used.
        package var lastUsedAt: Timestamp?
        /// The founding node, if its data folder holds this operator's token. Removing that node revokes the operator.
        package var node: NodeID?

        /// An operator that has not called yet.
        package init(
            name: String, secret: SecretHash, createdAt: Timestamp = Timestamp(milliseconds: 0), node: NodeID? = nil
        ) {
            self.name = name
            self.secret = secret
            self.createdAt = createdAt
            self.node = node
        }

        /// Whether `text` is a valid operator name. Names appear unescaped in tokens and paths.
        package static func isName(_ text: some StringProtocol) -> Bool {
            let isWord = { (byte: UInt8) in byte &- UInt8(ascii: "0") < 10 || byte &- UInt8(ascii: "a") < 26 }
            guard let first = text.utf8.first, isWord(first), text.utf8.count <= 32 else { return false }
            return text.utf8.allSatisfy { isWord($0) || $0 == UInt8(ascii: "-") }
        }

        package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
            var record = try Self(
                name: coder.field(1, \.name), secret: coder.field(2, \.secret), createdAt: coder.time(3, \.createdAt),
                node: coder.field(5, \.node))
            let lastUse = try coder.time(4) { $0.lastUsedAt ?? Timestamp(milliseconds: 0) }
            record.lastUsedAt = lastUse.milliseconds == 0 ? nil : lastUse
            return record
        }
    }

    /// The operator of that name, if this is its secret; compares with every operator in constant time.
    func `operator`(_ name: String, _ secret: SecretHash) -> Operator? {
        var found: Operator?
        for candidate in operators where candidate.secret.matches(secret) && candidate.name == name {
            found = candidate
        }
        return found
    }

    /// Tries a change on a stopped node's copy of the registry. Returns the refusal, if any.
    package mutating func preview(_ change: OperatorChange, at moment: Timestamp) -> Refusal? {
        time = max(time, moment)
        if case .refused(let refusal) = self.change(change) { return refusal.refusal }
        return nil
    }

    // MARK: Changes

    mutating func change(_ change: OperatorChange) -> RegistryOutcome {
        switch change {
        case .create(let name, let secret): create(Operator(name: name, secret: secret, createdAt: time))
        case .revoke(let name, let secret): revokeOperator(name, secret)
        }
    }

    private mutating func create(_ newcomer: Operator) -> RegistryOutcome {
        guard !revokedOperators.contains(where: { $0.secret == newcomer.secret }) else {
            return .refused(.revokedOperator)
        }
        if let known = operators.first(where: { $0.name == newcomer.name }) {
            if known.secret == newcomer.secret { return .done }
            let isNew = known.createdAt.adding(seconds: Limits.operatorRetrySeconds) > time
            guard isNew, known.lastUsedAt == nil, known.node == nil else { return .refused(.operatorExists) }
            drop { $0.name == known.name }
        }
        guard operators.count < Limits.operators else { return .refused(.tooManyOperators) }
        operators.insert(newcomer, at: operators.firstIndex { $0.name > newcomer.name } ?? operators.endIndex)
        changed(configuration: false)
        return .done
    }

    /// Revokes an operator; idempotent. At least one operator must remain that is not tied to a leaving node.
    private mutating func revokeOperator(_ name: String, _ secret: SecretHash?) -> RegistryOutcome {
        guard operators.contains(where: { $0.name == name && (secret == nil || $0.secret == secret) }) else {
            return revokedOperators.contains { $0.name == name } ? .done : .refused(.unknownOperator)
        }
        let leaving = Set(members.filter(\.isLeaving).map(\.node))
        guard operators.contains(where: { $0.name != name && !($0.node.map(leaving.contains) ?? false) }) else {
            return .refused(.lastOperator)
        }
        drop { $0.name == name }
        changed(configuration: false)
        return .done
    }

    /// Revokes the operators whose tokens are in a removed node's folder.
    mutating func revokeOperators(of node: NodeID) { drop { $0.node == node } }

    private mutating func drop(where goes: (Operator) -> Bool) {
        revokedOperators += operators.filter(goes)
        revokedOperators.removeFirst(max(0, revokedOperators.count - Limits.revokedOperators))
        operators.removeAll(where: goes)
    }

    mutating func noteUse(ofOperator name: String) -> RegistryOutcome {
        guard let position = operators.firstIndex(where: { $0.name == name }) else { return .done }
        operators[position].lastUsedAt = time
        changed(configuration: false)
        return .done
    }
}

/// The last use of each operator on this node. The registry is updated at most once an hour per operator, so using a
/// token causes almost no writes.
package struct OperatorUses: Sendable {
    private struct Use {
        var at: Timestamp
        /// When a use was last reported to the registry, on the monotonic clock.
        var reported: Duration?
    }

    private var uses: [SecretHash: Use] = [:]

    /// Records a use, and reports it to the registry if that is due.
    mutating func note(_ caller: Registry.Operator, in agenda: inout Agenda) {
        let now = agenda.now
        // Entries of revoked operators accumulate, so clear the table when it grows too large.
        if uses.count > 2 * Limits.operators { uses = [:] }
        var use = uses[caller.secret] ?? Use(at: now.wall)
        use.at = now.wall
        let interval = Limits.operatorUseSeconds
        let isTold = use.reported.map { now.monotonic - $0 < .seconds(interval) } ?? false
        let isKnown = caller.lastUsedAt.map { $0.adding(seconds: interval) > now.wall } ?? false
        if !isTold, !isKnown {
            use.reported = now.monotonic
            agenda.start(OperatorUseReport(caller: caller))
        }
        uses[caller.secret] = use
    }

    /// Records that a report failed, so that the next use is reported again.
    mutating func forgetReport(of secret: SecretHash) { uses[secret]?.reported = nil }

    /// The last use that the registry or this node knows of.
    func last(of found: Registry.Operator) -> Timestamp? {
        [found.lastUsedAt, uses[found.secret]?.at].compactMap(\.self).max()
    }
}

extension Registry {
    /// The operators as the API shows them, sorted by name.
    package var operatorRecords: [OperatorRecord] { operatorRecords(OperatorUses()) }

    /// The same, including uses known only to this node.
    func operatorRecords(_ uses: OperatorUses) -> [OperatorRecord] {
        operators.map { found in
            OperatorRecord(
                name: found.name, createdAt: found.createdAt, lastUsedAt: uses.last(of: found),
                node: found.node.flatMap { member($0)?.name })
        }
    }
}

/// Reports an operator's use to the registry in the background.
private struct OperatorUseReport: Duty {
    let caller: Registry.Operator

    func begin(in node: inout NodeContext) { node.propose(.noteOperatorUse(caller.name), thenResume) }

    func resume(at _: Void, with reply: Reply, in node: inout NodeContext) {
        if reply.loss != nil { node.note(.operatorUseLost(caller.secret)) }
        node.end()
    }
}

/// An operator as the API shows it.
package struct OperatorRecord: Hashable, Sendable {
    /// Without `op-`.
    package var name: String
    package var createdAt: Timestamp
    /// May be up to an hour out of date. `nil` if the token was never used.
    package var lastUsedAt: Timestamp?
    /// The founding node, for the operator that is revoked together with it.
    package var node: String?

    package init(name: String, createdAt: Timestamp, lastUsedAt: Timestamp?, node: String?) {
        self.name = name
        self.createdAt = createdAt
        self.lastUsedAt = lastUsedAt
        self.node = node
    }
}
