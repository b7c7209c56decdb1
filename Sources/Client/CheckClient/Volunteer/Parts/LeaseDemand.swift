import enum Values.CommonLimits
import struct Values.PlatformTerms

/// How much work a volunteer should lease beside what it holds.
struct LeaseDemand {
    /// A number of leases, and the most users in each.
    typealias Amount = (leases: Int, users: Int?)

    let configuration: VolunteerConfiguration
    let leases: [HeldLease]
    /// The service that is asked next.
    let service: String?
    let isForLists: Bool
    let checker: CheckerHealth
    let cap: Int
    let outlook: Outlook
    let now: Double

    var amount: Amount {
        let isTrial = configuration.triesCheckerFirst && !checker.hasWorked
        return switch configuration.checkerKind {
        case .program, .sequential: isTrial ? trial(of: Limits.usersOfFirstRun) : (leasesForWorkers, nil)
        case .concurrent(let platform): isTrial ? trial(of: platform.usersPerRequest) : amountForPace(of: platform)
        }
    }

    private var active: [HeldLease] { leases.filter { !$0.isUnpromising(for: checker) && !$0.isStranded(now: now) } }

    private func trial(of users: Int) -> Amount {
        (active.allSatisfy(\.isChecked) && leases.count < cap ? 1 : 0, users)
    }

    /// One for each worker that will soon have nothing to do.
    private var leasesForWorkers: Int {
        let active = active
        let supplied = active.count {
            // A single list may take hours.
            !$0.waiting.isEmpty || $0.beingChecked.count > ($0.hasLists ? 0 : Limits.usersBeforeNextLease)
        }
        return max(
            0, min(configuration.workers - supplied, configuration.workers * 2 - active.count, cap - leases.count))
    }

    /// Nothing while the work in hand keeps the pace.
    private func amountForPace(of platform: PlatformTerms) -> Amount {
        let verdicts = leases.reduce(0) { $1.hasLists || $1.isCutOff ? $0 : $0 + $1.waiting.count }
        guard verdicts < CommonLimits.lookupsPerWindow else { return (0, nil) }
        // A service at its cap is asked all the same, since the answer turns to the next one.
        guard !configuration.isAlone else { return (1, nil) }

        let (lists, pages) = readableLists(usersPerPage: platform.usersPerPage)
        let rate = min(configuration.requestsPerSecond ?? .infinity, Limits.plannedRate)
        let neededAtOnce = min(Int(rate * outlook.roundTrip) + 1, platform.requestsInFlight)
        let missingPages = rate * Limits.secondsAhead - pages
        guard missingPages > 0 || lists + verdicts / platform.usersPerRequest < neededAtOnce else { return (0, nil) }
        guard isForLists else { return (1, nil) }

        let perList = max(1, outlook.pagesPerList)
        let users = max(1, Int((rate * Limits.secondsPerLease - pages) / perList))
        // The first lease shows how long the lists are.
        guard outlook.lists > 0 else { return (lists > 0 ? 0 : 1, users) }

        // One request for profiles serves several leases, which have four lists by default.
        let room = cap - leases.count { $0.service == service }
        return (max(1, min(room, Int(missingPages / perList / 4))), users)
    }

    /// The lists that can be read now, and about how many pages they have left.
    private func readableLists(usersPerPage: Int) -> (lists: Int, pages: Double) {
        var (lists, knownPages, unknownLists) = (0, 0, 0)
        for lease in leases where lease.hasLists && !lease.isCutOff {
            for user in lease.waiting + lease.beingChecked.values {
                let list = lease.lists[user.screenName]
                guard list?.position?.notBefore ?? now <= now else { continue }
                lists += 1
                if let list, list.position != nil {
                    knownPages += list.remaining / usersPerPage + 1
                } else {
                    unknownLists += 1
                }
            }
        }
        return (lists, Double(knownPages) + Double(unknownLists) * outlook.pagesPerList)
    }
}
