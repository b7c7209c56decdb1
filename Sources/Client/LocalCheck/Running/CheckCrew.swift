import CheckClient
import CommandIO
import Foundation
import Tables
import Values

import struct ShardMessages.DatasetProgress
import enum Values.Platform
import enum Values.Question
import struct Values.ScreenName

/// The volunteers of a check, one for each platform that has work. They use the node's API like any volunteer.
struct CheckCrew: Sendable {
    /// How the work has ended.
    struct Ending: Sendable {
        /// The accounts for which a platform kept failing.
        var failed: Set<String> = []
        /// The platforms where `--limit` is the only possible reason for unchecked accounts.
        var limited: Set<Platform> = []
        /// Why answers are missing, and what to do.
        var remarks: [String] = []
        /// The reason, if no platform could be reached.
        var unreachable: String?
        /// Whether the reading of ties was given up.
        var haveTiesFailed: Bool = false
        /// The unfinished tasks of accounts that were found through `--depth`.
        var unreadLists: Int = 0
    }

    private static let pollInterval: Duration = .milliseconds(100)

    private let plan: CheckPlan
    /// Words that name the column of accounts, so that the user notices a wrong column before it costs time or money.
    private let place: String
    private let socket: String
    private let datasets: [CheckDatasets]
    private let progress: DatasetProgress
    private let platforms: [Platform]

    private var questions: [Question] { plan.source.questions }

    /// - Parameter columns: the headings of the accounts, if they come from a file.
    /// - Throws: if the token for X cannot be used.
    init(
        _ plan: CheckPlan, columns: [String], socket: String, datasets: [CheckDatasets], progress: DatasetProgress
    )
        async throws
    {
        let hasOpenTies: Bool = try await datasets.ties()?.isOpen == true
        self.datasets = datasets
        self.plan = plan
        place = columns.map { " in column \(TableError.quoted($0).shown())" }.joined(separator: " and")
        self.socket = socket
        self.progress = progress
        platforms = Platform.allCases.filter { platform in
            if platform == .bluesky, hasOpenTies { return true }
            return progress.accounts {
                $0.platform == platform && ($0.isWaiting || plan.depth > 0 && !$0.isOtherAccount)
            }
                > 0
                && (!platform.definition.terms.needsToken || plan.source.checkerTokenFile != nil)
        }
        if platforms.contains(where: { $0.definition.terms.needsToken }), let path = plan.source.checkerTokenFile {
            _ = try XTokenFile(path: path).read()
            SecretFile.protect(path)
        }
    }

    private func waiting(on platform: Platform, for question: Question? = nil) -> Int {
        progress.accounts { $0.platform == platform && (question.map($0.waits) ?? $0.isWaiting) }
    }

    // MARK: Cost

    /// Without `--limit`, states the most that each platform can charge, and goes on only if the user agrees.
    func confirmCost() throws {
        guard plan.source.limit == nil else { return }
        for platform in platforms where platform.definition.terms.centsPerUser > 0 { try confirmCost(on: platform) }
    }

    private func confirmCost(on platform: Platform) throws {
        let tokenReads: Int = (plan.source.readsTokenOwner ? 1 : 0) + (plan.source.hasSender(on: .x) ? 1 : 0)
        // For a list, a platform charges for its owner, for each name, and for one extra name that shows that the list
        // is too long.
        let reads: Int = questions.reduce(tokenReads) {
            $0 + waiting(on: platform, for: $1) * ($1 == .dm ? 1 : plan.maxConnections + 2)
        }
        let cost = Cost(
            of: "checking \(waiting(on: platform)) accounts\(place)", reads: reads, on: platform,
            remark: plan.depth > 0 ? ", and with --depth many times that" : "")
        try cost.confirm(canAsk: plan.source.file != "-")
    }

    // MARK: Work

    /// What an earlier run has done, such as "3 accounts are answered"; `nil` if it has done nothing.
    func earlierWork() async throws -> String? {
        let accounts: Int = progress.accounts(where: \.isDone)
        let lists: Int = plan.depth > 0 ? try await finishedLists() : 0
        var parts: [String] = []
        if accounts > 0 { parts.append(accounts == 1 ? "1 account is answered" : "\(accounts) accounts are answered") }
        if lists > 0 { parts.append(lists == 1 ? "1 list is read" : "\(lists) lists are read") }
        return parts.isEmpty ? nil : parts.joined(separator: " and ")
    }

    private func finishedLists() async throws -> Int {
        try await ClusterClient.with(ClusterClient(nodes: [NodeAddress(socket: socket)])) { client in
            var count: Int = 0
            for platform in Platform.allCases {
                for question in questions where question != .dm {
                    count += try await client.counts(of: question.service(on: platform)).byVerdict["listed"] ?? 0
                }
            }
            return count
        }
    }

    /// Returns when nothing is left that the volunteers can do.
    ///
    /// - Parameter seeds: the accounts of the file, which are needed for `--depth` only.
    func work(seeds: () async throws -> [ScreenName]) async throws -> Ending {
        let client = try ClusterClient(nodes: [NodeAddress(socket: socket)])
        var ending: Ending = try await ClusterClient.with(client) { client in
            if plan.depth > 0 { try await startCrawl(from: seeds(), client) }
            let volunteers: [LoneVolunteer] = try platforms.map { try LoneVolunteer($0, plan, socket: socket) }
            let outcomes: [VolunteerOutcome] = try await run(volunteers, client)
            return try await self.ending(of: Array(zip(volunteers, outcomes)), client)
        }
        for platform in Platform.allCases where !platforms.contains(platform) && waiting(on: platform) > 0 {
            ending.remarks.append(platform.tokenAdvice)
        }
        return ending
    }

    /// Lifts the limits that protect a cluster from strangers, and cancels the leases of earlier runs. Call it before
    /// the rows are uploaded, because their buckets are formed as they arrive.
    static func prepare(for plan: CheckPlan, socket: String) async throws {
        try await ClusterClient.with(ClusterClient(nodes: [NodeAddress(socket: socket)])) { client in
            _ = try await client.send(
                .changeSettings(
                    .object([
                        "enrollment": .string("open"), "unreportedUsersPerSource": many,
                        "requestsPerSecondPerClient": .integer(1_000_000),
                        "malfunction": .object(["enabled": .bool(false)]),
                    ])))
            for platform in Platform.allCases {
                for question in plan.source.questions {
                    let change = ServiceChange(settings: settings(for: question, on: platform, plan))
                    _ = try await client.send(.setService(question.service(on: platform).text, change))
                }
            }
            for try await earlier in client.items(of: .clients) where earlier.state != "unregistered" {
                _ = try await client.send(.unregister(earlier.id))
            }
        }
    }

    private static let many: JSONValue = .integer(1_000_000_000)

    private static func settings(for question: Question, on platform: Platform, _ plan: CheckPlan)
        -> [String: JSONValue]
    {
        let terms: PlatformTerms = platform.definition.terms
        // A bucket is a whole number of requests.
        let bucketSize: Int = max(1, CommonLimits.lookupsPerWindow / terms.usersPerRequest) * terms.usersPerRequest
        // A list of millions can take days at X's rate limit.
        var settings: [String: JSONValue] = [
            "maxLeaseSeconds": .integer(7 * 86_400), "coolDownSeconds": .integer(7 * 86_400),
            "maxWaitSeconds": .integer(30 * 86_400), "maxAttempts": .integer(100), "trust": .string("off"),
        ]
        if question == .dm || terms.requestsInFlight > 1 { settings["bucketSize"] = .integer(Int64(bucketSize)) }
        guard question != .dm else { return settings }
        let lists: [JSONValue] = plan.source.questions.filter { $0 != .dm }.map {
            .string($0.service(on: platform).text)
        }
        settings["maxConnections"] = .integer(Int64(plan.maxConnections))
        settings["maxDepth"] = .integer(Int64(plan.depth))
        settings["dailyBudget"] = many
        settings["discoverFor"] = .array(lists)
        return settings
    }

    /// Starts a crawl by marking the file's accounts by name. Lists that are read only for a dataset discover no new
    /// users.
    private func startCrawl(from seeds: [ScreenName], _ client: ClusterClient) async throws {
        for platform in platforms {
            let names: [String] = seeds.filter { $0.platform == platform }.map(\.folded)
            for question in questions where question != .dm {
                try await client.mark(names, for: question.service(on: platform).text)
            }
        }
    }

    /// Runs the volunteers, shows their progress, and stops each when it has nothing left.
    private func run(_ volunteers: [LoneVolunteer], _ client: ClusterClient) async throws -> [VolunteerOutcome] {
        let runs: [Task<VolunteerOutcome, Never>] = volunteers.map { volunteer in Task { await volunteer.run() } }
        var failure: (any Error)?
        do {
            var meter = ProgressMeter(place: place, isQuiet: plan.json)
            while volunteers.contains(where: \.isRunning) {
                var loads: [(LoneVolunteer, Workload)] = []
                for volunteer in volunteers {
                    let load: Workload = try await workload(on: volunteer.platform, client)
                    volunteer.stopIfFinished(load)
                    loads.append((volunteer, load))
                }
                meter.show(loads)
                try await Task.sleep(for: Self.pollInterval)
            }
        } catch {
            failure = error
        }
        Terminal.endProgress()
        for volunteer in volunteers { volunteer.stop() }
        var outcomes: [VolunteerOutcome] = []
        for run in runs { outcomes.append(await run.value) }
        if let failure { throw failure }
        return outcomes
    }

    private func workload(on platform: Platform, _ client: ClusterClient) async throws -> Workload {
        var load = Workload()
        for question in questions {
            let counts: Counts = try await client.counts(of: question.service(on: platform))
            load.add(
                Workload(
                    finished: counts.done + counts.failed, unfinished: counts.unfinished,
                    unfinishedLists: question == .dm ? 0 : counts.unfinished,
                    underWay: counts.leased + (counts.discovery?.underWay ?? 0)))
        }
        // Read the ties after the task counts. A verdict and the task for its ties are stored together, so this order
        // misses no task.
        if platform == .bluesky { load.ties = try await datasets.ties() }
        return load
    }

    private func ending(of runs: [(LoneVolunteer, VolunteerOutcome)], _ client: ClusterClient) async throws -> Ending {
        var ending = Ending()
        var isAnyUsable: Bool = false
        for (volunteer, outcome) in runs {
            let failed: Set<String> = await volunteer.checker.failed
            ending.failed.formUnion(failed)
            if volunteer.haveTiesFailed { ending.haveTiesFailed = true }
            if case .failed(let reason) = outcome {
                let remark: String = "\(volunteer.title): \(reason); run the same command again later"
                ending.remarks.append(remark)
                if failed.isEmpty { ending.unreachable = remark } else { isAnyUsable = true }
            } else {
                isAnyUsable = true
                if volunteer.limit != nil { ending.limited.insert(volunteer.platform) }
                if !failed.isEmpty {
                    ending.remarks.append(
                        "\(volunteer.title) kept failing for some accounts; run the same command again later")
                }
                ending.remarks += volunteer.remarks
            }
            if plan.depth > 0 { ending.unreadLists += try await unreadLists(on: volunteer.platform, client) }
        }
        if isAnyUsable { ending.unreachable = nil }
        return ending
    }

    private func unreadLists(on platform: Platform, _ client: ClusterClient) async throws -> Int {
        var count: Int = 0
        for question in questions where question != .dm {
            count += try await client.counts(of: question.service(on: platform)).unfinished
        }
        return count
    }
}

extension ClusterClient {
    /// Asks twice if necessary, because a request runs out of time while the process is stopped, as by Ctrl-Z.
    fileprivate func counts(of service: ServiceName) async throws -> Counts {
        do {
            return try await send(.counts(service: service.text))
        } catch {
            guard error.isTransient else { throw error }
            return try await send(.counts(service: service.text))
        }
    }

    /// Marks any number of users, in calls that are far below the limit of one.
    package func mark(_ names: [String], for service: String) async throws {
        let perCall: Int = 2000
        for start in stride(from: 0, to: names.count, by: perCall) {
            _ = try await send(.mark(.names(Array(names[start...].prefix(perCall))), service: service))
        }
    }
}

/// The task counts of one or more services.
struct Workload: Sendable {
    /// The accounts whose ties with the senders are needed.
    struct Ties: Sendable {
        let finished: Int
        let unfinished: Int
        let senders: Int
        /// Whether any ties can be read now, or are being read.
        let isOpen: Bool

        func requests(for accounts: Int) -> Double { Double(accounts * senders) / Double(CommonLimits.tiesPerRequest) }
    }

    var finished: Int = 0
    var unfinished: Int = 0
    var unfinishedLists: Int = 0
    /// Tasks that are leased, and names that discovery has not finished.
    var underWay: Int = 0
    var ties: Ties?
    /// The counts of the service that has the most. Each service has one task for an account.
    var accounts: (all: Int, unfinished: Int) = (0, 0)

    /// Adds one service of the same platform.
    mutating func add(_ other: Workload) {
        accounts = (max(accounts.all, other.finished + other.unfinished), max(accounts.unfinished, other.unfinished))
        finished += other.finished
        unfinished += other.unfinished
        unfinishedLists += other.unfinishedLists
        underWay += other.underWay
    }
}
