import Coordinator
import CrawlModel
import HashRing
import PlantedFaults
import ShardMessages

/// The description of a simulated run: a cluster, a workload and a mix of failures.
///
/// The invariants are checked throughout the run, and again after the failures have ended and the cluster has settled.
package struct Scenario {
    package var nodes = 1
    package var volunteers = 6
    package var users = 400
    package var shards = 4
    /// The replicas, the zones and the weights. The run sets the rest.
    package var design = ClusterDesign()
    /// How often an operator pins a random shard to a random node, before the work begins.
    package var pins = 0
    package var replaceAfterSeconds = 60
    /// The number of agreeing observations needed for a verdict.
    package var redundancy = 1
    /// Whether verdicts are confirmed by sampling. The first volunteer then lies about every user.
    package var samplesTrust = false
    /// Whether an operator vouches for the second volunteer and takes that back, over and over.
    package var vouches = false
    /// Whether lists are reported, users discovered and liars reverted, next to the other work.
    package var crawls = false
    /// Whether datasets are added, replaced, exported, rechecked and deleted, next to the other work.
    package var hasDatasets = false
    /// Whether datasets with terms meet orders, spot checks and reverts, next to the other work.
    package var hasTerms: Bool = false
    /// Whether accounts change their names during a crawl, next to the other work.
    package var hasAccounts = false
    /// Whether a liar's lists are reverted and restored, next to the other work.
    package var hasInventions = false
    /// Whether an organiser keeps datasets with senders, groups and notes, next to the other work.
    package var hasOutreach: Bool = false
    /// Whether the outreach leaves abandoned private leases to expire. Otherwise it replaces their volunteers.
    package var waitsForDeadlines: Bool = false
    /// The duration of the phase with new work and failures.
    package var length = Duration.seconds(60)
    package var failures = FailureMix()
    /// The membership changes made during the run.
    package var changes: [NodeOperator.Task] = []
    package var latencies = Latencies()
    /// What a node's logs keep for absent replicas. This is so little that most returning nodes need snapshots.
    package var keptLogBytes: Int = 2_000
    /// How long the cluster may take to serve again after all failures are repaired.
    package var recovery = Duration.seconds(30)
    /// How long the remaining work may take to finish.
    package var settling = Duration.seconds(300)
    /// A volunteer unregisters in one of this many steps.
    package var unregisterOneIn = 200
    /// A volunteer abandons one of this many leases after a few renewals.
    package var abandonOneIn = 12
    /// Whether the service's leases are long, and the volunteers ask for short and small ones.
    package var asksForShortLeases: Bool = false
    /// The bug planted in the cluster.
    package var fault: PlantedFault?
    /// Whether every peer message is encoded and decoded on its way.
    package var encodesMessages = false

    package var trace: Trace?
    package var fingerprint: Fingerprint?

    package init() {}

    /// Runs the scenario. Equal seeds give equal results.
    package func run(seed: UInt64) throws -> Result {
        let run = try ScenarioRun(self, seed: seed)
        try run.prepare()
        try run.work()
        try run.settle()
        return try run.result()
    }

    package struct Result {
        package var violations: [String]
        package var counters: RunCounters
        /// The snapshots and elections from the beginning of the work until the cluster had settled.
        package var cost: (snapshots: Int, elections: Int)
        package var entries: Int
        package var grants: Int
        package var reports: Int
        package var unfinished: Int
        package var steps: Int
        package var time: Duration
    }
}

/// Counts of what happened in a run. Tests use them to check that a scenario exercises what it should.
package struct RunCounters: Hashable, Sendable {
    /// Copies of a shard's file that were started.
    package var copies = 0
    /// Snapshot transfers that were started.
    package var transfers = 0
    /// Terms in which a replica voted for itself, also because a leadership was handed over.
    package var elections: Int = 0
    /// How often nodes were killed because the status said that the cluster survives it.
    package var promisesTried: Int = 0
    /// The same for whole zones.
    package var zonePromisesTried = 0
    /// Requests that were forwarded.
    package var forwardedCalls = 0
    package var crashes = 0
    /// Failures aimed at the node that led the most groups.
    package var leaderFailures = 0
    /// Nodes that joined.
    package var joins = 0
    /// Nodes that were removed.
    package var removals = 0
    /// Failed disk writes. Each ended a process or prevented its start.
    package var failedWrites = 0
    /// Nodes whose files were damaged.
    package var damages = 0
    /// Calls that volunteers made without the right to do so.
    package var forbiddenCalls = 0
    /// Volunteers that sampled trust has quarantined.
    package var quarantines = 0
    /// Orders to vouch for a volunteer, or to take that back, that were carried out.
    package var vouchings = 0
    /// Exports of datasets that were read to their end and compared.
    package var exports = 0
    /// Uploads that were given up, with or without a word to the catalog.
    package var abandonedUploads = 0
    /// Datasets and uploads that the catalog has dropped.
    package var droppedDatasets = 0
    /// Steps after which the datasets were held to their terms, and the orders were looked for.
    package var termSteps: Int = 0
    package var outreach = OutreachRecord.Tally()

    init() {}
}

// MARK: Standard scenarios

extension Scenario {
    /// One node, which crashes now and then.
    package static var oneNode: Scenario {
        var scenario = Scenario()
        scenario.failures.crash = 1
        scenario.failures.interval = 3_000...12_000
        return scenario
    }

    /// One node that never restarts, and volunteers that abandon half of their leases after some renewals.
    package static var silence: Scenario {
        var scenario = Scenario()
        scenario.abandonOneIn = 2
        scenario.length = .seconds(40)
        return scenario
    }

    /// Three nodes without failures.
    package static var quiet: Scenario {
        var scenario = Scenario()
        scenario.nodes = 3
        scenario.length = .seconds(30)
        scenario.keptLogBytes = ClusterDesign().keptLogBytes
        return scenario
    }

    /// Three nodes, of which one, two or all crash.
    package static var crashes: Scenario {
        var scenario = Scenario()
        scenario.nodes = 3
        scenario.length = .seconds(40)
        scenario.failures.crash = 8
        scenario.failures.crashOfMajority = 2
        scenario.failures.crashOfAll = 1
        scenario.failures.slowDisk = 2
        return scenario
    }

    /// The same with logs that keep all that a node misses.
    package static var shortAbsences: Scenario {
        var scenario = Scenario.crashes
        scenario.keptLogBytes = ClusterDesign().keptLogBytes
        scenario.failures.crashOfLeader = 3
        scenario.failures.partition = 2
        scenario.failures.pause = 2
        return scenario
    }

    /// Three nodes with network partitions and paused processes.
    package static var partitions: Scenario {
        var scenario = Scenario()
        scenario.nodes = 3
        scenario.length = .seconds(40)
        scenario.failures.partition = 4
        scenario.failures.pause = 2
        scenario.failures.datagramLoss = 1
        return scenario
    }

    /// Three nodes. The one that leads the most groups is repeatedly crashed, paused or isolated.
    package static var leaders: Scenario {
        var scenario = Scenario()
        scenario.nodes = 3
        scenario.length = .seconds(40)
        scenario.failures.crashOfLeader = 2
        scenario.failures.pauseOfLeader = 2
        scenario.failures.isolationOfLeader = 3
        return scenario
    }

    /// Short leases while leaders change. The volunteers often fall silent and come back late, like laptops that sleep.
    package static var shortLeases: Scenario {
        var scenario = Scenario.leaders
        (scenario.asksForShortLeases, scenario.encodesMessages) = (true, true)
        scenario.abandonOneIn = 4
        scenario.failures.crashOfAll = 1
        scenario.failures.misconduct = 2
        return scenario
    }

    /// Volunteers that often unregister and register again, while short partitions cause changes of leader.
    package static var comingsAndGoings: Scenario {
        var scenario = Scenario.partitions
        scenario.length = .seconds(30)
        scenario.settling = .seconds(60)
        scenario.volunteers = 10
        scenario.unregisterOneIn = 8
        scenario.failures.interval = 300...1_500
        scenario.failures.partition = 6
        scenario.failures.crash = 1
        return scenario
    }

    /// Three nodes whose clocks jump and drift.
    package static var clocks: Scenario {
        var scenario = Scenario()
        scenario.nodes = 3
        scenario.length = .seconds(40)
        scenario.failures.clockJump = 3
        scenario.failures.clockDrift = 1
        scenario.failures.crash = 1
        return scenario
    }

    /// Any or all clocks are far ahead or behind for a while, also during crashes and partitions.
    package static func wrongDates(nodes: Int) -> Scenario {
        var scenario = Scenario()
        scenario.nodes = nodes
        scenario.length = .seconds(40)
        scenario.failures.wrongDate = 4
        scenario.failures.crash = 1
        scenario.failures.pause = 1
        scenario.failures.partition = nodes > 1 ? 1 : 0
        return scenario
    }

    /// Three nodes with full disks, write errors and damaged files. A node that refuses to start is replaced.
    package static var disks: Scenario {
        var scenario = Scenario()
        scenario.nodes = 3
        scenario.length = .seconds(60)
        scenario.failures.fullDisk = 3
        scenario.failures.writeError = 3
        scenario.failures.damage = 3
        scenario.failures.slowDisk = 1
        scenario.failures.crash = 1
        return scenario
    }

    /// Three nodes with delayed messages, reordered datagrams and refused connections.
    package static var links: Scenario {
        var scenario = Scenario()
        scenario.nodes = 3
        scenario.length = .seconds(40)
        scenario.failures.delay = 3
        scenario.failures.stall = 3
        scenario.failures.refusal = 3
        scenario.failures.datagramReordering = 2
        scenario.failures.datagramLoss = 1
        scenario.failures.crash = 1
        return scenario
    }

    /// Misbehaving volunteers and a flooding client, while nodes pause and crash.
    package static var misconduct: Scenario {
        var scenario = Scenario()
        scenario.nodes = 3
        scenario.length = .seconds(40)
        scenario.volunteers = 8
        scenario.failures.misconduct = 6
        scenario.failures.flood = 1
        scenario.failures.stutter = 1
        scenario.failures.crash = 2
        return scenario
    }

    /// Relations, discovery and reverts on three nodes that crash, pause and lose contact.
    package static var crawl: Scenario {
        var scenario = Scenario.rough
        scenario.crawls = true
        scenario.volunteers = 1
        scenario.users = 20
        return scenario
    }

    /// Sampled trust with one liar, under the same failures.
    package static var trust: Scenario {
        var scenario = Scenario.rough
        scenario.samplesTrust = true
        return scenario
    }

    /// The same with a root of trust that comes and goes.
    package static var vouching: Scenario {
        var scenario = Scenario.trust
        scenario.vouches = true
        return scenario
    }

    /// The default invites and spot checks, under the same failures. The volunteers share an address. The first lies, the
    /// second stands for a node that confirms, and the last has no invite.
    package static var strangers: Scenario {
        var scenario = Scenario.rough
        scenario.design.isPlayground = false
        (scenario.volunteers, scenario.users) = (5, 600)
        return scenario
    }

    /// Datasets, under the same failures.
    package static var datasets: Scenario {
        var scenario = Scenario.rough
        scenario.hasDatasets = true
        scenario.volunteers = 3
        scenario.users = 20
        return scenario
    }

    /// Accounts that change their names, under the same failures.
    package static var accounts: Scenario {
        var scenario = Scenario.rough
        scenario.hasAccounts = true
        scenario.volunteers = 1
        scenario.users = 20
        return scenario
    }

    /// Reverts that withdraw discovered users, under the same failures.
    package static var inventions: Scenario {
        var scenario = Scenario.accounts
        (scenario.hasAccounts, scenario.hasInventions) = (false, true)
        return scenario
    }

    /// The terms of datasets and the operator's orders. No clock jumps, because the model compares the times of answers.
    package static var terms: Scenario {
        var scenario = Scenario.accounts
        (scenario.hasAccounts, scenario.hasTerms) = (false, true)
        scenario.shards = 2
        scenario.failures.clockJump = 0
        scenario.failures.interval = 1_500...6_000
        return scenario
    }

    /// Senders, groups, notes and private leases, under the same failures. They come less often, because a month of the
    /// outreach needs every shard many times.
    package static var outreach: Scenario {
        var scenario = Scenario.accounts
        (scenario.hasAccounts, scenario.hasOutreach) = (false, true)
        scenario.length = .seconds(60)
        scenario.failures.interval = 1_500...6_000
        return scenario
    }

    /// The same on one node without failures, with private leases that expire.
    package static var calmOutreach: Scenario {
        var scenario = Scenario()
        (scenario.hasOutreach, scenario.waitsForDeadlines) = (true, true)
        scenario.volunteers = 1
        scenario.users = 20
        scenario.length = .seconds(5)
        return scenario
    }

    private static var rough: Scenario {
        var scenario = Scenario.crashes
        scenario.encodesMessages = true
        scenario.failures.crashOfLeader = 3
        scenario.failures.partition = 3
        scenario.failures.pause = 2
        scenario.failures.clockJump = 1
        return scenario
    }

    /// Nodes are added, removed, restarted and replaced under load.
    package static var changes: Scenario {
        var scenario = Scenario()
        scenario.nodes = 3
        scenario.length = .seconds(60)
        scenario.changes = [.add, .add, .remove, .restart, .replace]
        return scenario
    }

    /// One of three nodes is off while three join and the other two are removed. It then knows no current member and
    /// needs a join token to return.
    package static var absence: Scenario {
        var scenario = Scenario()
        scenario.nodes = 3
        scenario.length = .seconds(30)
        scenario.changes = [.switchOff, .add, .add, .add, .removeOldest, .removeOldest, .bringBack]
        return scenario
    }

    /// One of three nodes is off while two join and one is removed. It learns about the new members from the one that
    /// it still knows.
    package static var halfAbsence: Scenario {
        var scenario = Scenario()
        scenario.nodes = 3
        scenario.length = .seconds(30)
        scenario.changes = [.switchOff, .add, .add, .removeOldest, .switchOn]
        return scenario
    }

    /// All failures and membership changes together.
    package static var everything: Scenario {
        var scenario = Scenario()
        scenario.nodes = 3
        scenario.length = .seconds(60)
        scenario.changes = [.add, .restart, .remove, .add, .replace, .restartAll]
        scenario.encodesMessages = true
        scenario.failures.crash = 4
        scenario.failures.crashOfLeader = 2
        scenario.failures.crashOfMajority = 1
        scenario.failures.crashOfAll = 1
        scenario.failures.pause = 1
        scenario.failures.pauseOfLeader = 1
        scenario.failures.stutter = 1
        scenario.failures.partition = 3
        scenario.failures.isolationOfLeader = 2
        scenario.failures.delay = 1
        scenario.failures.stall = 1
        scenario.failures.refusal = 1
        scenario.failures.datagramLoss = 1
        scenario.failures.datagramReordering = 1
        scenario.failures.slowDisk = 1
        scenario.failures.fullDisk = 1
        scenario.failures.writeError = 1
        scenario.failures.damage = 1
        scenario.failures.clockJump = 1
        scenario.failures.clockDrift = 1
        scenario.failures.misconduct = 2
        scenario.failures.flood = 1
        return scenario
    }
}
