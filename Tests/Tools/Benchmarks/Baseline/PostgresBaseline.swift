import Foundation
import LocalCluster

/// The cluster's job in three PostgreSQL servers, with a row for each verdict. A commit waits until the primary and one
/// of two standbys have synced it. The clients are those of `pgbench`.
///
/// PostgreSQL has no TLS here, authenticates nobody and keeps no limits for a client.
struct PostgresBaseline {
    private static let schema: String = """
        CREATE TABLE buckets (
            id int PRIMARY KEY, done bool NOT NULL DEFAULT false, holder int, fence int NOT NULL DEFAULT 0,
            free_at timestamptz NOT NULL DEFAULT now()
        ) WITH (fillfactor = 50);
        CREATE INDEX ON buckets (free_at, id) WHERE NOT done;
        CREATE TABLE lists (bucket int PRIMARY KEY, names text NOT NULL);
        ALTER TABLE lists ALTER names SET STORAGE PLAIN;
        CREATE TABLE verdicts (bucket int, place smallint, at timestamptz, name text, verdict text, PRIMARY KEY (bucket, place));
        """

    /// A lease and its report. `pgbench` cannot look at the names, so the server adds the verdicts of ``Checker``.
    private static let cycle: String = """
        WITH free AS MATERIALIZED (
            SELECT id FROM buckets WHERE NOT done AND free_at <= now() ORDER BY free_at, id LIMIT 1 FOR UPDATE SKIP LOCKED)
        UPDATE buckets SET holder = :client_id, fence = fence + 1, free_at = now() + interval '1200 s'
        FROM free WHERE buckets.id = free.id
        RETURNING buckets.id, fence, (SELECT names FROM lists WHERE bucket = buckets.id) AS names \\gset
        WITH held AS (
            UPDATE buckets SET done = true WHERE id = :id AND fence = :fence AND holder = :client_id AND NOT done RETURNING id)
        INSERT INTO verdicts
        SELECT id, place, now(), name,
            CASE ascii(name) % 6 WHEN 0 THEN 'dm' WHEN 1 THEN 'protected' WHEN 2 THEN 'unknown' ELSE 'non_dm' END
        FROM held, unnest(string_to_array(:names, ' ')) WITH ORDINALITY AS reported(name, place);

        """

    let run: Run
    /// The folder of PostgreSQL's programs.
    let programs: String

    private var folder: String { "\(run.folder)/postgres" }
    /// PostgreSQL refuses to run as root.
    private var account: [String] {
        getuid() == 0 ? ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"] : []
    }

    /// Stores as many users as the cluster does, and checks about `users` of them. Returns `nil` if the account that runs
    /// PostgreSQL cannot reach the folder.
    func measure(users: Int) async throws -> Throughput? {
        run.note("PostgreSQL with two standbys")
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        guard await shareFolder() else {
            run.note("the account postgres cannot reach \(folder), so it is left out; choose another folder with --dir")
            return nil
        }
        var servers: [ChildProcess] = []
        defer {
            // A killed server would leave its children running.
            for server in servers { server.signal(SIGQUIT) }
            for server in servers { server.wait() }
        }
        for number in 0..<Limits.nodes { servers.append(try await start(number)) }
        try await run.wait(seconds: Limits.readySeconds, for: "the standbys of PostgreSQL") {
            try await sql("SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'")
                == "\(Limits.nodes - 1)"
        }
        try await storeBuckets()
        return try await load(cycles: users / (Limits.volunteers * Limits.bucketSize), on: servers)
    }

    private func shareFolder() async -> Bool {
        guard !account.isEmpty else { return true }
        do {
            try await ChildProcess.run(["chmod", "o+x", run.folder])
            try await ChildProcess.run(["chown", "postgres", folder])
            try await ChildProcess.run(account + ["test", "-w", folder])
            return true
        } catch {
            return false
        }
    }

    /// Server 0 is the primary. The servers take the ports of the cluster's nodes.
    private func start(_ number: Int) async throws -> ChildProcess {
        let data = "\(folder)/n\(number)"
        let port = run.port + 10 * number
        let creation =
            number == 0
            ? ["\(programs)/initdb", "--auth=trust", "--no-locale", "--username=bench"]
            : ["\(programs)/pg_basebackup", "--write-recovery-conf", "--checkpoint=fast"] + primary
        try await ChildProcess.run(account + creation + ["--pgdata=\(data)", "--no-sync"])
        let settings = [
            "listen_addresses=127.0.0.1", "port=\(port)", "unix_socket_directories=", "cluster_name=n\(number)",
            "synchronous_standby_names=ANY 1 (n1, n2)", "shared_buffers=256MB", "max_wal_size=4GB", "jit=off",
        ]
        let log = "\(folder)/n\(number).log"
        let server = try ChildProcess(
            account + ["\(programs)/postgres", "-D", data] + settings.flatMap { ["-c", $0] }, output: .file(log))
        try await run.wait(seconds: Limits.readySeconds, for: "PostgreSQL to start") {
            guard server.isRunning else { throw LocalFailure("PostgreSQL ended: \(Files.lines(log).suffix(3))") }
            return try ChildProcess(["\(programs)/pg_isready", "--host=127.0.0.1", "--port=\(port)"]).wait() == 0
        }
        return server
    }

    private var primary: [String] { ["--host=127.0.0.1", "--port=\(run.port)", "--username=bench"] }

    /// Runs one command at the primary, and returns what it prints.
    @discardableResult
    private func sql(_ command: String) async throws -> String {
        let output = "\(folder)/\(UUID().uuidString).out"
        try await ChildProcess.run(
            ["\(programs)/psql", "--no-psqlrc", "--tuples-only", "--no-align", "--dbname=postgres", "-c", command]
                + primary,
            output: .file(output))
        return Files.lines(output).joined()
    }

    private func storeBuckets() async throws {
        let names = Names(count: run.users).all()
        let lists = stride(from: 0, through: names.count - Limits.bucketSize, by: Limits.bucketSize).map { first in
            "\(first)\t\(names[first..<first + Limits.bucketSize].joined(separator: " "))\n"
        }
        let file = "\(folder)/lists.tsv"
        try lists.joined().write(toFile: file, atomically: false, encoding: .utf8)
        try await sql(Self.schema)
        try await sql("\\copy lists FROM '\(file.replacing("'", with: "''"))'")
        try await sql("INSERT INTO buckets (id) SELECT bucket FROM lists")
        try await sql("VACUUM ANALYZE buckets, lists")
        try await sql("CHECKPOINT")
        // The servers were created without syncing. Those writes must not compete with the measured ones.
        sync()
    }

    /// Lets each client lease and report so many buckets, and verifies that every verdict was stored.
    private func load(cycles: Int, on servers: [ChildProcess]) async throws -> Throughput {
        let (script, report) = ("\(folder)/cycle.sql", "\(folder)/pgbench.out")
        try Self.cycle.write(toFile: script, atomically: false, encoding: .utf8)
        let before = processorSeconds(of: servers)
        try await ChildProcess.run(
            ["\(programs)/pgbench", "--no-vacuum", "--protocol=prepared", "--file=\(script)"]
                + ["--client=\(Limits.volunteers)", "--transactions=\(cycles)"] + primary + ["postgres"],
            output: .file(report))
        let replayed = "SELECT count(*) FROM pg_stat_replication WHERE replay_lsn >= pg_current_wal_flush_lsn()"
        guard try await poll(within: .seconds(Limits.settleSeconds), until: { try await sql(replayed) == "2" }) else {
            throw LocalFailure("the standbys of PostgreSQL do not catch up")
        }
        // By now the processes of the clients' connections have ended, and count towards their parent.
        let used = processorSeconds(of: servers) - before
        let users = cycles * Limits.volunteers * Limits.bucketSize
        let stored = try await sql("SELECT count(*) FROM verdicts")
        guard stored == "\(users)" else { throw LocalFailure("PostgreSQL has \(stored) of \(users) verdicts") }
        let words = Files.lines(report).first { $0.hasPrefix("tps = ") }?.split(separator: " ")
        guard let bucketsPerSecond = words?.dropFirst(2).first.flatMap({ Double($0) }) else {
            throw LocalFailure("pgbench printed no rate: \(Files.lines(report).suffix(3))")
        }
        return Throughput(rate: bucketsPerSecond * Double(Limits.bucketSize), users: users, processorSeconds: used)
    }

    private func processorSeconds(of servers: [ChildProcess]) -> Double {
        servers.reduce(0) { $0 + ProcessFigures.processorSeconds(withChildrenOf: $1.identifier) }
    }
}

/// What a system achieved under full load, and what that cost its servers.
struct Throughput {
    /// Users per second.
    let rate: Double
    let users: Int
    let processorSeconds: Double

    var secondsPerMillion: Double { 1e6 * processorSeconds / Double(users) }
}
