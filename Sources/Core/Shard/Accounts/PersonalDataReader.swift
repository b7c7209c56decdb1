import Coding
import ShardMessages
import Values

/// Answers a ``PersonalDataQuery``. It is the reading counterpart of ``DeletingUsers``: whatever a deletion erases must be
/// found here, or in the user's record and events.
struct PersonalDataReader: UsesUsers, UsesTasks, UsesObservations, UsesDatasets, UsesTrust {
    let stores: Stores

    func answer(_ query: PersonalDataQuery) throws -> PersonalDataResult {
        var result = PersonalDataResult()
        switch query {
        case .user(let key):
            result.knownAnswers = try context.configuration.services.compactMap { try knownAnswer(key, in: $0.name) }
            guard let user = try users.find(key) else { break }
            result.isUser = true
            result.names = try CurrentName(stores: stores).allNames(of: user)
            result.profile = try datasets.profiles.profile(of: user.uid) ?? ""
        case .rows(let key, let page):
            guard datasets.isInUse, let user = try users.find(key) else { break }
            let rows = Listing(
                all: try datasets.tables.rows(ofUser: user.uid).map { RowPlace(dataset: $0, number: $1) }, page)
            (result.rows, result.next) = (rows.items, rows.next)
        case .listEntries(let key, let page):
            guard let user = try users.find(key) else { break }
            var reader = StoredListReader(page, in: ListSource(stores: stores))
            result.next = try reader.readLists(of: user)
            result.listEntries = reader.found
        case .listEntriesNaming(let labels, let page):
            var reader = StoredListReader(page, in: ListSource(stores: stores))
            result.next = try reader.readEntries(naming: labels)
            result.listEntries = reader.found
        case .roles(let labels): result.roles = try ReachCalls(stores: stores).roles(of: labels)
        }
        return result
    }

    private func knownAnswer(_ name: ScreenName, in service: ServiceName) throws -> StoredKnownAnswer? {
        guard let known = try trust.known.find(name, in: service) else { return nil }
        let reports: [EventRecord] = try trust.known.tasks(of: known.uid).flatMap { key -> [EventRecord] in
            guard try tasks.table.task(key)?.uid == known.uid, let (bucket, position) = try tasks.status(of: key).bucket
            else { return [] }
            return try observations.allObservations(of: bucket.first, at: position).map { said in
                let verdict = EventRecord.Detail(name: "verdict", value: .text(said.row.verdict.name))
                return EventRecord(
                    at: said.at, kind: "reported", service: service, client: said.client, lease: said.lease,
                    details: [verdict] + said.row.details.traced)
            }
        }
        return StoredKnownAnswer(service: service, answer: known.answer, reports: reports)
    }
}
