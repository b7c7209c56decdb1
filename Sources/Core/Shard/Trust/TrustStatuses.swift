import Coding
import ShardMessages
import ShardStore
import TrustRules
import Values

/// A shard's copy of which clients in the cluster are trusted or quarantined. All of it is in memory.
final class TrustStatuses {
    private struct StoredRoot: PackedRecord {
        var status: RootStatus

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            var stored = try Self(status: coder.next(\.status))
            stored.status.role = try coder.trailing(\.status.storedRole)?.value ?? ClientRole()
            return stored
        }
    }

    static let table = "CREATE TABLE trust_statuses(client INTEGER PRIMARY KEY, status BLOB NOT NULL) STRICT;"
    static let rootsTable: String =
        "CREATE TABLE root_statuses(client INTEGER PRIMARY KEY, status BLOB NOT NULL) STRICT;"

    private(set) var quarantined: Set<ClientID> = []
    private(set) var contested: Set<ClientID> = []
    private(set) var majority: Set<ClientID> = []
    private var seen: [ClientID: (at: Timestamp, isWorker: Bool)] = [:]
    private var trusted: [ServiceName: Set<ClientID>] = [:]
    private var vouched: [ClientID: RootStatus] = [:]
    private var roles: [ClientID: ClientRole] = [:]
    private var everVouched: Set<ClientID> = []
    private var earned: [ServiceName: Set<ClientID>] = [:]
    /// Each crew's trusted clients, until a status changes. In a crowd they are thousands.
    private var relied: [ServiceName: (hasRoot: Bool, clients: Set<ClientID>)] = [:]
    private let context: ShardContext
    private let sql: StatementCache

    init(_ context: ShardContext) throws {
        (self.context, sql) = (context, context.sql)
        try sql.forEach("SELECT client, status FROM trust_statuses") { try index($0.record(1), of: $0[0]) }
        try sql.forEach("SELECT client, status FROM root_statuses") {
            try index(root: ($0.record(1) as StoredRoot).status, of: $0[0])
        }
    }

    func isVouched(_ client: ClientID) -> Bool { vouched[client] != nil && !quarantined.contains(client) }

    func role(of client: ClientID) -> ClientRole { roles[client] ?? ClientRole() }

    /// In the order of their ids.
    var nodeVolunteers: [NodeVolunteer] {
        roles.sorted { $0.key < $1.key }.compactMap { client, role in
            role.node.map { NodeVolunteer(client: client, node: $0, services: role.services) }
        }
    }

    /// Whether only a sample of a newcomer's results is repeated without ``Pacing``. In a crowd, all are: liars who wait for their trust spoil
    /// more there otherwise.
    func samplesNewcomers(in service: ServiceName) -> Bool {
        context.version.includes(.safeDefaults) && crewSize(in: [service]) < TrustLimits.countedCrew
    }

    /// Whether a vouched client is at work in the service, so that others wait for it.
    func isPresent(_ client: ClientID, in service: ServiceName) -> Bool {
        guard let status = vouched[client] else { return false }
        return status.isPresent(in: service, at: context.now)
            || !context.version.includes(.safeDefaults) && status.oldLogIsExpectedEverywhere(at: context.now)
    }

    /// The comparisons with partners that were vouched for and are now quarantined. They were counted as known answers.
    func withFallenRoots(among partners: [ClientAgreement]) -> Agreement {
        partners.reduce(into: Agreement()) {
            if everVouched.contains($1.client), quarantined.contains($1.client) { $0 += $1.agreement }
        }
    }

    func crew(of service: ServiceName) -> Crew {
        let roots: Set<ClientID> = Set(vouched.keys.filter(isVouched))
        let hasRoot: Bool = roots.contains { isPresent($0, in: service) }
        if relied[service]?.hasRoot != hasRoot {
            relied[service] = (hasRoot, (hasRoot ? earned[service] ?? [] : trusted(for: service)).union(roots))
        }
        return Crew(
            hasRoot: hasRoot, vouched: roots, trusted: relied[service]?.clients ?? [], quarantined: quarantined,
            away: roots.filter { roles[$0]?.node != nil && !isPresent($0, in: service) })
    }

    /// The number of clients that have registered or worked within the last `seconds`. Those that a camp has quarantined stay in it,
    /// so that a minority cannot remove newcomers one by one.
    ///
    /// - Parameter services: a node's volunteer counts only if it works for one of these.
    func crewSize(in services: [ServiceName], within seconds: Int = Limits.presenceSeconds) -> Int {
        let since: Timestamp = context.now.adding(seconds: -seconds)
        let outvoted: Set<ClientID> = contested.intersection(quarantined)
        return outvoted.count + nodes(in: services)
            + seen.count { $0.value.at > since && !quarantined.contains($0.key) }
    }

    /// The number of clients that have asked for work lately.
    func workers(in services: [ServiceName], within seconds: Int = Limits.presenceSeconds) -> Int {
        let since: Timestamp = context.now.adding(seconds: -seconds)
        return nodes(in: services)
            + seen.count { $0.value.isWorker && $0.value.at > since && !quarantined.contains($0.key) }
    }

    /// The number of nodes that confirm one of the services.
    func nodes(in services: [ServiceName]) -> Int {
        roles.count { isVouched($0.key) && $0.value.services.contains(where: services.contains) }
    }

    /// Whether only clients of a camp stand behind a verdict.
    func areContested(_ clients: some Collection<ClientID>) -> Bool {
        !contested.isEmpty && !clients.isEmpty && clients.allSatisfy(contested.contains)
    }

    /// Returns whether the client is newly vouched for.
    func set(_ status: RootStatus, of client: ClientID) throws -> Bool {
        try sql.run("REPLACE INTO root_statuses VALUES(?, ?)", client, StoredRoot(status: status).encoded())
        for service in Array(earned.keys) { earned[service]?.remove(client) }
        let wasVouched: Bool = vouched.removeValue(forKey: client) != nil
        index(root: status, of: client)
        return !wasVouched && status.vouchedAt != nil
    }

    private func index(root status: RootStatus, of client: ClientID) {
        relied = [:]
        if status.vouchedAt != nil { vouched[client] = status }
        roles[client] = status.storedRole?.value
        if status.wasVouched { everVouched.insert(client) } else { everVouched.remove(client) }
        if status.camp == .contested { contested.insert(client) } else { contested.remove(client) }
        if status.camp == .majority { majority.insert(client) } else { majority.remove(client) }
        seen[client] = status.seenAt.map { ($0, status.hasAskedForWork) }
        for service in status.earnedFor { earned[service, default: []].insert(client) }
    }

    func trusted(for service: ServiceName) -> Set<ClientID> { trusted[service] ?? [] }

    /// Returns the services in which the client is newly trusted.
    func set(_ status: TrustStatus, of client: ClientID) throws -> [ServiceName] {
        let gained: [ServiceName] = status.trustedFor.filter { !trusted(for: $0).contains(client) }
        try sql.run("INSERT OR REPLACE INTO trust_statuses VALUES(?, ?)", client, status.encoded())
        quarantined.remove(client)
        for service in Array(trusted.keys) { trusted[service]?.remove(client) }
        index(status, of: client)
        return gained
    }

    private func index(_ status: TrustStatus, of client: ClientID) {
        relied = [:]
        if status.isQuarantined { quarantined.insert(client) }
        for service in status.trustedFor { trusted[service, default: []].insert(client) }
    }
}
