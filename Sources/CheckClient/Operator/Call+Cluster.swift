extension Call where Answer == Cluster {
    /// The status of members and shards.
    public static func cluster(digest: Bool = false) -> Call {
        Call(.GET, "v1", "cluster").asking("digest", digest ? true : nil)
    }
}

extension Call where Answer == Done {
    /// Moves everything away from a node; it stays a member.
    public static func drainNode(_ name: String) -> Call { Call(.POST, "v1", "nodes", name, "drain") }

    /// Drains a node and removes it from the cluster.
    ///
    /// - Parameter isCompromised: Whether others may have its disk. If so, clients need the new authority at once
    ///   instead of after a day.
    public static func removeNode(_ name: String, isCompromised: Bool = false) -> Call {
        Call(.DELETE, "v1", "nodes", name).asking("compromised", isCompromised ? true : nil)
    }

    /// Moves a shard's leadership to a node, first adding a replica there if needed.
    public static func moveShard(_ id: String, to node: String) -> Call {
        Call(.POST, "v1", "shards", id, "move", body: ShardMove(to: node))
    }
}

extension Call where Answer == JoinToken {
    /// Creates a join token.
    public static func createJoinToken(_ request: JoinTokenRequest) -> Call {
        Call(.POST, "v1", "join-tokens", body: request)
    }
}

extension Call where Answer == Stats {
    /// The cluster's statistics.
    public static var stats: Call { Call(.GET, "v1", "stats") }
}

extension Call where Answer == Page<AdvertisedLimit> {
    /// The limits that the cluster advertises.
    public static var limits: Call { Call(.GET, "v1", "limits") }
}

extension Call where Answer == Invite {
    /// Makes an invitation.
    public static func createInvite(_ request: InviteRequest) -> Call { Call(.POST, "v1", "invites", body: request) }
}

extension Call where Answer == Settings {
    /// The settings of the whole cluster.
    public static var settings: Call { Call(.GET, "v1", "settings") }

    /// Changes the given settings. Keys are the API's names; nested settings are objects.
    public static func changeSettings(_ changes: JSONValue) -> Call { Call(.PATCH, "v1", "settings", body: changes) }
}

extension Call where Answer == Done {
    /// Succeeds if the process is running.
    public static var health: Call { Call(.GET, "healthz") }

    /// Succeeds if the node can serve requests.
    public static var readiness: Call { Call(.GET, "readyz") }
}

extension Call where Answer == JSONValue {
    /// The interface as OpenAPI 3.1.
    public static var openAPI: Call { Call(.GET, "openapi.json") }
}
