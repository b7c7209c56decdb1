import CheckClient

/// Decides when `node remove --wait` is complete.
///
/// A member list without the name proves nothing. It may come from a node that is behind and has never heard of the member,
/// or the member may have restarted under another name. So the member is followed by its id and key, and only a list from
/// after the start of the removal counts.
package struct NodeRemoval: Sendable {
    private let name: String
    private let id: String?
    private let key: MemberKey?
    /// The registry's version before the removal.
    private let version: Int
    /// The certificate authority and the members' keys before the removal.
    private let authority: Authority?
    private var revokesCaller: Bool = false

    package init(of name: String, in view: Cluster, authority: Authority?) {
        self.name = name
        self.authority = authority
        version = view.version
        id = view.members.first { $0.name == name }?.id
        // Both lists are sorted by member id. The address alone is ambiguous: a replacement has that of the dead member.
        let keys: [MemberKey] = authority?.members ?? []
        let isSameList: Bool = view.members.map(\.http) == keys.map(\.http)
        key = isSameList ? zip(view.members, keys).first { $0.0.name == name }?.1 : nil
    }

    init(of name: String, asking client: ClusterClient) async throws {
        let view: Cluster = try await client.view().value
        self.init(of: name, in: view, authority: try? await client.send(.authority))
        for try await found in client.items(of: Call<Page<Operator>>.operators) where found.node == name {
            revokesCaller = client.credential?.id == "op-\(found.name)"
        }
    }

    var knowsMember: Bool { id != nil }

    /// Describes what is left to do according to one node; `nil` if the removal is complete.
    package func remainingWork(in view: Cluster) -> String? {
        guard let member = view.members.first(where: { $0.id == id }) else {
            return view.version >= version ? nil : "the node that answers has an outdated member list"
        }
        return ClusterReport(view).holdings(of: member.name) ?? "\(member.name) is still a member"
    }

    /// Whether these answers to `GET /authority` show the removal. They have no version, but every removal replaces the
    /// certificate. Most of them must agree, because a node that is far behind has another certificate too.
    package func isConfirmed(by answers: [Authority]) -> Bool {
        guard let key else { return false }
        let confirmations: Int = answers.count { answer in
            answer.certificate != authority?.certificate && !answer.members.contains { $0.key == key.key }
        }
        return 2 * confirmations > answers.count
    }

    func remainingWork(asking client: ClusterClient) async throws(ClientError) -> String? {
        do throws(ClientError) {
            let view: Cluster = try await client.view().value
            // A removed node is in a minority until it exits, and still lists itself.
            if view.minority == true, await isConfirmedByOthers(client) { return nil }
            return remainingWork(in: view)
        } catch {
            if revokesCaller, error.kind == .unauthenticated {
                // Another operator may have revoked the token before the removal did.
                let members: [MemberKey] = (try? await client.send(.authority).members) ?? []
                guard members.contains(where: { $0.key == key?.key }) else { return nil }
                return await isConfirmedByOthers(client) ? nil : "\(name) is still a member"
            }
            guard error.isTransient, await isConfirmedByOthers(client) else { throw error }
            return nil
        }
    }

    private func isConfirmedByOthers(_ client: ClusterClient) async -> Bool {
        isConfirmed(by: await client.authorities(accordingTo: authority?.members.filter { $0 != key } ?? []))
    }
}
