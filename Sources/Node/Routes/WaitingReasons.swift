import Checks
import Coordinator

/// Says why the tasks of a service do not move, and what to do about it.
struct WaitingReasons {
    let registry: Registry
    let totals: ShardStatistics

    func counts(of name: ServiceName) -> ShardCounts {
        totals.services.first { $0.service == name }?.counts ?? ShardCounts()
    }

    var all: [String] { totals.services.flatMap { sentences(for: $0.service) } }

    func sentences(for name: ServiceName) -> [String] {
        let counts: ShardCounts = counts(of: name)
        let waiting: Int = counts.pending + counts.bucketed
        guard let service = registry.service(name), waiting > 0 else { return [] }
        if let fault = Self.fault(of: service) { return ["\(Self.accounts(waiting)): \(fault)."] }
        let trust: ServiceTrust = totals.trust.services.first { $0.service == name } ?? ServiceTrust(service: name)
        let others: Int = waiting - trust.awaitingSecond - trust.awaitingThird
        guard counts.leased == 0 || others <= 0 else { return [] }
        var sentences: [String] = []
        if others > 0 {
            sentences.append(
                "\(Self.accounts(others)) in \(name) for a volunteer, and none is checking them now. "
                    + remedy(for: service, accounts: others))
        }
        if trust.awaitingSecond > 0 {
            sentences.append(
                "\(Self.accounts(trust.awaitingSecond)) in \(name) for a second volunteer to confirm a result.")
        }
        if trust.awaitingThird > 0 {
            sentences.append(
                "\(Self.accounts(trust.awaitingThird)) in \(name) for a third volunteer, because two disagree.")
        }
        if others < waiting { sentences.append(Self.howToConfirm(in: service)) }
        return sentences
    }

    /// Why the service grants nothing, and what to do.
    static func fault(of service: Service) -> String? {
        switch service.state {
        case .active: nil
        case .paused: "the service \(service.name) is paused. Run \"dmcheck service resume \(service.name)\""
        case .revoked: "the service \(service.name) is revoked for good. Use \"dmcheck check\" for this question"
        }
    }

    static func accounts(_ count: Int, on platform: Platform? = nil) -> String {
        let place: String = platform.map { " on \($0.definition.title)" } ?? ""
        return count == 1 ? "1 account\(place) waits" : "\(count) accounts\(place) wait"
    }

    /// How to get a volunteer, and what can keep one from the accounts. A command that costs money has a limit.
    func remedy(for service: Service, accounts: Int) -> String {
        let platform: Platform = service.platform
        let cents: Int = accounts * platform.definition.terms.centsPerUser
        let token: String =
            " --checker-token-file FILE --limit \(accounts)\" (\"dmcheck login \(platform)\" writes the file; it costs at most "
            + "\(cents / 100).\(cents % 100 / 10)\(cents % 10) USD\(service.schema == .users ? ", and the accounts in lists count too" : ""))"
        let start: String =
            "Run \"dmcheck work --checker \(platform)" + (platform.definition.terms.needsToken ? token : "\"")
            + ", or hand out the link of \"dmcheck invite create\"."
        guard totals.clients.contains(where: { $0.count > 0 }) else { return start }
        var bars: [String] = ["has given them back lately", "has reported on them", "has an older program"]
        if totals.clients.contains(where: { $0.state == .quarantined && $0.count > 0 }) {
            bars.append("is quarantined (\"dmcheck client list\")")
        }
        let agreeing: Int = service.settings.redundancy
        return start + (agreeing > 1 ? " Each needs \(agreeing) volunteers that agree." : "")
            + " A volunteer that is running may not get them if it \(bars.joined(separator: ", or "))."
    }

    /// What ends the wait of results that do not count alone.
    static func howToConfirm(in service: Service) -> String {
        guard service.settings.trust == .sampled else { return "Hand out the link of \"dmcheck invite create\"." }
        let set: String = "dmcheck service set \(service.name)"
        let networks: String =
            " Volunteers in one network do not confirm each other, unless you run \"\(set) distinctNetworks=false\"."
        return
            "To confirm them, run \"dmcheck work\" as the operator, vouch for a volunteer (\"dmcheck client vouch ID\") "
            + "or invite more. Within an hour of a vouched volunteer's work, only trusted ones confirm."
            + (service.settings.distinctNetworks ? networks : "")
            + " To accept the results as they are, run \"\(set) trust=off\"."
    }
}
