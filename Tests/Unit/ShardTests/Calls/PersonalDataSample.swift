import ShardMessages
import Values

enum PersonalDataSample {
    static var queries: [PersonalDataQuery] {
        let labels = AccountLabels(names: [name("a"), Sample.longName], account: AccountID("7"))
        return [.user(name("a")), .roles(of: labels), .roles(of: AccountLabels(names: [], account: nil))]
            + Sample.pages.flatMap { page -> [PersonalDataQuery] in
                [.rows(of: name("a"), page), .listEntries(of: name("a"), page), .listEntriesNaming(labels, page)]
            }
    }

    static var result: PersonalDataResult {
        let mention = Mention(name: name("a"), account: AccountID("7"), at: Sample.moment)
        let known = KnownAnswer(user: UserReference(screenName: name("a")), verdict: .dm)
        var result = PersonalDataResult()
        (result.isUser, result.names, result.profile, result.next) = (true, [name("a")], "{}", [1])
        result.rows = [RowPlace(dataset: DatasetID(rawValue: 1), number: 2)]
        result.knownAnswers = [
            StoredKnownAnswer(
                service: .dmcheck, answer: known, reports: [EventRecord(at: Sample.moment, kind: "reported")])
        ]
        result.listEntries = [
            StoredListEntry(service: .dmcheck, owner: mention, listed: mention, names: [name("b")], relations: [])
        ]
        result.roles = DatasetRole.Kind.allCases.compactMap { kind in
            DatasetName("people").map { DatasetRole(dataset: $0, kind: kind, text: "a") }
        }
        return result
    }
}
