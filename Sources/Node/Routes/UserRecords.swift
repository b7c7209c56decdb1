import Checks
import Coordinator
import HTTPTypes

/// Endpoints for one user: record, events, relations and deletion.
extension Endpoints {
    var userRecords: [Route] {
        [
            Route(
                .get, "/v1/users/{screenName}", "A user's record, now or at a given time", access: .token(.operator),
                query: [QueryParameter("asOf", .time, "verdicts and relations valid then")],
                replies: [.json(200, "The user", .user)],
                problems: [.forbidden, .notFound]
            ) { call in
                let response = try await perform(.user(call.caller, call.screenName(), asOf: call.query.time("asOf")))
                guard case .user(let record) = response else { throw UnexpectedResponse(response: response) }
                return .json { $0.members(of: record) }
            },
            Route(
                .get, "/v1/users/{screenName}/events", "Everything that happened to a user, in order",
                access: .token(.operator), query: [.limit, .cursor],
                replies: [.json(200, "A page of events", .page(of: .event))],
                problems: [.forbidden, .notFound]
            ) { call in
                let response = try await perform(.userEvents(call.caller, call.screenName(), call.page))
                guard case .events(let page) = response else { throw UnexpectedResponse(response: response) }
                return .listing(page.items, next: page.next) { $1.write($0) }
            },
            Route(
                .get, "/v1/users/{screenName}/relations", "Who is in a user's lists, and whose lists contain the user",
                access: .token(.operator),
                query: [
                    QueryParameter("service", .text(.serviceName), "all if not given"),
                    QueryParameter(
                        "direction", .text(.oneOf(RelationDirection.allCases.map(\.rawValue))), "both if not given"),
                    .relationsAsOf, .limit, .cursor,
                ],
                replies: [.json(200, "A page of relations", .page(of: .relation))],
                problems: [.forbidden, .notFound, .conflict]
            ) { call in
                let name = try call.screenName()
                let direction = call.query["direction"].flatMap { RelationDirection(rawValue: $0) }
                let page = try await relations(
                    .relations(call.caller, name, direction, call.query.relationFilter, call.page))
                return .listing(page.items, next: page.next) { $1.write($0, of: name) }
            },
            Route(
                .delete, "/v1/users/{screenName}", "Delete a user and all its data", access: .token(.operator),
                query: [
                    QueryParameter("block", .flag, "true: imports refuse the name from now on, even if it is unknown")
                ],
                replies: [.empty("Deleted, also when it is being checked or only lists contain it")],
                problems: [.forbidden, .notFound, .conflict]
            ) { call in
                _ = try await perform(.deleteUser(call.caller, call.screenName(), block: call.query.flag("block")))
                return .noContent
            },
            Route(
                .delete, "/v1/blocks/{screenName}", "Let imports add a blocked name again", access: .token(.operator),
                replies: [.empty("The name is not blocked")], problems: [.forbidden, .notFound, .conflict]
            ) { call in
                _ = try await perform(
                    .command(call.caller, .graph(.block(call.screenName(), false)), to: .user(call.screenName())))
                return .noContent
            },
        ]
    }

    func relations(_ request: Request) async throws -> Listing<Relation> {
        let response = try await perform(request)
        guard case .relations(let page) = response else { throw UnexpectedResponse(response: response) }
        return page
    }
}
