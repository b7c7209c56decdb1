import ArgumentParser
import CheckClient
import CommandIO
import Values

/// A client as the operator names it: by its id, or by a name that no other client has.
struct ClientArgument: ExpressibleByArgument {
    static let help: ArgumentHelp = ArgumentHelp("The client's id, or its name if that is unique.", valueName: "id")

    let text: String

    init(text: String) { self.text = text }
    init(argument: String) { self.init(text: argument) }

    func id(in cluster: ClusterOptions) async throws -> String {
        if isID { return text }
        guard let id = try await cluster.connected({ try await findID(at: $0) }) else {
            throw CommandFailure("no client has the id or name \(text.shown()); see \(cluster.advice("client list"))")
        }
        return id
    }

    /// `nil` if no client has the name. Anybody can choose any name, so one that several have is refused.
    func findID(at connection: ClusterClient) async throws -> String? {
        if isID { return text }
        var found: [Client] = []
        for try await client in connection.items(of: .clients) {
            let names: [String?] = [client.screenName, client.displayName, client.node]
            if names.contains(where: { $0?.lowercased() == text.lowercased() }) { found.append(client) }
        }
        guard found.count <= 1 else {
            let ids: String = found.prefix(Self.idsShown).map(\.id).joined(separator: ", ")
            throw CommandFailure(
                "\(found.count) clients have the name \(text.shown()); give the id instead, such as \(ids)")
        }
        return found.first?.id
    }

    private static let idsShown: Int = 5

    /// Digits are never taken for a name, or a client could name itself after another one's id.
    private var isID: Bool { text.allSatisfy { $0.isASCII && $0.isNumber } }
}
