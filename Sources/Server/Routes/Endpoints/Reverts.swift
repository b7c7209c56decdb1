import API
import Coordinator
import HTTPServer
import ShardMessages
import Values

/// The origin of a verdict, a client's observations, and reverts.
extension Endpoints {
    var reverts: [Route] {
        [
            Route(custom: RevertClient.self, handler: revertClient),
            Route(ListReverts.self) { operation, call in
                let page = try await call.list(.reverts(of: operation.id))
                return Page(page, Revert.init)
            },
            Route(ShowRevert.self) { operation, call in
                Revert(try await call.run(QueryCall.revert(operation.revert)))
            },
            Route(UndoRevert.self) { operation, call in
                Revert(try await call.run(CommandCall.undoRevert(operation.revert)))
            },
            Route(ShowOrigin.self, handler: origin),
            Route(ListObservations.self) { operation, call in
                let work = ClientWork(
                    client: operation.id, from: operation.from,
                    to: operation.to, lease: operation.lease)
                let page = try await call.list(.observations(work))
                return Page(page, Detailed.init)
            },
        ]
    }

    private func revertClient(_ operation: RevertClient, _ call: Call) async throws -> Answer {
        let (from, to) = (operation.from, operation.to)
        if let from, let to, to < from {
            throw MalformedCall(.invalidFields("to must not be before from.", field: "to"))
        }
        let work = ClientWork(client: operation.id, from: from, to: to)
        guard operation.dryRun else {
            return Answer(202, Revert(try await call.run(CommandCall.revert(work))))
        }
        let counts = try await count(work, for: call)
        let dryRun = RevertDryRun.with {
            $0.client = work.client.description
            $0.dryRun = true
            $0.observations = counts.observations
            $0.users = counts.users
            $0.verdicts = counts.verdicts
            $0.unconfirmed = counts.unconfirmed
        }
        return Answer(200, dryRun)
    }

    private func count(_ work: ClientWork, for call: Call) async throws -> API.WorkCounts {
        let counts: ShardMessages.WorkCounts = try await call.run(WorkCountCall(work: work))
        return .with {
            $0.observations = counts.observations
            $0.users = counts.users
            $0.verdicts = counts.verdicts
            $0.unconfirmed = counts.unconfirmed
        }
    }

    private func origin(_ operation: ShowOrigin, _ call: Call) async throws -> API.VerdictOrigin {
        let name: ScreenName = try await call.run(AccountCall(name: operation.screenName)).key
        let service = targetServices(operation.service).service(on: name.platform)
        let origin: ShardMessages.VerdictOrigin = try await call.run(
            QueryCall.origin(of: name, in: service, asOf: operation.asOf))
        var sources: [API.VerdictOrigin.Source] = []
        for said in origin.observations where origin.verdict?.leases.contains(said.lease) == true {
            var source = API.VerdictOrigin.Source()
            source.client = said.client.description
            source.lease = said.lease.description
            source.at = said.at.date
            source.sameLease = try await count(ClientWork(client: said.client, lease: said.lease), for: call)
            source.sameClient = try await count(ClientWork(client: said.client), for: call)
            sources.append(source)
        }
        return .with {
            $0.screenName = name.withoutVariant.folded
            $0.service = service.text
            $0.verdict = origin.verdict?.verdict.name
            $0.conditional = origin.verdict?.conditional ?? false
            $0.validFrom = origin.verdict?.validFrom.date
            $0.validTo = origin.verdict?.validTo?.date
            $0.sources = sources
            $0.observations = origin.observations.map(Detailed.init)
        }
    }
}

extension Revert {
    fileprivate init(_ record: RevertRecord) {
        self.init()
        id = record.order.id.description
        client = record.order.work.client.description
        state = record.isDone ? "done" : "running"
        from = record.order.work.from?.date
        to = record.order.work.to?.date
        startedAt = record.order.startedAt.date
        undoneAt = record.order.undoneAt?.date
        shards = record.shards
        shardsDone = record.shardsDone
        observations = record.counts.observations
        users = record.counts.users
        verdicts = record.counts.verdicts
        unconfirmed = record.counts.unconfirmed
    }
}
