import Checks
import Coordinator
import HTTPTypes

/// Endpoints that lead from a verdict to the clients behind it, and from a client to all that it said.
extension Endpoints {
    var origins: [Route] {
        [
            Route(
                .get, "/v1/users/{screenName}/origin", "Who made a verdict, and how many others they made",
                access: .token(.operator), query: [.service, QueryParameter("asOf", .time, "the verdict valid then")],
                replies: [.json(200, "The verdict and its sources", .origin)],
                problems: [.forbidden, .notFound, .conflict]
            ) { try await origin($0) },
            Route(
                .get, "/v1/clients/{id}/observations", "Everything that a client said, shard by shard",
                access: .token(.operator),
                query: [
                    QueryParameter("from", .time, "inclusive"), QueryParameter("to", .time, "exclusive"),
                    QueryParameter("lease", .text(JSONStringRule("the id of a lease") { LeaseID($0) != nil })), .limit,
                    .cursor,
                ],
                replies: [.json(200, "A page of observations", .page(of: .observation))],
                problems: [.forbidden, .notFound, .conflict]
            ) { call in
                let work = ClientWork(
                    client: try call.client(), from: call.query.time("from"), to: call.query.time("to"),
                    lease: call.query["lease"].flatMap { LeaseID($0) })
                let response = try await perform(.observations(call.caller, work, call.page))
                guard case .observations(let page) = response else { throw UnexpectedResponse(response: response) }
                return .listing(page.items, next: page.next) { $1.write($0) }
            },
        ]
    }

    private func origin(_ call: Call) async throws -> Answer {
        let name = try call.screenName()
        let response = try await perform(
            .query(
                call.caller, .audit(.origin(name, call.query.service, asOf: call.query.time("asOf"))), of: .user(name)))
        guard case .found(.audit(.origin(let origin))) = response else { throw UnexpectedResponse(response: response) }
        var sources: [VerdictSource] = []
        for said in origin.observations where origin.verdict?.leases.contains(said.lease) == true {
            let sameLease = try await count(ClientWork(client: said.client, lease: said.lease), for: call.caller)
            let sameClient = try await count(ClientWork(client: said.client), for: call.caller)
            sources.append(VerdictSource(observation: said, sameLease: sameLease, sameClient: sameClient))
        }
        return .json {
            $0.field("screenName", name.folded)
            $0.field("service", call.query.service.text)
            $0.field("verdict", orNull: origin.verdict?.verdict.name)
            $0.field("conditional", origin.verdict?.conditional ?? false)
            $0.field("validFrom", orNull: origin.verdict?.validFrom.text)
            $0.field("validTo", orNull: origin.verdict?.validTo?.text)
            $0.array("sources") { for source in sources { $0.write(source) } }
            $0.array("observations") { for observation in origin.observations { $0.write(observation) } }
        }
    }
}

/// An observation that made a verdict, with the work that is wrong too if its lease or its client was faulty.
private struct VerdictSource {
    var observation: ObservationItem
    var sameLease: WorkCounts
    var sameClient: WorkCounts
}

extension JSONWriter {
    fileprivate mutating func write(_ source: VerdictSource) {
        object {
            $0.author(of: source.observation)
            $0.object("sameLease") { $0.members(of: source.sameLease) }
            $0.object("sameClient") { $0.members(of: source.sameClient) }
        }
    }

    fileprivate mutating func write(_ item: ObservationItem) {
        object {
            $0.author(of: item)
            $0.field("screenName", item.result.screenName.folded)
            $0.field("service", item.service.text)
            $0.field("verdict", item.result.verdict.name)
            $0.field("followsChecker", item.result.followsChecker)
            $0.field("note", ifPresent: item.result.note)
            $0.field("status", item.status.name)
        }
    }

    private mutating func author(of item: ObservationItem) {
        field("client", item.client.description)
        field("lease", item.lease.description)
        field("at", time: item.at)
    }
}

extension AnswerShape {
    private static let author: [AnswerField] = [
        .always("client", .text), .always("lease", .text), .always("at", .time),
    ]

    fileprivate static let observation = AnswerShape(
        "Observation", note: "status: current if the user's verdict rests on it",
        author + [
            .always("screenName", .text), .always("service", .text), .always("verdict", verdictWords),
            .always("followsChecker", .flag), .sometimes("note", .text),
            .always("status", .words(ObservationItem.Status.allCases.map(\.name))),
        ])

    private static let verdictSource = AnswerShape(
        "VerdictSource", note: "the counts include this observation",
        author + [.always("sameLease", .shape(workCounts)), .always("sameClient", .shape(workCounts))])

    fileprivate static let origin = AnswerShape(
        "Origin",
        [
            .always("screenName", .text), .always("service", .text), .always("verdict", .orNull(verdictWords)),
            .always("conditional", .flag), .always("validFrom", .orNull(.time)), .always("validTo", .orNull(.time)),
            .always("sources", .list(.shape(verdictSource))), .always("observations", .list(.shape(observation))),
        ])
}
