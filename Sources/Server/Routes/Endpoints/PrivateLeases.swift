import API
import AnswerRules
import Coordinator
import Datasets
import HTTPServer
import ShardMessages
import Values

/// The work of vouched clients: senders, ties and groups.
extension Endpoints {
    /// How long a client waits before it polls again. Most clients are never vouched for, so they poll rarely.
    private static let retrySeconds: (vouched: Double, others: Double) = (1, 10)

    var privateLeases: [Route] {
        [
            Route(RequestPrivateLease.self) { operation, call in
                let (lease, isVouched) = try await work(of: call).take(allGroups: operation.allGroups)
                var grant = PrivateGrant()
                grant.lease = lease.map(PrivateLease.init)
                if lease == nil {
                    grant.retryAfterSeconds = isVouched ? Self.retrySeconds.vouched : Self.retrySeconds.others
                }
                return grant
            },
            Route(ReportPrivateResults.self, handler: takeReport),
        ]
    }

    private func work(of call: Call) async throws -> PrivateWork {
        try await call.run(AuthenticationCall(as: .client))
        guard case .client(let client, _) = call.caller else { throw Refusal.unauthenticated }
        return PrivateWork(access: environment.datasets(for: .node), client: client)
    }

    private func takeReport(_ operation: ReportPrivateResults, _ call: Call) async throws -> Done {
        let work: PrivateWork = try await work(of: call)
        let results: PrivateResults = operation.results
        var report = try PrivateReport(results)
        report.optedOut = results.optedOut
        guard let lease = PrivateLeaseID(operation.lease) else { throw HTTPProblem.leaseGone }
        do {
            if let members = results.members {
                try await work.take(members.compactMap(\.account), ofGroupAt: results.group, under: lease)
            }
            if results.members == nil || report.ending != nil || results.groups != nil {
                try await work.end(lease, with: report)
            }
        } catch let refusal as Refusal where refusal == Refusal(.unknownDataset) {
            throw HTTPProblem.leaseGone
        }
        return Done()
    }
}

extension PrivateLease {
    fileprivate init(_ record: PrivateLeaseRecord) {
        self.init()
        let name: Kind =
            switch record.kind {
            case .senders: .senders
            case .ties: .ties
            case .source: .source
            case .members: .members
            }
        id = record.id.description
        kind = name.rawValue
        deadline = record.deadline.date
        senders = record.senders
        accounts = record.accounts.map(\.text)
        unknownSettings = record.unknownSettings.map(\.text)
        let addresses: [String] = record.groups.map(BlueskyPlatform.address)
        if addresses.count > 1 { sources = addresses } else { source = addresses.first }
        freshSince = record.freshSince?.date
    }
}

extension PrivateReport {
    fileprivate init(_ results: PrivateResults) throws(HTTPProblem) {
        self.init()
        let lists: [(name: String, count: Int?)] = [
            ("senders", results.senders?.count), ("ties", results.ties?.count), ("members", results.members?.count),
        ]
        if let long = lists.first(where: { $0.count ?? 0 > PrivateResults.entries }) {
            throw .invalidFields("\(long.name) has at most \(PrivateResults.entries) entries.", field: long.name)
        }
        senders = results.senders?.map(FoundSender.init) ?? []
        ties = (results.ties ?? []).compactMap { read in
            AccountID(read.accountID).map { AccountTies(account: $0, ties: Ties(read)) }
        }
        ties += (results.failed ?? []).compactMap { AccountID($0) }.map { AccountTies(account: $0, ties: nil) }
        let lone = try DatasetGroup.Finding(
            source: results.source, title: nil, ending: results.ending, fault: results.fault)
        group = lone.kind
        ending = lone.ending
        fault = lone.fault
        guard results.groups?.count ?? 0 <= GroupList.mostGroups else {
            throw .invalidFields("groups has at most \(GroupList.mostGroups) entries.", field: "groups")
        }
        for found in results.groups ?? [] {
            groups.append(try .init(source: found.source, title: found.title, ending: found.ending, fault: found.fault))
        }
    }
}

extension DatasetGroup.Finding {
    fileprivate init(source: String?, title: String?, ending word: String?, fault: String?) throws(HTTPProblem) {
        let kind: AccountGroup.Kind? = source.flatMap(AccountGroup.init(address:)).flatMap {
            $0.platform == .bluesky ? $0.kind : nil
        }
        guard source == nil || kind?.owner.flatMap(onBluesky(id:)) != nil else {
            throw .invalidFields("source must be the address of a group, with the DID of its owner.", field: "source")
        }
        let ending: DatasetGroup.Ending? = word.flatMap(PrivateResults.Ending.init).map {
            switch $0 {
            case .whole: .whole
            case .cutShort: .cutShort
            case .refused: .refused
            }
        }
        self.init(
            kind: kind, title: String((title ?? "").unicodeScalars.prefix(GroupTitles.longestTitle)), ending: ending,
            fault: String((fault ?? "").unicodeScalars.prefix(PrivateResults.faultLength)))
    }
}

extension FoundSender {
    package init(_ result: PrivateResults.Sender) {
        let state: Sender.State =
            switch PrivateResults.Sender.State(rawValue: result.state) {
            case .active: .active
            case .suspended: .suspended
            case .optedOut: .optedOut
            case .missing, nil: .missing
            }
        self.init(
            state: state, id: result.accountID.flatMap(onBluesky(id:)),
            name: result.currentName.flatMap(onBluesky(name:)))
    }
}

extension Ties {
    fileprivate init(_ result: PrivateResults.Ties) {
        func bits(_ positions: [Int]) -> Int { positions.reduce(0) { $0 | 1 << $1 } }
        self.init(
            followsSenders: bits(result.follows), followedBySenders: bits(result.followedBy),
            blocks: bits(result.blocked), acceptsFollowed: result.acceptsFollowed)
    }
}

extension PrivateResults.Member {
    /// `nil` unless it is an account on Bluesky.
    fileprivate var account: NamedAccount? {
        onBluesky(id: accountID).map {
            NamedAccount(screenName: currentName.flatMap(onBluesky(name:)) ?? ScreenName(id: $0), accountID: $0)
        }
    }
}

private func onBluesky(id: String) -> AccountID? { AccountID(id).flatMap { $0.platform == .bluesky ? $0 : nil } }

private func onBluesky(name: String) -> ScreenName? {
    ScreenName(name).flatMap { $0.platform == .bluesky && !$0.isID ? $0 : nil }
}
