import ArgumentParser
import CheckClient
import CommandIO

import struct Values.DatasetName
import enum Values.Question

struct UsersCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "users", abstract: "Manage the users to be checked.",
        subcommands: [
            UsersAddCommand.self, Mark.self, List.self, UsersShowCommand.self, RelationsCommand.self,
            OriginCommand.self,
            Delete.self, Unblock.self, MayContact.self, Recheck.self,
        ])

    /// The `--service` and `--priority` options.
    struct Lane: ParsableArguments {
        @Option(help: "The service (default: the one that answers dm on each user's platform).")
        var service: String?

        @Option(help: "normal or urgent.", completion: .list(["normal", "urgent"]))
        var priority: String?
    }

    /// The `--ask` option.
    struct Questions: ParsableArguments {
        @Option(
            name: .customLong("ask"),
            help: ArgumentHelp(
                "dm, followings or followers, with commas; instead of --service (default: dm).", valueName: "questions")
        )
        private var lists: [String] = []

        var ask: String? { lists.commaList }

        func validate(with lane: Lane) throws {
            guard let ask else { return }
            guard lane.service == nil else { throw ValidationError("Give either --ask or --service.") }
            guard Question.list(ask) != nil else {
                throw ValidationError("--ask takes dm, followings and followers, separated by commas.")
            }
        }
    }

    struct Mark: AsyncParsableCommand {
        static let configuration = CommandConfiguration(commandName: "mark", abstract: "Mark users for a check.")

        @Argument(help: "Screen names, handles or addresses of profiles.", transform: TypedName.plain)
        var names: [String] = []

        @Flag(help: "Every user that was never marked for the service.")
        var unmarked = false

        @OptionGroup var questions: Questions
        @OptionGroup var lane: Lane
        @OptionGroup var cluster: ClusterOptions

        func validate() throws {
            try questions.validate(with: lane)
            guard unmarked != !names.isEmpty else {
                throw ValidationError("Give either screen names or --unmarked.")
            }
        }

        func run() async throws {
            let call = Call.mark(
                unmarked ? .unmarked : .names(names), service: lane.service, ask: questions.ask, priority: lane.priority
            )
            try await cluster.show(call, total: "marked", of: \.job) { outcome in
                let unsuitable = (outcome.unsuitable ?? []).map { ("unsuitable", "\($0) (another platform)") }
                return TextTable.facts(
                    [("marked", "\(outcome.marked)"), ("already marked", "\(outcome.already)")]
                        + outcome.unknown.map { ("unknown", $0) } + unsuitable)
            }
        }
    }

    struct Recheck: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "recheck", abstract: "Mark users for another check.")

        @Argument(help: "Screen names, handles or addresses of profiles.", transform: TypedName.plain)
        var names: [String] = []

        @Option(help: ArgumentHelp("Every user whose verdict is older than this: 12h, 30d.", valueName: "age"))
        var olderThan: LengthOfTime?

        @OptionGroup var questions: Questions
        @OptionGroup var lane: Lane
        @OptionGroup var cluster: ClusterOptions

        func validate() throws {
            try questions.validate(with: lane)
            guard (olderThan != nil) != !names.isEmpty else {
                throw ValidationError("Give either screen names or --older-than AGE.")
            }
        }

        private func warnOfCrawls() async {
            guard olderThan != nil else { return }
            let warnings = await CrawlWarnings(cluster: cluster).aboutRecheck(service: lane.service, ask: questions.ask)
            for warning in warnings { Terminal.printError("dmcheck: \(warning)") }
        }

        func run() async throws {
            let wording = try await RecheckWording(
                names: names, ask: questions.ask, service: lane.service, cluster: cluster)
            let call = Call.recheck(
                names.isEmpty ? nil : names, olderThanSeconds: olderThan?.seconds, service: lane.service,
                ask: questions.ask, priority: lane.priority)
            try await cluster.show(call, total: "requeued", of: \.job) { outcome in
                let unsuitable = (outcome.unsuitable ?? []).map { ("unsuitable", "\($0) (another platform)") }
                return TextTable.facts(
                    [wording.fact(queued: outcome.requeued), ("waiting already", "\(outcome.running)")]
                        + outcome.unknown.map { ("unknown", $0) } + unsuitable)
            }
            for note in wording.notes { Terminal.printError("dmcheck: \(note)") }
            await warnOfCrawls()
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(commandName: "list", abstract: "List users.")

        @Option(
            help: "unmarked, pending, bucketed, leased, done or failed.",
            completion: .list(["unmarked", "pending", "bucketed", "leased", "done", "failed"]))
        var state: String?

        @Option(help: "Only names with this prefix; id: for the accounts without a name.", transform: TypedName.prefix)
        var prefix: String?

        @Flag(help: "Only users for which a client has reported a different account id.")
        var possiblyRenamed = false

        @OptionGroup var rows: RowLimit
        @OptionGroup var lane: Lane
        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            var output: ListingOutput<UserRow> = .users(json: cluster.json)
            let leftOut: Int = try await cluster.connected { client in
                var room: Int = rows.limit ?? .max
                room -= try await output.add(listing(prefix: prefix), over: client, limit: room)
                guard prefix == nil, room > 0 else { return 0 }
                // Programs that read the JSON expect names.
                let nameless: Call<Page<UserRow>> = listing(prefix: NamelessUsers.prefix)
                if cluster.json { return try await NamelessUsers.count(in: nameless, client) }
                _ = try await output.add(nameless, over: client, limit: room)
                return 0
            }
            output.end()
            NamelessUsers.report(leftOut: leftOut, cluster)
        }

        private func listing(prefix: String?) -> Call<Page<UserRow>> {
            .users(
                service: lane.service, state: state, priority: lane.priority, prefix: prefix,
                possiblyRenamed: possiblyRenamed)
        }
    }

    struct Delete: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete",
            abstract: "Delete a user with its results, relations, contact dates and notes.",
            discussion: "A person with \"do not contact\" is also blocked, so that no later list offers them.")

        @Argument(help: "The screen name, handle or address of the profile.", transform: TypedName.plain)
        var name: String

        @Flag(help: "Keep the name out of later imports and discoveries.")
        var block = false

        @Flag(help: "Only say which account it would erase.")
        var dryRun: Bool = false

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            guard !dryRun else {
                let owner: Verbatim<NameOwner> = try await cluster.answer(to: .owner(of: name))
                let verb: String = block || owner.value.doNotContact == true ? "delete and block" : "delete"
                let text: String =
                    owner.value.isKnown
                    ? "would \(verb) \(described(owner.value))" : "no account is known under \(name)"
                return try await say(text, owner.json, losses: contacts(of: owner.value)?.losses(isDone: false))
            }
            let owner: Verbatim<NameOwner>?
            do { owner = try await cluster.answer(to: .owner(of: name)) } catch let error as ClientError
                where error.kind == .notFound
            {
                // No account is known under this name.
                owner = nil
            }
            let recorded: AccountContacts? = try await contacts(of: owner?.value)
            let blocks: Bool = block || owner?.value.doNotContact == true || recorded?.doNotContact == true
            let done: Verbatim<Done> = try await cluster.answer(to: .deleteUser(name, block: blocks))
            let text: String = "deleted \(blocks ? "and blocked " : "")\(described(owner?.value))"
            try say(text, owner?.json ?? done.json, losses: recorded?.losses(isDone: true))
            await reportDatasets(namedAfter: owner?.value.screenName ?? name)
        }

        /// A dataset's name is the operator's, so the cluster does not change it.
        private func reportDatasets(namedAfter handle: String) async {
            guard handle.contains("."), let words = DatasetName(words: handle)?.text else { return }
            // The account is deleted, so a failure here is no error.
            let names: [String]? = try? await cluster.connected { client in
                var names: [String] = []
                for try await dataset in client.items(of: .datasets) { names.append(dataset.name) }
                return names
            }
            for name in names ?? [] where "-\(name)-".contains("-\(words)-") {
                Terminal.printError(
                    "dmcheck: the name of the dataset \(name) still holds the handle; to be rid of it, export the dataset, "
                        + "add it under another name, and delete this one")
            }
        }

        private func say(_ text: String, _ json: JSONValue, losses: [String]?) throws {
            Terminal.output(cluster.json ? try json.line : text)
            for loss in losses ?? [] { Terminal.printError("dmcheck: \(loss)") }
        }

        private func contacts(of owner: NameOwner?) async throws -> AccountContacts? {
            guard let id = owner?.accountID else { return nil }
            return try await cluster.answer(to: .contacts(of: id)).value
        }

        private func described(_ owner: NameOwner?) -> String {
            guard let id = owner?.accountID else { return name }
            let seen: String? = owner?.lastSeenAt.map {
                ", last seen as \(owner?.screenName ?? name) at \(Wording.time($0))"
            }
            return "\(name): the account \(id)\(seen ?? ", which no check has seen under a name")"
        }
    }

    struct Unblock: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "unblock", abstract: "Allow a blocked name to be imported again.")

        @Argument(help: "The screen name, handle or address of the profile.", transform: TypedName.plain)
        var name: String

        @OptionGroup var cluster: ClusterOptions

        func run() async throws { try await cluster.perform(.unblockUser(name), "\(name) may be added again") }
    }
}

struct UsersShowCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show", abstract: "Show a user's tasks, verdicts and newest relations.")

    @Argument(help: "The screen name, handle or address of the profile.", transform: TypedName.plain)
    var name: String

    @Option(help: PointInTime.help("Show the state at this time"))
    var asOf: PointInTime?

    @Flag(help: "Everything that happened to the user, in order.")
    var events = false

    @Flag(help: "Everything that users delete would erase, also for an account that is only in others' lists.")
    var all: Bool = false

    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        guard !events || asOf == nil else {
            throw ValidationError("--events shows the whole history; leave --as-of out.")
        }
        guard !all || !events && asOf == nil else {
            throw ValidationError("--all shows the whole history with its events; leave --as-of and --events out.")
        }
    }

    func run() async throws {
        if all {
            try await cluster.connected {
                try await PersonalDataOutput(name: name, client: $0).write(asJSON: cluster.json)
            }
        } else if events {
            try await cluster.list(.userEvents(name), TextTable("TIME", "EVENT", "DETAILS"), Event.cells)
        } else {
            let answer = try await cluster.connected { client in
                let user = try await record(from: client)
                let showsRelations = !cluster.json && user.value.relations?.isEmpty == false
                let place: String? = cluster.json ? nil : await placement(of: user.value, client)
                return (user: user, place: place, lists: showsRelations ? try await client.listDirections() : [:])
            }
            Terminal.output(
                cluster.json ? try answer.user.json.line : text(answer.user.value, in: answer.place, answer.lists))
            if !cluster.json { await explainWaiting(of: answer.user.value) }
            asOf?.explainAsOf(missing: nil)
            guard let missing = answer.user.value.missingShards else { return }
            Terminal.printError(
                "dmcheck: warning: no answer from \(Wording.shards(missing)); relations that are kept there are missing"
            )
        }
    }

    /// Says why the services of the user's unfinished tasks do not move.
    private func explainWaiting(of user: UserRecord) async {
        for task in user.tasks where ["pending", "bucketed"].contains(task.state) {
            let counts: Verbatim<Counts>? = try? await cluster.answer(to: .counts(service: task.service))
            for sentence in counts?.value.waitingFor ?? [] { Terminal.output(cluster.advising(sentence)) }
        }
    }

    private func record(from client: ClusterClient) async throws(ClientError) -> Verbatim<UserRecord> {
        try await client.send(Call.user(name, asOf: asOf?.text, partial: true).verbatim)
    }

    /// The user's shard, with its nodes if the cluster says which they are.
    private func placement(of user: UserRecord, _ client: ClusterClient) async -> String? {
        guard let shard = user.shard else { return nil }
        let view: Cluster? = try? await client.send(Call.cluster())
        guard let view, let nodes = ClusterReport(view).holders(ofShard: shard) else { return shard }
        return "\(shard), on \(nodes)"
    }

    private func text(_ user: UserRecord, in place: String?, _ lists: [String: ListDirection]) -> String {
        var facts = [
            ("name", user.screenName), ("account", user.accountID ?? "-"), ("added", Wording.time(user.addedAt)),
        ]
        if let place { facts.append(("shard", place)) }
        if let name = user.currentName { facts.append(("current name", name)) }
        if let depth = user.depth, depth > 0 { facts.append(("discovered", "at depth \(depth)")) }
        facts += (user.accountMismatches ?? []).map(\.fact)
        if user.accountMismatches?.isEmpty == false {
            facts.append(
                (
                    "",
                    "if that is right: put the name and that id into a file, and run \(cluster.advice("users add FILE --replace-ids"))"
                ))
        }
        facts += user.tasks.map(\.fact) + user.verdicts.map(\.fact)
        var lines = [TextTable.facts(facts.map { (name: $0.0, value: $0.1) })]
        if let relations = user.relations, !relations.isEmpty {
            var table = Relation.table
            lines += [""] + table.lines(relations.map { $0.cells(lists) })
            if relations.count >= 100 {
                lines.append("these are the newest; for all: \(cluster.advice("users relations \(user.screenName)"))")
            }
        }
        return lines.joined(separator: "\n")
    }
}

struct RelationsCommand: AsyncParsableCommand {
    enum Direction: String, ExpressibleByArgument, CaseIterable {
        case out
        case `in`
    }

    static let configuration = CommandConfiguration(
        commandName: "relations", abstract: "List a user's relations.",
        discussion: "Relations that have ended are included. For the current ones only, give --as-of now.")

    @Argument(help: "The screen name, handle or address of the profile.", transform: TypedName.plain)
    var name: String

    @Option(help: "Only the relations of this service.")
    var service: String?

    @Option(help: "out: the users in this user's lists; in: the users whose lists have this user.")
    var direction: Direction?

    @Option(help: PointInTime.help("Only those that were valid at this time"))
    var asOf: PointInTime?

    @OptionGroup var rows: RowLimit
    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        let call = Call.relations(of: name, service: service, direction: direction?.rawValue, asOf: asOf?.text)
        let lists = cluster.json ? [:] : try await cluster.connected { try await $0.listDirections() }
        try await cluster.list(call, limit: rows.limit, Relation.table) { $0.cells(lists) }
        asOf?.explainAsOf(missing: nil)
    }
}

extension ClusterClient {
    /// Which list each service reads, if its setting or its name says so.
    func listDirections() async throws -> [String: ListDirection] {
        var lists: [String: ListDirection] = [:]
        for try await service in items(of: Call<Page<Service>>.services) {
            lists[service.name] =
                service.settings["direction"].flatMap { ListDirection(rawValue: $0.text) }
                ?? ListDirection(service: service.name)
        }
        return lists
    }
}

extension Relation {
    fileprivate static let table = TextTable("RELATION", "NAME", "SERVICE", "FROM", "TO", "CLIENT")

    fileprivate func cells(_ lists: [String: ListDirection]) -> [String] {
        [
            Self.verb(direction, in: lists[service]), screenName, service, Wording.time(validFrom),
            validTo.map(Wording.time) ?? "now",
            client,
        ]
    }

    static func verb(_ direction: String, in list: ListDirection?) -> String {
        let isOwnList = direction == "out"
        guard let list else { return isOwnList ? "lists" : "listed by" }
        return isOwnList == (list == .followings) ? "follows" : "followed by"
    }
}

extension Event {
    /// The cells of a log's table.
    static func cells(_ event: Event) -> [String] {
        [Wording.time(event.at), event.kind, JSONValue.object(event.fields).text]
    }
}

extension Detailed {
    /// The text that follows the verdict; empty without details.
    func detailsText(flags: [String]?) -> String {
        let words = (flags ?? []) + (details.isEmpty ? [] : [JSONValue.object(details).text])
        return words.isEmpty ? "" : " (\(words.joined(separator: " ")))"
    }
}
