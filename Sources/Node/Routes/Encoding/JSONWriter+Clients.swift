import Checks

extension JSONWriter {
    mutating func write(_ client: ClientRecord) {
        object { $0.members(of: client, isOwn: false) }
    }

    /// A client's own record omits whatever would tell it when it was checked.
    mutating func members(of client: ClientRecord, isOwn: Bool) {
        field("id", client.id.description)
        field("screenName", client.screenName)
        field("state", client.state.rawValue)
        field("reason", ifPresent: client.reason)
        field("firstRegisteredAt", time: client.firstRegisteredAt)
        field("lastRegisteredAt", time: client.lastRegisteredAt)
        field("lastAccessAt", time: client.lastAccessAt)
        object("capability") {
            $0.field("usersPerWindow", client.capability.usersPerWindow)
            $0.field("windowSeconds", client.capability.windowSeconds)
            $0.field("maxBuckets", ifPresent: client.capability.maxBuckets)
            if let services = client.capability.services { $0.strings("services", services.lazy.map(\.text)) }
        }
        object("statistics") {
            $0.members(of: client.statistics)
            let agreement = Agreement(compared: client.statistics.judged, agreed: client.statistics.agreeing)
            if !isOwn || !client.isAgreementSecret { $0.field("agreementRate", agreement.share) }
        }
        if !isOwn, let reliability = client.reliability { members(of: reliability) }
    }

    private mutating func members(of statistics: ClientStatistics) {
        field("bucketsAssigned", statistics.bucketsAssigned)
        field("bucketsDone", statistics.bucketsDone)
        field("bucketsDead", statistics.bucketsDead)
        field("bucketsReleased", statistics.bucketsReleased)
        field("bucketsHeld", statistics.bucketsHeld)
        write("usersByVerdict", statistics.usersByVerdict)
        object("faults") {
            $0.field("unassignedUser", statistics.unassignedUser)
            $0.field("notOwnBucket", statistics.notOwnBucket)
            $0.field("unknownBucket", statistics.unknownBucket)
            $0.field("malformed", statistics.malformed)
        }
        field("usersInWindow", statistics.usersInWindow)
    }

    mutating func write(_ name: StaticString, _ counts: [VerdictCount]) {
        object(name) {
            for count in counts {
                $0.key(named: count.verdict.name)
                $0.value(count.count)
            }
        }
    }

    mutating func write(_ event: EventRecord) {
        object {
            $0.field("at", time: event.at)
            $0.field("kind", event.kind)
            $0.field("service", ifPresent: event.service?.text)
            $0.field("client", ifPresent: event.client?.description)
            $0.field("lease", ifPresent: event.lease?.description)
            for detail in event.details {
                $0.key(named: detail.name)
                switch detail.value {
                case .text(let text): $0.value(text)
                case .number(let number): $0.value(number)
                case .flag(let flag): $0.value(flag)
                }
            }
        }
    }
}
