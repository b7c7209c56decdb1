import API
import Coordinator
import HTTPServer
import ShardMessages
import Tables
import Values

/// Known answers, and what sampling has found.
extension Endpoints {
    package var trust: [Route] {
        [
            Route(AddKnownUsers.self, handler: addKnown),
            Route(ShowTrust.self) { _, call in

                try await call.run(QueryCall.statistics()).totals.trust
            },
            Route(ListClientGroups.self) { _, call in
                try Page(call.page, of: await agreementGroups(for: call), ClientGroup.init)
            },
        ]
    }

    /// Reads the compared clients, as many as the public figures do, and finds the groups among them.
    private func agreementGroups(for call: Call) async throws -> [AgreementGroup] {
        var compared: [ClientRecord] = []
        var page = PageRequest(limit: PublicFigures.clientsPerPage)
        for _ in 0..<PublicFigures.maximumClientPages {
            let listing = try await call.run(ListingCall(.clients(.compared), page))
            compared += listing.items.filter(ClientFilter.compared.includes)
            page.cursor = listing.next
            if page.cursor == nil { break }
        }
        return AgreementGroup.all(among: compared)
    }

    private func addKnown(_ operation: AddKnownUsers, _ call: Call) async throws -> KnownOutcome {
        guard let users = call.json?["users"], users.count <= CommonLimits.usersPerRequest else {
            throw MalformedCall.tooManyUsers
        }
        let registry = try await call.run(RegistryReadCall())
        let services = TargetServices(named: operation.service, in: registry, takingWork: true).all
            .compactMap(registry.service)
        guard let schema = services.first?.schema else { throw Refusal(.unknownService) }
        var known = KnownImport(schema: schema, platforms: services.map(\.platform))
        for (index, row) in users.elements.enumerated() { known.judge(row, line: index + 1) }
        var stored = UserTally()
        for service in services {
            let rows = known.answers.indices.filter { known.answers[$0].user.screenName.platform == service.platform }
            let part: UserTally = try await call.run(AddKnownCall(rows.map { known.answers[$0] }, for: service.name))
            stored.added += part.added
            stored.existing += part.existing
            stored.accountMismatches += part.accountMismatches.map { rows[$0] }
            stored.blocked += part.blocked.map { rows[$0] }
        }
        var tally = ImportOutcome()
        tally.add(known.batch, stored)
        return .with {
            $0.added = tally.added
            $0.existing = tally.existing
            $0.invalidCount = tally.invalidCount
            $0.invalid = tally.invalid
        }
    }
}

/// Validates the rows of `POST /v1/known`.
private struct KnownImport {
    let schema: Values.Service.Schema
    /// The platforms of the services that get the answers.
    let platforms: [Platform]
    var batch = ImportBatch()
    /// One for each valid row of the batch.
    var answers: [KnownAnswer] = []

    mutating func judge(_ row: ParsedJSON, line: Int) {
        let account = row["accountID"]
        guard let name = row["screenName"]?.string, let word = row["verdict"]?.string,
            row.count == (account == nil ? 2 : 3)
        else { return batch.refuse(line, row.text, .malformedRow) }
        guard let verdict = Values.Verdict(name: word), verdict != .unknown, schema.verdicts.contains(verdict)
        else { return batch.refuse(line, word.utf8, .invalidVerdict) }
        if let platform = ScreenName(typed: name)?.platform, !platforms.contains(platform) {
            return batch.refuse(line, name.utf8, .unsuitable)
        }
        if let account, account.kind != .string { return batch.refuse(line, row.text, .malformedRow) }
        batch.judge(name, account?.string ?? "", line: line)
        if let valid = batch.rows.last, valid.line == line {
            answers.append(KnownAnswer(user: valid.user, verdict: verdict))
        }
    }
}

extension API.Reliability {
    init(_ record: ShardMessages.Reliability) {
        self.init()
        compared = record.agreement.compared
        agreed = record.agreement.agreed
        score = record.agreement.share
        knownCompared = record.known.compared
        knownAgreed = record.known.agreed
        disputed = record.disputes
        trusted = !record.trustedFor.isEmpty
        trustedFor = record.trustedFor.map(\.text)
        partners = record.partners.map(Partner.init).sorted { $0.compared > $1.compared }
    }
}

extension API.Reliability.Partner {
    fileprivate init(_ entry: ClientAgreement) {
        self.init()
        client = entry.client.description
        compared = entry.agreement.compared
        agreed = entry.agreement.agreed
    }
}

extension ClientGroup {
    fileprivate init(_ group: AgreementGroup) {
        self.init()
        clients = group.clients.map(\.description)
        quarantined = group.quarantined
        majority = group.isMajority
        invites = group.invites.map { shared in
            .with {
                $0.invite = shared.invite.description
                $0.clients = shared.clients
            }
        }
        (inside.compared, inside.agreed) = (group.inside.compared, group.inside.agreed)
        (outside.compared, outside.agreed) = (group.outside.compared, group.outside.agreed)
    }
}
