import Values

/// What a node must ensure before it sends a caller's command or query to a shard.
package struct Needs: Sendable {
    /// The ``StateVersion`` that must be in force. Only ``belowFloor(since:)`` gives one below the floor.
    package private(set) var version: UInt32
    /// A service that must exist.
    package var service: ServiceName?
    /// Whether other shards must first deliver their pending events. Only for a call to one shard.
    package var pendingEvents: Bool

    package init(version: UInt32 = StateVersion.oldestServed, service: ServiceName? = nil, pendingEvents: Bool = false)
    {
        self.version = max(version, StateVersion.oldestServed)
        self.service = service
        self.pendingEvents = pendingEvents
    }

    /// For a call that is also served below ``StateVersion/oldestServed``. It may send only what that version has.
    package static func belowFloor(since version: UInt32 = 1) -> Needs {
        var needs: Needs = Needs()
        needs.version = version
        return needs
    }
}

extension [ReportedResult] {
    package var inconclusiveCount: Int {
        indices.count { index in
            // Looking for a row's list copies the row, so the verdict decides where it can.
            let verdict: Verdict = self[index].verdict
            if verdict == .listed { return !self[index].isConclusive }
            return !verdict.isConclusive(followsChecker: self[index].followsChecker)
        }
    }
}
