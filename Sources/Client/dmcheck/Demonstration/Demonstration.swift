import ArgumentParser
import CheckClient
import CommandIO
import Foundation
import LocalCheck
import LocalCluster

import enum Values.Platform
import enum Values.Question
import struct Values.ScreenName

/// The work of `Scripts/run` on a new local cluster: adds a file as a dataset, has volunteers check it, shows the
/// outcome and writes the answer table.
struct Demonstration {
    /// The script checks these and chooses their defaults.
    struct Options: ParsableArguments {
        @Option var file = ""
        @Option var service = ""
        @Option var volunteers = 1
        @Option var speed = "1"
        @Flag var kill: Bool = false
        @Flag var liar: Bool = false
    }

    let cluster: ClusterFolder
    let options: Options

    private var service: String { options.service }
    private var isLive: Bool { service == "dmcheck-bluesky" }
    private var isGraph: Bool { ListDirection(service: service) != nil }
    private var question: Question { Question(rawValue: service) ?? .dm }
    /// The demo checker answers for both platforms.
    private var services: [String] { (isLive ? [.bluesky] : Platform.allCases).map { question.service(on: $0).text } }
    private static let dataset: String = "run"
    private static let demoChecker: String = "builtin:demo"
    private var answerTable: String { "\(cluster.path)/answers.csv" }
    /// The run fails after this time without progress. A live run may wait for a whole window of Bluesky's rate limit.
    /// After a kill, a lease whose answer was lost may have to expire.
    private var stalledSeconds: Int { isLive || options.kill ? 330 : 90 }
    /// The stream for progress and paths, which differ between runs. For a graph, standard output gets only the
    /// outcome.
    private var commentary: Int32 { isGraph ? STDERR_FILENO : STDOUT_FILENO }
    private var volunteersFolder: String { DemoCrew.folder(in: cluster) }
    /// Whether the run ends with a check of the guarantees.
    private var isAudited: Bool { options.kill || options.liar }
    /// The console's first page would ask for a sign-in.
    private var clusterPage: String { "\(cluster.node(1).base)/dashboard/cluster" }

    /// Returns the exit status, as `startCluster` does. The volunteers and the nodes are stopped in every case.
    func run(startCluster: () -> Int32) async -> Int32 {
        // The nodes must be stopped even if the reader of the output has gone.
        signal(SIGPIPE, SIG_IGN)
        var status = startCluster()
        if status == 0 {
            status = await runUntilStopped()
            ClusterScripts.stop(cluster.nodes)
        }
        if Terminal.canRewriteLines(of: commentary) { try? say("", to: commentary) }
        return StopRequest.signal.map { 128 + $0 } ?? status
    }

    private func runUntilStopped() async -> Int32 {
        let work = Task {
            // The first node is never killed. Asking only that one keeps failed connections out of the measured times.
            let nodes: [NodeProcess] = options.kill ? [cluster.node(1)] : cluster.members
            let client = try ClusterClient(
                nodes: NodeAddress.list(nodes.map(\.base)),
                credential: Credential(token: Files.lines(cluster.tokenFile).joined()),
                trust: .authority(file: cluster.authority), patienceSeconds: Double(stalledSeconds))
            try await ClusterClient.with(client, demonstrate)
        }
        let watcher = Task {
            while StopRequest.signal == nil { try await Task.sleep(for: .milliseconds(50)) }
            work.cancel()
        }
        defer { watcher.cancel() }
        guard case .failure(let error) = await work.result, !work.isCancelled else { return 0 }
        guard let failure = error as? LocalFailure else {
            Terminal.printError(CommandExit(of: error).standardError)
            return 1
        }
        if !failure.description.isEmpty { Terminal.printError("run: \(failure)") }
        return failure.status
    }

    private func demonstrate(with client: ClusterClient) async throws {
        Terminal.printError("the cluster while it runs: \(clusterPage)")
        if isGraph {
            // With a small maxDepth the outcome would depend on the order of the work. maxConnections skips the few
            // longest lists.
            let change = ServiceChange(settings: ["maxDepth": .integer(100), "maxConnections": .integer(600)])
            for service in services { _ = try await client.send(.setService(service, change)) }
        }
        Terminal.printError("loading \(options.file)")
        var upload = AddDataset(name: Self.dataset)
        upload.ask = question.rawValue
        // The cluster is new, so this only makes the upload safe to repeat.
        upload.replace = true
        let imported: Dataset = try await client.addDataset(upload, file: options.file).value
        if isGraph { try await startCrawl(client) }
        let counts = try await check(client)

        if isLive { try await showVerdicts(client) }
        if !isAudited { try showOutcome(imported, counts) }
        if isGraph { try await showGraph(client) }
        let table = CheckClient.Call.exportDataset(Self.dataset, format: "csv", only: nil, changedSince: nil)
        try await OutputFile(answerTable).write { try await client.save(table, with: $0) }
        if isAudited { try await showAudit(counts, client) } else { try showWhereToLook() }
    }

    /// A dataset's lists discover nobody. Marking its accounts by name makes them the start of a crawl.
    private func startCrawl(_ client: ClusterClient) async throws {
        let users: [ExportedUser] = try await rows(of: .users, client)
        for service in services { try await client.mark(users.map(\.screenName), for: service) }
    }

    /// The counts of all services of the question.
    private func counts(_ client: ClusterClient) async throws -> (sum: Counts, busy: [String]) {
        var (sum, busy): (Counts, [String]) = (Counts(), [])
        for service in services {
            let part: Counts = try await client.send(.counts(service: service))
            for count in [\Counts.pending, \.bucketed, \.leased, \.done, \.failed] {
                sum[keyPath: count] += part[keyPath: count]
            }
            sum.byVerdict.merge(part.byVerdict, uniquingKeysWith: +)
            sum.discovery = part.discovery.map { found in
                .with {
                    ($0.underWay, $0.discovered) = (found.underWay, found.discovered + (sum.discovery?.discovered ?? 0))
                }
            }
            if part.unfinished > 0 { busy.append(service) }
        }
        return (sum, busy)
    }

    // MARK: The volunteers

    /// Lets the volunteers work until nothing is left, and returns the last counts.
    private func check(_ client: ClusterClient) async throws -> Counts {
        let (waiting, busy) = try await self.counts(client)
        guard !busy.isEmpty else { throw LocalFailure("the file has no account on Bluesky; run it without --live") }
        let (marked, count) = (waiting.unfinished, max(options.volunteers, busy.count))
        Terminal.printError("\(count == 1 ? "1 volunteer checks" : "\(count) volunteers check") \(marked) users")
        var crew = try DemoCrew(on: cluster, speed: options.speed)
        defer { crew.stop() }
        let began = ContinuousClock.now
        let invite: String? = options.liar ? try await catchLiar(in: &crew, for: busy, client) : nil
        // Beside a liar, the vouched volunteer is at work already.
        for index in (options.liar ? 2 : 0)..<max(count, options.liar ? busy.count + 2 : 0) {
            try crew.start(
                "v\(index + 1)", for: busy[index % busy.count], checker: isLive ? "bluesky" : Self.demoChecker,
                invite: invite)
        }

        var (moved, nextLine) = ((finished: -1, second: 0), 0)
        var isKillPending: Bool = options.kill
        while true {
            let counts = try await self.counts(client).sum
            let (finished, second) = (counts.done + counts.failed, Int((.now - began).components.seconds))
            // Discovery adds users while the volunteers work.
            let total = isGraph ? finished + counts.unfinished : marked
            if finished != moved.finished { moved = (finished, second) }
            let line = Self.progress(counts, of: total, after: second)
            let isKillDue: Bool = isKillPending && 3 * finished >= total
            // With a kill or a liar, the output must fit a screen however long the job takes.
            let isLineDue: Bool = isAudited ? isKillDue : second >= nextLine
            if Terminal.canRewriteLines(of: commentary) {
                Terminal.progress(line, on: commentary)
            } else if isLineDue || finished == total {
                try say(line, to: commentary)
                nextLine = second + 3
            }
            if isKillDue {
                if Terminal.canRewriteLines(of: commentary) { try say("", to: commentary) }
                guard finished < total else {
                    throw LocalFailure(
                        "the job ended before a node could be killed; give a longer list or a lower --speed")
                }
                try await LeaderKill(cluster: cluster, client: client) { try say($0, to: commentary) }.run()
                isKillPending = false
            }
            if finished >= total, counts.discovery?.underWay ?? 0 == 0 {
                if Terminal.canRewriteLines(of: commentary) { try say("", to: commentary) }
                return counts
            }
            guard crew.isRunning else {
                for line in crew.lastLines { Terminal.printError(line) }
                throw LocalFailure("every volunteer has ended; their logs are in \(volunteersFolder)")
            }
            guard second - moved.second < stalledSeconds else {
                let logs = "\(cluster.path)/n*/log and \(volunteersFolder)/*.log"
                throw LocalFailure("nothing was checked for \(stalledSeconds) s; the logs are \(logs)")
            }
            try await Task.sleep(for: .milliseconds(500))
        }
    }

    /// Lets a vouched volunteer and a liar work alone, until the liar's work is taken back. So the list lasts for that on any
    /// machine. Returns the invite for the others.
    private func catchLiar(in crew: inout DemoCrew, for services: [String], _ client: ClusterClient) async throws
        -> String
    {
        let hour: Int = 3600
        let vouching: Invite = try await client.send(
            .createVouchingInvite(uses: services.count, expiresInSeconds: hour))
        let invite: Invite = try await client.send(.createInvite(uses: options.volunteers + 2, expiresInSeconds: hour))
        for (index, service) in services.enumerated() {
            try crew.start("vouched\(index + 1)", for: service, checker: Self.demoChecker, invite: vouching.invite)
        }
        let liar = Liar(client: client) { try say($0, to: commentary) }
        try crew.start(Liar.name, for: services[0], checker: Self.demoChecker, invite: invite.invite)
        try await liar.waitUntilTrusted()
        try crew.start(Liar.name, for: services[0], checker: Liar.checker)
        try await liar.waitUntilCaught()
        return invite.invite
    }

    private static func progress(_ counts: Counts, of total: Int, after seconds: Int) -> String {
        let checked = counts.done + counts.failed
        let rate = seconds == 0 ? 0 : checked / seconds
        let share = String(format: "%3d", total == 0 ? 100 : 100 * checked / total)
        return "\(share) %  \(checked) of \(total) checked, \(counts.pending + counts.bucketed) waiting, "
            + "\(counts.leased) leased, \(rate) users/s, \(rate == 0 ? "-" : "\((total - checked) / rate)") s left"
    }

    // MARK: The outcome

    private func showOutcome(_ imported: Dataset, _ counts: Counts) throws {
        let verdicts =
            (isGraph ? ["listed", "skipped"] : ["dm", "non_dm", "unknown"]) + ["nonexistent", "protected", "suspended"]
        let duplicates: Int = imported.rows - imported.invalid - imported.accounts
        var rows = [("added", imported.accounts), ("duplicates", duplicates), ("invalid", imported.invalid)]
        if isGraph { rows.append(("discovered", counts.discovery?.discovered ?? 0)) }
        rows.append(("checked", counts.done))
        rows += verdicts.map { ("  \($0)", counts.byVerdict[$0] ?? 0) }
        try show("Outcome", rows + [("failed", counts.failed)])
    }

    /// Fails unless the job has come through the kill and the lies unharmed.
    private func showAudit(_ counts: Counts, _ client: ClusterClient) async throws {
        let dataset: Dataset = try await client.send(.dataset(Self.dataset))
        let audit: LeaseAudit = try await LeaseAudit(askingWith: client, allowsRechecks: options.liar)
        var rows: [(String, String)] = [
            ("answered", "\(dataset.done) of \(dataset.accounts) accounts"),
            ("leased twice", "\(audit.leasedTwice.count) of \(audit.users) accounts"),
        ]
        if audit.leasedAgain > 0, !options.liar {
            rows.append(("handed out again", "\(audit.leasedAgain), after their lease had ended"))
        }
        let wrong: Int = options.liar ? try await wrongVerdicts(among: audit.answered, client) : 0
        if options.liar { rows.append(("wrong verdicts", "\(wrong) of \(audit.answered.count)")) }
        rows += [("made-up verdicts", Wording.tally(counts.byVerdict)), ("the answer table", answerTable)]
        try show("Outcome", rows, width: 18)
        guard dataset.done == dataset.accounts, audit.users >= dataset.accounts else {
            throw LocalFailure("not every account has a stored result; the logs are \(cluster.path)/n*/log")
        }
        guard Double(wrong) <= Liar.toleratedShare * Double(audit.answered.count) else {
            throw LocalFailure("too many verdicts are wrong; the logs are \(cluster.path)/n*/log")
        }
        if let name = audit.leasedTwice.first {
            throw LocalFailure("\(name) was leased twice; the logs are \(cluster.path)/n*/log")
        }
    }

    /// Compares the stored verdicts with the demo checker's. The export lacks the users that have only an id.
    private func wrongVerdicts(among names: Set<String>, _ client: ClusterClient) async throws -> Int {
        var verdicts: [String: String] = [:]
        for user: ExportedUser in try await rows(of: .users, client) { verdicts[user.screenName] = user.verdict }
        for name in names where verdicts[name] == nil {
            verdicts[name] = try await client.send(.user(name)).verdicts.map(\.base).last { $0.validTo == nil }?.verdict
        }
        return names.count { key in
            let leased: String = ScreenName(key)?.withoutVariant.folded ?? key
            return verdicts[key] != DemoChecker.verdict(of: leased).rawValue
        }
    }

    /// Shows the verdicts of the first 30 accounts by name.
    private func showVerdicts(_ client: ClusterClient) async throws {
        let users: [ExportedUser] = try await rows(of: .users, client)
        let first = users.filter { $0.state == "done" }.sorted { $0.screenName < $1.screenName }.prefix(30)
        try show(
            "Who accepts direct messages from anyone (dm)", first.map { ($0.screenName, $0.verdict ?? "") }, width: 32)
    }

    private func showGraph(_ client: ClusterClient) async throws {
        /// Goes from the owner of a list to a user in it.
        struct Edge: Decodable { let from, to: String }
        func mostFrequent(_ names: [String]) -> [(String, Int)] {
            let counts = Dictionary(names.map { ($0, 1) }, uniquingKeysWith: +)
            return counts.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.prefix(10).map { ($0.key, $0.value) }
        }

        for format in [ExportFormat.csv, .graphml] {
            try await export(.relations, format, client).write(to: URL(filePath: "\(cluster.path)/relations.\(format)"))
        }
        let follows = CheckClient.Call.export(.follows, service: nil, format: .graphml, asOf: nil)
        try await OutputFile("\(cluster.path)/follows.graphml").write { try await client.save(follows, with: $0) }
        let edges: [Edge] = try await rows(of: .relations, client)
        let isFollowings = ListDirection(service: service) == .followings
        try show(nil, [("relations", edges.count)])
        try show("Most followers", mostFrequent(edges.map { isFollowings ? $0.to : $0.from }))
        try show("Most followings", mostFrequent(edges.map { isFollowings ? $0.from : $0.to }))
    }

    private func showWhereToLook() throws {
        let (path, names) = (cluster.path, cluster.members.map(\.name).joined(separator: " "))
        let variables =
            "DMCHECK_URL=\(cluster.node(1).base) DMCHECK_CA=\(cluster.authority) DMCHECK_TOKEN_FILE=\(cluster.tokenFile)"
        var rows = isGraph ? [("for Gephi or networkx", "\(path)/follows.graphml")] : []
        rows += [
            ("the nodes' data and logs", "\(path)/n*"),
            ("the volunteers' logs", volunteersFolder),
            ("serve it again", "Scripts/start-node \(names) --dir \(path)"),
            ("then the console", clusterPage),
            ("then the command line", "export \(variables)"),
            ("", "\(NodeProcess.program) dataset show \(Self.dataset)"),
            ("the answer table", answerTable),
        ]
        if !isLive { rows.append(("", "its answers are made up (flag demo); \"dmcheck check FILE\" gets real ones")) }
        try show("Where to look", rows, on: commentary)
    }

    private func export(_ what: ExportContent, _ format: ExportFormat, _ client: ClusterClient) async throws -> Data {
        try await client.export(what, format: format).reduce(into: Data()) { $0 += $1 }
    }

    private func rows<Row: Decodable>(of what: ExportContent, _ client: ClusterClient) async throws -> [Row] {
        try [UInt8](await export(what, .ndjson, client)).lines.map { try JSONCoding.decode(Row.self, from: $0) }
    }

    private func show(
        _ title: String?, _ rows: [(String, some Any)], width: Int = 24, on stream: Int32 = STDOUT_FILENO
    ) throws {
        if let title { try say("\n\(title)", to: stream) }
        for (name, value) in rows {
            try say("  \(name)\(String(repeating: " ", count: max(0, width - name.count))) \(value)", to: stream)
        }
    }

    /// Unlike ``Terminal/output(_:)``, it does not end the program after a failure, because the nodes must be stopped.
    private func say(_ line: String, to stream: Int32) throws {
        guard let fault = Terminal.writeAll(Array("\(line.shown(keepingLines: true))\n".utf8), to: stream) else {
            return
        }
        if fault == EPIPE { throw LocalFailure("", status: 128 + SIGPIPE) }
        throw LocalFailure("cannot write the output: \(String(cString: strerror(fault)).lowercased())")
    }
}
