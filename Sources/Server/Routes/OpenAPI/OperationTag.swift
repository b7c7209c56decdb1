import API
import HTTPServer

/// A chapter of the OpenAPI document.
struct OperationTag: Sendable {
    let name: String
    let description: String
    /// The beginnings of its paths, without `/v1`.
    var roots: Set<Substring> = []

    /// A client's calls stand together, whatever their subject.
    static func of(_ route: Route) -> OperationTag {
        if [.registration, .client, .clientOrOperator].contains(route.access) { return client }
        let root: Substring = route.path.text.split(separator: "/").first { $0 != "v1" } ?? ""
        return all.first { $0.roots.contains(root) } ?? pages
    }

    private static let client: OperationTag = OperationTag(
        name: "Client",
        description: "Every call that a client may make. It registers with PUT /v1/clients/{id}, takes work with "
            + "POST /v1/leases, and reports with POST /v1/leases/{lease}/results.")
    private static let pages: OperationTag = OperationTag(
        name: "Pages", description: "The console and the public pages.")

    static let all: [OperationTag] = [
        client,
        OperationTag(
            name: "Datasets", description: "Tables of accounts, with their answers and notes.",
            roots: ["datasets", "dataset-previews", "contacts", "do-not-contact"]),
        OperationTag(
            name: "Users", description: "Adding, marking, reading and deleting accounts without a dataset.",
            roots: ["users", "blocks", "marks", "rechecks", "jobs", "counts", "export"]),
        OperationTag(
            name: "Volunteers", description: "Inviting and judging clients, and taking their work back.",
            roots: ["clients", "invites", "reverts", "trust", "known"]),
        OperationTag(
            name: "Settings", description: "The services, and the settings of the cluster.",
            roots: ["services", "settings"]),
        OperationTag(
            name: "Cluster", description: "Nodes, shards, certificates and backups.",
            roots: ["cluster", "nodes", "shards", "join-tokens", "authority", "backup"]),
        OperationTag(
            name: "Monitoring", description: "Health, statistics and metrics.",
            roots: ["healthz", "readyz", "startupz", "stats", "live-leases", "metrics"]),
        OperationTag(
            name: "Operators", description: "Operators' tokens and sessions.",
            roots: ["operators", "sessions", "sign-in-links"]),
        pages,
    ]
}
