import Checks
import Coordinator
import HTTPTypes

/// Known answers, and what sampling has found.
extension Endpoints {
    var trust: [Route] {
        [
            Route(
                .post, "/v1/known", "Add users whose verdict is known, to measure clients", access: .token(.operator),
                body: .json(KnownImport.schema, limit: HTTPLimits.usersBody),
                replies: [.json(200, "Counts, and the first rows that were not stored", .knownAddition)],
                problems: [.invalidFields, .forbidden, .notFound, .conflict], perform: addKnown),
            Route(
                .get, "/v1/trust", "Trusted clients, and users that wait for confirmation", access: .token(.operator),
                replies: [.json(200, "Totals", .trustTotals)], problems: [.forbidden]
            ) { call in
                let response = try await perform(.statistics(call.caller))
                guard case .statistics(let statistics) = response else { throw UnexpectedResponse(response: response) }
                return .json { $0.members(of: statistics.totals.trust) }
            },
            Route(
                .get, "/v1/trust/groups", "Clients that agree with each other and with nobody else",
                access: .token(.operator), query: [.limit, .cursor],
                replies: [.json(200, "A page of groups", .page(of: .agreementGroup))], problems: [.forbidden]
            ) { call in
                try .listing(all: await agreementGroups(for: call.caller), call.page) { $1.write($0) }
            },
        ]
    }

    /// Reads the clients, as many as the public figures do, and finds the groups among them.
    func agreementGroups(for caller: Caller) async throws -> [AgreementGroup] {
        var compared: [ClientRecord] = []
        var page = PageRequest(limit: PublicFigures.clientsPerPage)
        for _ in 0..<PublicFigures.maximumClientPages {
            let response = try await perform(.clients(caller, page))
            guard case .clients(let listing) = response else { throw UnexpectedResponse(response: response) }
            compared += listing.items.filter { $0.reliability != nil }
            page.cursor = listing.next
            if page.cursor == nil { break }
        }
        return AgreementGroup.all(among: compared)
    }

    @Sendable
    private func addKnown(_ call: Call) async throws -> Answer {
        let fields = try call.fields()
        guard let users = fields.value["users"], users.count <= HTTPLimits.usersPerRequest else {
            throw MalformedCall(.tooLarge("One request may carry \(HTTPLimits.usersPerRequest) users."))
        }
        let service = try await service(fields.service(), for: call.caller)
        var known = KnownImport(service: service)
        for (index, row) in users.elements.enumerated() { known.judge(row, line: index + 1) }
        let response = try await perform(.addKnown(call.caller, known.answers, service.name))
        guard case .added(let stored) = response else { throw UnexpectedResponse(response: response) }
        var tally = ImportTally()
        tally.add(known.batch, stored)
        return .json {
            $0.field("added", stored.added)
            $0.field("existing", stored.existing)
            tally.writeInvalidRows(to: &$0)
        }
    }
}

/// Validates the rows of `POST /v1/known`.
private struct KnownImport {
    let service: Service
    var batch = ImportBatch()
    /// One for each valid row of the batch.
    var answers: [KnownAnswer] = []

    static let schema = JSONSchema.object([
        .optional("service", .string(.serviceName), "dmcheck if not given"),
        .required(
            "users", .array(of: .any(described: .described(as: row)), count: 0...Int.max),
            "at most \(HTTPLimits.usersPerRequest); a row that is wrong is an invalid row"),
    ])

    private static let row = JSONSchema.object([
        .required("screenName", .string(.screenName)),
        .optional("accountID", .string(.accountID), "give it if the other users have one"),
        .required("verdict", .string(.oneOf(Verdict.allCases.filter { $0 != .unknown }.map(\.name)))),
    ])

    mutating func judge(_ row: JSONValue, line: Int) {
        do {
            let fields = try JSONFields(row)
            try fields.refuseUnknown(besides: "screenName", "accountID", "verdict")
            let (name, word) = (try fields.string("screenName"), try fields.string("verdict"))
            guard let verdict = Verdict(name: word), verdict != .unknown, service.schema.verdicts.contains(verdict)
            else { return batch.refuse(line, word.utf8, .invalidVerdict) }
            if let platform = ImportedField.screenName(name)?.platform, platform != service.platform {
                return batch.refuse(line, name.utf8, .unsuitable)
            }
            batch.judge(name, try fields.optionalString("accountID") ?? "", line: line)
            if let valid = batch.rows.last, valid.line == line {
                answers.append(KnownAnswer(user: valid.user, verdict: verdict))
            }
        } catch {
            batch.refuse(line, row.text, .malformedRow)
        }
    }
}

extension JSONWriter {
    mutating func members(of reliability: Reliability) {
        field("invite", ifPresent: reliability.invite?.description)
        guard reliability.agreement.compared > 0 || !reliability.partners.isEmpty else { return }
        object("reliability") {
            $0.field("score", reliability.agreement.share)
            $0.members(of: reliability.agreement)
            $0.field("knownCompared", reliability.known.compared)
            $0.field("knownAgreed", reliability.known.agreed)
            $0.field("disputed", reliability.disputes)
            $0.field("trusted", !reliability.trustedFor.isEmpty)
            $0.strings("trustedFor", reliability.trustedFor.map(\.text))
            $0.write("partners", reliability.partners.sorted { $0.agreement.compared > $1.agreement.compared })
        }
    }

    fileprivate mutating func members(of totals: TrustTotals) {
        members(of: totals.agreement)
        array("services") { json in
            for part in totals.services {
                json.object {
                    $0.field("service", part.service.text)
                    $0.field("trustedClients", part.trustedClients)
                    $0.field("knownUsers", part.knownUsers)
                    $0.field("awaitingSecond", part.awaitingSecond)
                    $0.field("awaitingThird", part.awaitingThird)
                }
            }
        }
        write("leastReliable", totals.leastReliable)
    }

    fileprivate mutating func write(_ group: AgreementGroup) {
        object { json in
            json.strings("clients", group.clients.map(\.description))
            json.field("quarantined", group.quarantined)
            json.object("inside") { $0.members(of: group.inside) }
            json.object("outside") { $0.members(of: group.outside) }
            json.array("invites") { json in
                for shared in group.invites {
                    json.object {
                        $0.field("invite", shared.invite.description)
                        $0.field("clients", shared.clients)
                    }
                }
            }
        }
    }

    private mutating func members(of agreement: Agreement) {
        field("compared", agreement.compared)
        field("agreed", agreement.agreed)
    }

    private mutating func write(_ name: StaticString, _ clients: [ClientAgreement]) {
        array(name) { json in
            for entry in clients {
                json.object {
                    $0.field("client", entry.client.description)
                    $0.members(of: entry.agreement)
                }
            }
        }
    }
}

extension AnswerShape {
    static let reliability = AnswerShape(
        "Reliability", note: "score: agreed / compared; disputed: results that wait for a third client",
        agreement.fields + [
            .always("score", .number), .always("knownCompared", .count), .always("knownAgreed", .count),
            .always("disputed", .count), .always("trusted", .flag), .always("trustedFor", .list(.text)),
            .always("partners", .list(.shape(clientAgreement))),
        ])

    fileprivate static let knownAddition = AnswerShape(
        "KnownAddition", note: "existing: known before; their verdicts were replaced",
        [
            .always("added", .count), .always("existing", .count), .always("invalidCount", .count),
            .always("invalid", .list(.shape(invalidRow))),
        ])

    fileprivate static let trustTotals = AnswerShape(
        "TrustTotals",
        agreement.fields + [
            .always("services", .list(.shape(serviceTrust))), .always("leastReliable", .list(.shape(clientAgreement))),
        ])

    fileprivate static let agreementGroup = AnswerShape(
        "AgreementGroup", note: "inside: comparisons between members; outside: with others and with known answers",
        [
            .always("clients", .list(.text)), .always("quarantined", .count), .always("inside", .shape(agreement)),
            .always("outside", .shape(agreement)), .always("invites", .list(.shape(sharedInvite))),
        ])

    private static let serviceTrust = AnswerShape(
        "ServiceTrust", note: "awaitingSecond: users that wait for a confirmation; awaitingThird: clients disagree",
        [
            .always("service", .text), .always("trustedClients", .count), .always("knownUsers", .count),
            .always("awaitingSecond", .count), .always("awaitingThird", .count),
        ])
    private static let agreement = AnswerShape("Agreement", [.always("compared", .count), .always("agreed", .count)])
    private static let clientAgreement = AnswerShape("ClientAgreement", [.always("client", .text)] + agreement.fields)
    private static let sharedInvite = AnswerShape(
        "SharedInvite", note: "invite: its id", [.always("invite", .text), .always("clients", .count)])
}
