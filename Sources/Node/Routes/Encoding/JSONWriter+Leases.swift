import Checks

extension JSONWriter {
    /// - Parameter now: decides whether the lease is dead or slow.
    mutating func write(_ lease: LeaseRecord, now: Timestamp) {
        object { $0.members(of: lease, now: now) }
    }

    mutating func members(of lease: LeaseRecord, now: Timestamp) {
        let half = (lease.grantedAt.milliseconds + lease.deadline.milliseconds) / 2
        field("id", lease.id.description)
        field("service", lease.service.text)
        field("grantedAt", time: lease.grantedAt)
        field("deadline", time: lease.deadline)
        field("state", now > lease.deadline ? "dead" : "open")
        field("slow", !lease.reported && now.milliseconds > half)
        field("attempt", lease.attempt)
        field("schema", lease.schema.rawValue)
        field("maxConnections", ifPresent: lease.lists?.maxConnections)
        var nextParts = (lease.lists?.nextParts ?? []).makeIterator()
        array("users") {
            for user in lease.users {
                $0.object {
                    $0.members(of: user)
                    if let part = nextParts.next(), part > 0 { $0.field("nextPart", part) }
                }
            }
        }
        field("remaining", lease.users.count)
    }

    mutating func members(of user: UserReference) {
        field("screenName", user.screenName.folded)
        field("accountID", ifPresent: user.accountID?.text)
    }
}
