import CheckClient
import Foundation

// Short ways to write a node's answers.

extension Lease {
    init(
        id: String, service: String, grantedAt: Date, deadline: Date, state: String = "open", slow: Bool = false,
        users: [UserReference], maxConnections: Int? = nil, nextParts: [String: Int] = [:]
    ) {
        self.init()
        (self.id, self.service, self.grantedAt, self.deadline) = (id, service, grantedAt, deadline)
        (self.state, self.slow, attempt, remaining) = (state, slow, 1, users.count)
        self.maxConnections = maxConnections.map { UInt32($0) }
        self.users = users.map { user in
            .with {
                ($0.screenName, $0.accountID) = (user.screenName, user.accountID)
                $0.nextPart = nextParts[user.screenName].map { UInt32($0) }
            }
        }
    }
}

extension Grant {
    init(leases: [Lease], requested: Int, cap: Int, outstanding: Int, retryAfterSeconds: Double?) {
        self.init()
        (self.leases, self.requested, granted) = (leases, requested, leases.count)
        (self.cap, self.outstanding, self.retryAfterSeconds) = (cap, outstanding, retryAfterSeconds)
    }
}

extension Receipt {
    init(accepted: Int, rejected: [Rejected] = [], remaining: Int, state: String) {
        self = .with { ($0.accepted, $0.rejected, $0.remaining, $0.state) = (accepted, rejected, remaining, state) }
    }
}

extension Renewal {
    init(deadline: Date) { self = .with { $0.deadline = deadline } }
}

extension OfferedService {
    init(name: String, schema: String = "verdict", platform: String) {
        self = .with { ($0.name, $0.schema, $0.platform) = (name, schema, platform) }
    }
}

extension MemberKey {
    init(http: String, key: String) { self = .with { ($0.http, $0.key) = (http, key) } }
}
