import ArgumentParser
import CheckClient
import CommandIO
import Foundation
import Node
import Values

struct WorkCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "work", abstract: "Work as a volunteer: take leases, check their users and report the results.",
        discussion: """
            dmcheck work LINK
            dmcheck work
            dmcheck work --url https://HOST:7480 --ca ca.pem --profile me.json
            dmcheck work LINK --checker 'exec:python3 check.py'

            Without a link or an address it works for the node on this machine (--data, DMCHECK_DATA, ./dmcheck-data, \
            or the folder of start --open).
            With an operator's access to the node, the volunteer needs no invite and is vouched for, unless its \
            checker is the demo.

            The profile is the volunteer's identity. It is created if the file does not exist. On SIGTERM or SIGINT, \
            or when its terminal closes, the volunteer reports its results and gives the rest back. After a crash it \
            resumes its leases.

            Checkers:
              bluesky       asks Bluesky. Free, and needs no account.
              x             asks X with your token ("dmcheck login x"). X charges
                            you 0.01 USD a user: give --limit or --limit-per-day.
              builtin:demo  makes its verdicts up, to try things out.
              exec:COMMAND  runs COMMAND with /bin/sh for the users of a lease.
                            It gets only a few until it has succeeded. The users
                            are on its standard input, one JSON object
                            a line: {"screenName": "...", "accountID": "..."},
                            and then the input ends. Results go to its standard
                            output: {"screenName": "...", "verdict": "dm"}, one a
                            line, in any order, at once or at the end. Users that
                            it leaves out are given back. Any exit status except
                            0 is a failure: what was not answered is tried again.
                            A command that hangs is ended. So is one that
                            asks at the terminal.
              http:URL      posts each user as JSON to URL, and expects 200 with
                            one result as JSON; one request at a time for each of
                            --processes. After a 429, it waits for Retry-After.

            Verdicts: dm, non_dm, unknown, nonexistent, protected, suspended. A result may have "flags": \
            ["followingOnly"], or conditional, optedOut, listShort or demo. x and bluesky follow the platform's rate \
            limit. Other checkers get at most 180 users in any 15 minutes, times --speed, shared by all --processes.

            Lists: for a service such as followers or followings, a result is {"screenName": "...", "related": \
            [{"screenName": "..."}, ...]}, or has an "outcome": skipped, protected, suspended, nonexistent or unknown. \
            Your checker is told which list to read, followings or followers: exec gets the variable \
            DMCHECK_DIRECTION, and http the header X-Dmcheck-Direction. Long lists are split for you. X charges for \
            every user in a list, so on X each of them counts toward the limits.
            """)

    @OptionGroup var node: NodeOptions
    @OptionGroup var volunteer: VolunteerOptions

    @Option(
        help: ArgumentHelp(
            "x, bluesky, exec:COMMAND, http:URL or builtin:demo (default: bluesky).",
            valueName: "checker"),
        completion: .list(Platform.allCases.map(\.rawValue) + ["builtin:demo", "exec:", "http:"]))
    var checker: CheckerChoice?

    @Option(help: ArgumentHelp("The token for --checker x.", valueName: "file"), completion: .file())
    var checkerTokenFile: String?

    @Option(help: ArgumentHelp("Look up at most this many users, then end.", valueName: "n"))
    var limit: Int?

    @Option(help: ArgumentHelp("Look up at most this many users in any 24 hours, across restarts.", valueName: "n"))
    var limitPerDay: Int?

    @Option(
        help: ArgumentHelp(
            "Your name on the thanks page, such as 'Anna Müller'. Later runs keep it.", valueName: "name"))
    var displayName: String?

    @Option(help: "The number of leases to work on at the same time; no effect on bluesky.")
    var processes = 1

    @Option(help: "A multiplier for the limit of 180 users in 15 minutes; no effect on x and bluesky.")
    var speed = 1.0

    @Option(
        help:
            "The service to work for (default: dmcheck; with the checker x or bluesky, all services of that platform).")
    var service: String?

    @Option(help: "Which list --service reads. Needed only if its settings and its name do not say.")
    var direction: ListDirection?

    @Flag(
        name: .customLong("by-id"),
        help: "Declare that your own checker looks up by accountID, and keeps list entries without a name.")
    var byID: Bool = false

    @Option(
        help: ArgumentHelp("An operator's token. It is used to vouch for this client.", valueName: "file"),
        completion: .file())
    var tokenFile: String?

    func validate() throws {
        if direction != nil, service == nil { throw ValidationError("--direction needs --service.") }
        try volunteer.validate(with: node)
        if let terms = checker?.platform, terms.needsToken, checkerTokenFile == nil {
            throw ValidationError(
                "--checker \(terms.name) needs --checker-token-file; 'dmcheck login \(terms.name) --client-id ID' writes one."
            )
        }
        if checker?.platform?.needsToken != true, checkerTokenFile != nil {
            throw ValidationError("--checker-token-file is for --checker x.")
        }
        guard limit ?? 1 > 0, limitPerDay ?? 1 > 0 else {
            throw ValidationError("--limit and --limit-per-day must be at least 1.")
        }
        guard (1...Limits.workers).contains(processes) else {
            throw ValidationError("--processes is 1 to \(Limits.workers).")
        }
        guard Limits.speeds.contains(speed) else {
            throw ValidationError("--speed is \(Limits.speeds.lowerBound) to \(Int(Limits.speeds.upperBound)).")
        }
    }

    func run() async throws {
        let environment = ProcessInfo.processInfo.environment
        try confirmCost()
        let access = try await volunteer.open(node)
        let choice: CheckerChoice = checker ?? .platform(.bluesky)
        if let checkerTokenFile { SecretFile.protect(checkerTokenFile) }
        let checker = try choice.checker(environment: environment, tokenFile: checkerTokenFile)
        do {
            try await work(access, with: checker, choice)
        } catch {
            await checker.close()
            throw error
        }
    }

    /// Without a limit, a paying volunteer is asked on a terminal. Elsewhere it is refused.
    private func confirmCost() throws {
        guard let terms = checker?.platform, terms.centsPerUser > 0, limit == nil, limitPerDay == nil else { return }
        let price = String(format: "%.2f USD", Double(terms.centsPerUser) / 100)
        let risk: String =
            "\(terms.platform.definition.title) charges you \(price) for each account that is read, also in a list, and "
            + "nothing limits how many; set a limit with --limit N or --limit-per-day N"
        guard isatty(STDIN_FILENO) == 1, isatty(STDERR_FILENO) == 1 else { throw ValidationError(risk) }
        guard Terminal.agrees(to: "\(risk). Go on without a limit?") else {
            throw CommandFailure("nothing was checked; give --limit N")
        }
    }

    private func work(_ access: VolunteerOptions.Access, with checker: any Checker, _ choice: CheckerChoice)
        async throws
    {
        let platform = choice.platform
        let saved = try savedWork(beside: access.profilePath)
        let client = try access.client(connections: Limits.connections(workers: processes, platform: platform))
        let signals = StopSignals()
        let journal = WorkJournal(json: node.json, centsPerUser: platform?.centsPerUser ?? 0, stop: signals.stop)
        var generator = SystemRandomNumberGenerator()
        var configuration = VolunteerConfiguration(
            workers: processes, speed: speed, service: service,
            keyPrefix: String(UInt64.random(in: .min ... .max, using: &generator), radix: 36),
            seed: .random(in: .min ... .max, using: &generator), saved: saved?.found ?? SavedWork(),
            platform: platform, limit: limit, limitPerDay: limitPerDay, direction: direction)
        if byID || choice == .demo { configuration.isByID = true }
        configuration.triesCheckerFirst = choice != .demo
        configuration.leaseSeconds = Limits.shortLeaseSeconds
        configuration.requestsPerSecond = try platform.map {
            try PlatformAddresses().pace(of: $0.platform)
        }
        let own: OwnCluster? = choice == .demo ? nil : ownCluster
        var invite: String? = access.invite
        if invite == nil {
            // If this fails, the registration says what is wrong.
            invite = try? await own?.invite(for: access.profile.id, at: access.nodes)
        }
        var run = VolunteerRun(
            client: client, profile: access.profile, invite: invite, displayName: displayName, checker: checker,
            configuration: configuration,
            save: { saved?.save($0) ?? true }, tell: journal.note)
        run.reachesPlatformFirst = true
        // Requests for ties and groups are not counted, so a volunteer with a limit makes none.
        if limit == nil, limitPerDay == nil, service == nil {
            run.privateWorker = .beside(checker, client: client, environment: ProcessInfo.processInfo.environment) {
                Terminal.printError("dmcheck: warning: \($0)")
            }
        }
        if let own {
            run.afterRegistering = { [id = access.profile.id] in
                do {
                    try await own.vouch(for: id)
                } catch {
                    Terminal.printError("dmcheck: warning: this volunteer is not vouched for: \(error.inWords)")
                }
            }
        }
        let authority = access.authority
        let outcome = try await ClusterClient.with(client) { [run, id = access.profile.id] client in
            _ = try await authority?.check(client)
            let follower = Task { [stop = signals.stop] in
                let end = await authority?.follow(client)
                if end != nil { stop() }
                return end
            }
            let watcher: Task<Void, Never> = Task { await journal.watchJob(at: client) }
            let confirmations = ConfirmationWatch(of: id, at: client, journal: journal)
            let reminder: Task<Void, Never> = Task { await confirmations.watch() }
            let outcome = await run.run(stops: signals.sequence)
            for task in [watcher, reminder] { task.cancel() }
            follower.cancel()
            if journal.hasReachedLimit { await confirmations.tellIfResultsWait() }
            return await follower.value.map { .failed("\($0)") } ?? outcome
        }
        journal.end()
        if case .failed(let reason) = outcome { throw CommandFailure(reason) }
    }

    private var ownCluster: OwnCluster? {
        OwnCluster(
            urls: node.url, authority: node.ca, tokenFile: tokenFile, environment: ProcessInfo.processInfo.environment,
            folder: volunteer.local.folder, read: { FileManager.default.contents(atPath: $0) })
    }

    /// If the profile's folder is not writable, the volunteer runs without saved state, unless it has a daily limit.
    private func savedWork(beside path: String) throws -> SavedWorkFile? {
        let guardsMoney: Bool = limitPerDay != nil && checker?.platform?.centsPerUser ?? 0 > 0
        do {
            let file = try SavedWorkFile(beside: path, needsWholeCount: guardsMoney)
            if let warning = file.warning { Terminal.printError("dmcheck: warning: \(warning)") }
            return file
        } catch {
            if guardsMoney { throw error }
            guard limitPerDay == nil else {
                throw CommandFailure("cannot write \(path).state, which --limit-per-day needs; give another --profile")
            }
            Terminal.printError("dmcheck: \(error.inWords)")
            return nil
        }
    }
}

extension ListDirection: ExpressibleByArgument {}
