import Foundation
import LocalCluster
import Synchronization

/// Lists of follows on Bluesky, drawn from one pool of accounts, and the count of those that a cluster has accepted.
final class FollowLists: Sendable {
    static let service: String = "followings-bluesky"
    static let usersPerPage: Int = 100
    static let usualPages: Int = 4
    /// A prime, so that any stride visits every account once.
    private static let poolSize: Int = 200_003
    static let pool: [(handle: String, did: String)] = (0..<poolSize).map(LargeShardRun.account)
    private static let entries: [String] = pool.map { #"{"screenName":"\#($0.handle)","accountID":"\#($0.did)"}"# }

    /// Of each list.
    let pages: Int
    let accepted: Atomic<Int> = Atomic(0)

    init(pages: Int = usualPages) { self.pages = pages }

    static func owners(_ numbers: Range<Int>) -> [String] { numbers.map { "owner-\($0).example" } }

    /// The places in the pool of the accounts on one page.
    static func accounts(of owner: Int, page: Int) -> [Int] {
        let stride = 1 + owner * 7919 % (poolSize - 1)
        return (page * usersPerPage..<(page + 1) * usersPerPage).map { (owner + $0 * stride) % poolSize }
    }

    func report(page: Int, of owners: [String]) -> String {
        let rows = owners.map { owner in
            let related = Self.accounts(of: Int(owner.filter(\.isNumber)) ?? 0, page: page).map { Self.entries[$0] }
            return """
                {"screenName":"\(owner)","part":\(page),"complete":\(page + 1 == pages),\
                "related":[\(related.joined(separator: ","))]}
                """
        }
        return #"{"results":[\#(rows.joined(separator: ","))]}"#
    }
}

/// Works on one lease at a time, and reports a page of each of its lists at once. It renews and retries as a volunteer does.
struct FollowsClient {
    private struct Grant: Decodable {
        struct Lease: Decodable {
            struct User: Decodable { let screenName: String }
            let id: String
            let users: [User]
        }
        let leases: [Lease]
    }

    private struct Problem: Decodable { let retryAfterSeconds: Double }

    private static let renewalInterval: Duration = .seconds(20)

    let endpoint: Endpoint
    let token: String
    let lists: FollowLists
    /// The time that the platform takes for the pages of one report.
    var pause: Duration = .zero

    /// Takes leases while `goesOn` says so. It is told whether the last request has found no work.
    func work(while goesOn: (_ wasEmpty: Bool) -> Bool) async throws {
        let connection = try await OperatorConnection(endpoint, token: token)
        defer { connection.abandon() }
        let request = #"{"service":"\#(FollowLists.service)","leaseSeconds":60}"#
        var wasEmpty = false
        // A request is repeated under its key. Otherwise a lease whose answer was lost would block its lists until it expires.
        var key = UUID().uuidString
        while goesOn(wasEmpty) {
            if wasEmpty { try await Task.sleep(for: .seconds(1)) }
            guard let answer = try await post(request, to: "/v1/leases", key: key, connection) else { continue }
            key = UUID().uuidString
            let leases = try JSONDecoder().decode(Grant.self, from: Data(answer.utf8)).leases
            wasEmpty = leases.isEmpty
            for lease in leases { try await report(lease, connection) }
        }
    }

    private func report(_ lease: Grant.Lease, _ connection: OperatorConnection) async throws {
        var renewed = ContinuousClock.now
        for page in 0..<lists.pages {
            try await Task.sleep(for: pause)
            let body = lists.report(page: page, of: lease.users.map(\.screenName))
            var receipt: String?
            while receipt == nil {
                if .now - renewed > Self.renewalInterval, try await renew(lease, connection) { renewed = .now }
                receipt = try await post(body, to: "/v1/leases/\(lease.id)/results", connection)
            }
            guard receipt?.contains(#""rejected":[]"#) == true else {
                throw LocalFailure("a page was rejected: \(receipt ?? "")")
            }
            lists.accepted.add(lease.users.count * FollowLists.usersPerPage, ordering: .relaxed)
        }
    }

    /// Returns whether the lease is renewed. It is gone (410) if its last report was stored, but the answer was lost.
    /// Repeating that report gets the receipt.
    private func renew(_ lease: Grant.Lease, _ connection: OperatorConnection) async throws -> Bool {
        let path = "/v1/leases/\(lease.id)/renew"
        return try await connection.call("POST", path, body: [], expecting: [200, 410, 429, 503, 504]).status == 200
    }

    /// After a refusal that may pass, it waits as long as it is told, and returns `nil`.
    private func post(_ body: String, to path: String, key: String? = nil, _ connection: OperatorConnection)
        async throws -> String?
    {
        let answer = try await connection.call(
            "POST", path, body: Array(body.utf8), idempotencyKey: key, expecting: [200, 429, 503, 504])
        guard answer.status != 200 else { return answer.text }
        let problem = try? JSONDecoder().decode(Problem.self, from: Data(answer.text.utf8))
        try await Task.sleep(for: .seconds((problem?.retryAfterSeconds ?? 1) * .random(in: 1...1.25)))
        return nil
    }
}
