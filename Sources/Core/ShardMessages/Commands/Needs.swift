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

    /// What a call about these users needs.
    package static func users(_ names: some Sequence<ScreenName>, service: ServiceName? = nil) -> Needs {
        Needs(version: names.reduce(1) { max($0, $1.stateVersion) }, service: service)
    }
}

extension [ReportedResult] {
    package var needs: Needs {
        var version: UInt32 = 1
        var lastSchema: Service.Schema?
        for index in indices {
            // Asking the schema is slow, and the rows of a report usually share one.
            let schema = self[index].hasList ? .users : self[index].verdict.schema
            if schema != lastSchema { (lastSchema, version) = (schema, Swift.max(version, schema.stateVersion)) }
            if self[index].details.hasFields { version = Swift.max(version, StateVersion.resultFields) }
            if self[index].details.profile != nil { version = Swift.max(version, StateVersion.profiles) }
            version = Swift.max(version, self[index].screenName.stateVersion)
            if self[index].foundName != nil || self[index].list?.related.contains(where: \.screenName.isID) == true {
                version = Swift.max(version, StateVersion.accounts)
            }
        }
        return Needs(version: version)
    }

    package var inconclusiveCount: Int {
        indices.count { index in
            // Looking for a row's list copies the row, so the verdict decides where it can.
            let verdict: Verdict = self[index].verdict
            if verdict == .listed { return !self[index].isConclusive }
            return !verdict.isConclusive(followsChecker: self[index].followsChecker)
        }
    }
}

extension ScreenName {
    /// The state version that added names of this form.
    fileprivate var stateVersion: UInt32 { isID ? StateVersion.accounts : platform.definition.stateVersion }
}
