import CheckClient
import CommandIO

import struct Values.ScreenName

/// The users that have only an id. The listings for programs leave them out, because those programs expect names.
enum NamelessUsers {
    /// The prefix that lists them.
    static let prefix: String = ScreenName.idPrefix

    static func count(in listing: Call<Page<UserRow>>, _ client: ClusterClient) async throws -> Int {
        var count: Int = 0
        for try await _ in client.items(of: listing) { count += 1 }
        return count
    }

    /// - Parameter part: what is left out of each, such as "any lists of "; empty for the accounts themselves.
    static func report(leftOut count: Int, part: String = "", _ cluster: ClusterOptions) {
        guard count > 0 else { return }
        Terminal.printError(
            "dmcheck: left out: \(part)\(Wording.count(count, "account")) with only an id, for which no check has found "
                + "a name; see \(cluster.advice("users list --prefix \(prefix)"))")
    }
}
