import Checks

extension JSONWriter {
    mutating func write(_ item: UserListItem) {
        object {
            $0.members(of: item.user)
            $0.field("state", item.state.rawValue)
            $0.field("priority", (item.lane ?? .normal).name)
            $0.field("attempt", item.attempt)
            if let failure = item.failure { $0.field("reason", failure.name) }
        }
    }

    mutating func members(of record: UserRecord) {
        members(of: record.user)
        field("addedAt", time: record.addedAt)
        field("possiblyRenamed", record.possiblyRenamed)
        array("accountMismatches") {
            for mismatch in record.accountMismatches {
                $0.object {
                    $0.field("accountID", mismatch.account.text)
                    $0.field("client", mismatch.client.description)
                    $0.field("lease", mismatch.lease.description)
                    $0.field("at", time: mismatch.at)
                }
            }
        }
        array("tasks") {
            for task in record.tasks {
                $0.object {
                    $0.field("service", task.service.text)
                    $0.field("state", task.state.rawValue)
                    $0.field("priority", task.lane.name)
                    $0.field("attempt", task.attempt)
                    if let failure = task.failure { $0.field("reason", failure.name) }
                }
            }
        }
        array("verdicts") {
            for verdict in record.verdicts {
                $0.object {
                    $0.field("service", verdict.service.text)
                    $0.field("verdict", verdict.verdict.name)
                    $0.field("conditional", verdict.conditional)
                    $0.field("validFrom", time: verdict.validFrom)
                    $0.field("validTo", orNull: verdict.validTo?.text)
                    $0.strings("clients", verdict.clients.lazy.map(\.description))
                    $0.strings("leases", verdict.leases.lazy.map(\.description))
                }
            }
        }
        field("depth", ifPresent: record.depth)
        array("relations") { for relation in record.relations { $0.write(relation, of: record.user.screenName) } }
    }

    /// A relation as seen from one of its ends.
    mutating func write(_ relation: Relation, of user: ScreenName) {
        let (direction, other): (RelationDirection, _) =
            relation.from == user ? (.out, relation.to) : (.in, relation.from)
        object {
            $0.field("service", relation.service.text)
            $0.field("screenName", other.folded)
            $0.field("direction", direction.rawValue)
            $0.field("validFrom", time: relation.validFrom)
            $0.field("validTo", orNull: relation.validTo?.text)
            $0.field("client", relation.client.description)
            $0.field("lease", relation.lease.description)
        }
    }

    mutating func write(edge relation: Relation) {
        object {
            $0.field("from", relation.from.folded)
            $0.field("to", relation.to.folded)
            $0.field("service", relation.service.text)
            $0.field("validFrom", time: relation.validFrom)
            $0.field("validTo", orNull: relation.validTo?.text)
        }
    }

    mutating func write(_ row: ExportRow) {
        object {
            $0.members(of: row.user)
            $0.field("state", row.state.rawValue)
            $0.field("verdict", orNull: row.verdict?.name)
            $0.field("conditional", row.conditional)
            $0.field("validFrom", orNull: row.validFrom?.text)
            $0.strings("clients", row.clients.lazy.map(\.description))
        }
    }

    mutating func members(of counts: ShardCounts, now: Timestamp) {
        tasks(counts)
        field("possiblyRenamed", counts.possiblyRenamed)
        write("byVerdict", counts.byVerdict)
        field("oldestWaitingSeconds", Self.seconds(since: counts.oldestWaiting, now: now))
        guard let discovery = counts.discovery else { return }
        object("discovery") {
            $0.field("underWay", discovery.underWay)
            $0.field("discovered", discovery.discovered)
            $0.object("leftOut") {
                $0.field("maxDepth", discovery[.maxDepth])
                $0.field("dailyBudget", discovery[.dailyBudget])
                $0.field("alreadyMarked", discovery[.alreadyMarked])
                $0.field("deleted", discovery[.deleted])
            }
        }
    }

    mutating func tasks(_ counts: ShardCounts) {
        field("unmarked", counts.unmarked)
        field("pending", counts.pending)
        field("bucketed", counts.bucketed)
        field("leased", counts.leased)
        field("done", counts.done)
        field("failed", counts.failed)
        field("deleted", counts.deleted)
    }

    /// Seconds since `moment`; 0 if it is `nil`.
    static func seconds(since moment: Timestamp?, now: Timestamp) -> Double {
        guard let moment else { return 0 }
        return Double(max(0, now.milliseconds - moment.milliseconds)) / 1000
    }
}
