import ArgumentParser
import Foundation
import NIOCore
import NIOPosix

/// Measures a real node against baselines on the same machine.
@main
struct Bench: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dmcheck-bench",
        abstract: "Measures a node against raw SQLite and Redis on the same disk, in the same run.",
        discussion: "Scripts/bench calls this; it makes the folder, finds the ports and cleans up."
    )

    @Option(help: "The dmcheck program.")
    var program: String

    @Option(help: "An empty folder on the disk to be measured.")
    var folder: String

    @Option(help: "The node's HTTP port; the next one is its peer port.")
    var port: Int

    @Option(help: "How many users are stored.")
    var users: Int?

    @Option(help: "The redis-server program. Without it, the node is not compared with Redis.")
    var redis: String?

    @Option(help: "The folder of PostgreSQL's programs. Without it, the cluster is not compared with PostgreSQL.")
    var postgres: String?

    @Flag(help: "Measure only throughput and, for one node, the latencies at half load; or use small files.")
    var quick = false

    @Flag(help: "Count the node's instructions for each checked user, with callgrind.")
    var instructions = false

    @Flag(help: "Print the figures as JSON.")
    var json = false

    @Flag(help: "Measure a cluster of three nodes; node I has the port and 10 (I - 1) more.")
    var cluster = false

    @Option(help: "With --cluster: measure the moves of one shard of this size instead, idle and under load.")
    var shardMegabytes: Int?

    @Flag(help: "With --cluster: measure only the reboots of nodes with much data.")
    var reboots = false

    @Option(help: "With --cluster: the data of each rebooted node; \(Limits.rebootMegabytes) by default.")
    var rebootMegabytes: Int?

    @Flag(help: "With --cluster: measure only ten times the clients that it can serve.")
    var overload: Bool = false

    @Flag(help: "With --relations: measure only the cost of follows that arrive page by page.")
    var follows: Bool = false

    @Flag(help: "With --relations: count the instructions for each follow, with callgrind.")
    var valgrind: Bool = false

    @Flag(help: "Compare export and recheck after 2 checks and after 200.")
    var history = false

    @Flag(help: "Measure relations: storing, discovery and reading.")
    var relations = false

    @Flag(help: "Compare throughput with and without sampled trust.")
    var trust = false

    @Flag(help: "Measure dmcheck check against a stand-in for Bluesky.")
    var check = false

    @Flag(help: "Measure adding and exporting a dataset with a row for each user.")
    var dataset = false

    @Flag(help: "Measure a dataset whose graph has two million follows.")
    var graph = false

    @Flag(help: "Time the steps of the cluster's protocols in memory.")
    var protocols: Bool = false

    @Flag(help: "Compare clusters of more nodes and more shards by their processor time.")
    var scale: Bool = false

    @Option(help: "With --scale: a cluster of 3 to 24 nodes, such as 6x104. The others are compared with the first.")
    var shape: [ClusterShape] = []

    @Flag(help: "Take ten million users on one node through import, checks, export, backup and restore.")
    var large: Bool = false

    @Option(help: "With --large: the node's --memory.")
    var memory: Int?

    @Flag(help: "Measure only the baselines.")
    var baselineOnly = false

    func validate() throws {
        let choices = [
            cluster, relations, trust, instructions, check, dataset, graph, history, protocols, scale, large,
            baselineOnly,
        ]
        guard choices.count(where: \.self) <= 1 else {
            throw ValidationError(
                "choose only one of --cluster, --relations, --trust, --instructions, --check, --dataset, --graph, --history, "
                    + "--protocols, --scale, --large and --baseline-only"
            )
        }
        if shardMegabytes != nil, !cluster { throw ValidationError("--shard-megabytes goes with --cluster") }
        if reboots || rebootMegabytes != nil, !cluster || quick || shardMegabytes != nil {
            throw ValidationError(
                "--reboots and --reboot-megabytes go with --cluster, but not with --quick or --shard-megabytes")
        }
        if overload, !cluster || reboots || shardMegabytes != nil {
            throw ValidationError("--overload goes with --cluster, but not with --reboots or --shard-megabytes")
        }
        if !shape.isEmpty, !scale { throw ValidationError("--shape goes with --scale") }
        if memory != nil, !large { throw ValidationError("--memory goes with --large") }
        if follows, !relations { throw ValidationError("--follows goes with --relations") }
        if let rebootMegabytes, rebootMegabytes < 1 { throw ValidationError("--reboot-megabytes must be at least 1") }
        if quick && (trust || instructions || history || graph || protocols || scale || shardMegabytes != nil) {
            throw ValidationError(
                "--quick goes only with the default measurement, --cluster, --relations, --large, --check and --dataset"
            )
        }
        if graph || protocols, users != nil {
            throw ValidationError("this measurement has a fixed size; leave --users out")
        }
        let minimum = relations ? 5000 : 50_000
        if let users, users < minimum {
            throw ValidationError("this measurement needs at least \(minimum) users")
        }
    }

    func run() async throws {
        // The nodes inherit this. The baselines know neither invites nor spot checks. See `Run.hasDefaults`.
        setenv("DMCHECK_PLAYGROUND", "true", 1)
        let clock = ContinuousClock()
        let began = clock.now
        // One thread: the client must leave the node its share of the machine.
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let users = users ?? (instructions ? Limits.countedUsers : dataset && quick ? Limits.quickRows : Limits.users)
        var run = Run(program: program, folder: folder, port: port, users: users, group: group) { text in
            let seconds = Int((clock.now - began).seconds)
            FileHandle.standardError.write(Data("[\(seconds) s] \(text)\n".utf8))
        }
        if baselineOnly {
            print(plain(try run.baseline()), "users/s")
            if let redis {
                print(plain(try await RedisBaseline(run: run, program: redis).measure()), "users/s in Redis")
            }
        } else if let shardMegabytes {
            var measured = MoveRun(run: run, megabytes: shardMegabytes)
            try show(await measured.measure(), .success(()))
        } else if history {
            try show(await HistoryRun(run: run).measure(), .success(()))
        } else if cluster {
            var measured = ClusterRun(run: run)
            var rebooted = RebootRun(run: run, megabytes: rebootMegabytes ?? Limits.rebootMegabytes)
            var overloaded = OverloadRun(run: run, seconds: quick ? 60 : 300)
            let outcome = await outcome {
                if !reboots, !overload { try await measured.measure(postgres: postgres, quick: quick) }
                if overload || !(quick || reboots) { measured.figures += try await overloaded.measure() }
                if !quick, !overload { measured.figures += try await rebooted.measure() }
            }
            try show(measured.figures, outcome)
        } else if relations {
            var measured = RelationsRun(run: run)
            var costs = FollowsRun(run: run)
            let outcome = await outcome {
                try await costs.measure(quick: quick, counts: valgrind)
                if !follows { try await measured.measure(quick: quick) }
            }
            try show(costs.figures + measured.figures, outcome)
        } else if scale {
            var measured = ScaleRun(run: run, shapes: shape.isEmpty ? ClusterShape.usual : shape)
            let outcome = await outcome { try await measured.measure() }
            try show(measured.figures, outcome)
        } else if large {
            var measured = LargeListRun(run: run.part("large", users: self.users ?? 10 * Limits.users), memory: memory)
            let outcome = await outcome { try await measured.measure(quick: quick) }
            try show(measured.figures, outcome)
        } else if instructions {
            try show(await InstructionsRun(run: run).measure(), .success(()))
        } else if check {
            let rows: Int = self.users ?? (quick ? Limits.quickRows : Limits.checkedRows)
            try show(await CheckRun(run: run, rows: rows).measure(), .success(()))
        } else if dataset {
            try show(await DatasetRun(run: run).measure(), .success(()))
        } else if graph {
            try show(await GraphRun(run: run).measure(), .success(()))
        } else if protocols {
            try show(ProtocolsRun().measure(), .success(()))
        } else if trust {
            try show(await TrustRun(run: run).measure(), .success(()))
        } else {
            let outcome = await outcome { try await run.measure(redis: redis, quick: quick) }
            try show(run.figures, outcome)
        }
        try await group.shutdownGracefully()
    }

    private func outcome(_ body: () async throws -> Void) async -> Result<Void, any Error> {
        do {
            return .success(try await body())
        } catch {
            return .failure(error)
        }
    }

    private func show(_ figures: [Figure], _ outcome: Result<Void, any Error>) throws {
        let table = FigureTable(figures: figures)
        if case .failure(let error) = outcome {
            // Show the figures that were measured before the failure.
            FileHandle.standardError.write(Data("\(table.text())\n".utf8))
            throw error
        }
        print(json ? try table.json() : table.text())
    }
}
