import LocalCluster
import NIOCore

/// The node's job in Redis, with `appendfsync always`: leases and reports are Lua scripts over buckets packed in advance.
///
/// Redis has no TLS here, authenticates nobody and keeps only the latest verdict of a user.
struct RedisBaseline {
    /// Arguments: lease, client. Returns the names, as a JSON array.
    private static let leaseScript = """
        local lease, client = 'lease:' .. ARGV[1], ARGV[2]
        if redis.call('EXISTS', lease) == 1 then return redis.error_reply('ERR lease exists') end
        local bucket = redis.call('LPOP', 'ready')
        if not bucket then return redis.error_reply('ERR no bucket') end
        local deadline = redis.call('TIME')[1] + 1200
        redis.call('HSET', lease, 'owner', client, 'deadline', deadline, 'bucket', bucket)
        redis.call('ZADD', 'deadlines', deadline, lease)
        redis.call('HINCRBY', 'client:' .. client, 'assigned', 1)
        return redis.call('GET', bucket)
        """

    /// Arguments: lease, client, then a name and a verdict for each user. Returns the number of accepted rows.
    private static let reportScript = """
        local ARGV = ARGV
        local lease, client, now = 'lease:' .. ARGV[1], ARGV[2], redis.call('TIME')[1]
        local owner, deadline, bucket = unpack(redis.call('HMGET', lease, 'owner', 'deadline', 'bucket'))
        if owner ~= client or tonumber(deadline) < tonumber(now) then return redis.error_reply('ERR not your lease') end
        local names, open = cjson.decode(redis.call('GET', bucket)), {}
        for i = 1, #names do open[names[i]] = true end
        local records, counts, rows, length = {}, {}, {}, 0
        for _, verdict in ipairs{'dm', 'non_dm', 'unknown', 'nonexistent', 'protected', 'suspended'} do
            records[verdict] = verdict .. ' ' .. client .. ' ' .. now
        end
        for i = 3, #ARGV, 2 do
            local name, verdict = ARGV[i], ARGV[i + 1]
            if open[name] and records[verdict] then
                open[name], counts[verdict] = nil, (counts[verdict] or 0) + 1
                rows[length + 1], rows[length + 2] = name, records[verdict]
                length = length + 2
            end
        end
        if length == 0 then return 0 end
        redis.call('HSET', 'verdicts', unpack(rows))
        for verdict, count in pairs(counts) do redis.call('HINCRBY', 'counts', verdict, count) end
        if next(open) then
            local remaining = {}
            for name in pairs(open) do remaining[#remaining + 1] = name end
            redis.call('SET', bucket, cjson.encode(remaining))
        else
            redis.call('DEL', lease, bucket)
            redis.call('ZREM', 'deadlines', lease)
            redis.call('HINCRBY', 'client:' .. client, 'done', 1)
        end
        return length / 2
        """

    let run: Run
    /// The `redis-server` program.
    let program: String

    /// Stores as many users as the node does, and checks the same share of them. Returns users per second.
    func measure() async throws -> Double {
        run.note("Redis, appendfsync always")
        let log = "\(run.folder)/redis.log"
        let server = try ChildProcess(
            [
                program, "--bind", "127.0.0.1", "--port", "\(run.port)", "--dir", run.folder, "--save", "",
                "--appendonly", "yes", "--appendfsync", "always",
            ], output: .file(log))
        defer { server.kill() }
        try await run.wait(seconds: Limits.readySeconds, for: "Redis to start") {
            guard server.isRunning else { throw LocalFailure("Redis ended: \(Files.lines(log).suffix(3))") }
            return Ports.inUse.contains(run.port)
        }
        let redis = try await RedisConnection(port: run.port, group: run.group)
        let names = Names(count: run.users).all()
        try await store(names, in: redis)
        let lease = try await redis.call(["SCRIPT", "LOAD", Self.leaseScript])
        let report = try await redis.call(["SCRIPT", "LOAD", Self.reportScript])
        var volunteers: [RedisVolunteer] = []
        for number in 1...Limits.volunteers {
            let connection = try await RedisConnection(port: run.port, group: run.group)
            volunteers.append(
                RedisVolunteer(redis: connection, client: "\(7000 + number)", leaseScript: lease, reportScript: report))
        }

        let usersPerCycle = Limits.volunteers * Limits.bucketSize
        let cycles = Int(Double(run.users) * Limits.loadShare) / usersPerCycle
        let began = ContinuousClock.now
        for work in volunteers.map({ $0.work(cycles: cycles) }) { _ = try await work.get() }
        let seconds = (ContinuousClock.now - began).seconds
        try await verify(names.prefix(cycles * usersPerCycle), in: redis)
        return Double(cycles * usersPerCycle) / seconds
    }

    private func store(_ names: [String], in redis: RedisConnection) async throws {
        let buckets = stride(from: 0, to: names.count, by: Limits.bucketSize).map { first in
            let list = names[first...].prefix(Limits.bucketSize).joined(separator: #"",""#)
            return (key: "bucket:\(first)", names: #"["\#(list)"]"#)
        }
        try await redis.call(["MSET"] + buckets.flatMap { [$0.key, $0.names] })
        try await redis.call(["RPUSH", "ready"] + buckets.map(\.key))
    }

    /// Throws unless all leases are closed, the counts are right, and a sample of users have the right verdict.
    private func verify(_ names: ArraySlice<String>, in redis: RedisConnection) async throws {
        let verdicts = names.map { "\(Checker.verdict(forInitial: $0.utf8.first ?? 0))" }
        var expected = [["ZCARD", "deadlines"]: "0", ["HLEN", "verdicts"]: "\(names.count)"]
        for verdict in Set(verdicts) { expected[["HGET", "counts", verdict]] = "\(verdicts.count { $0 == verdict })" }
        for index in stride(from: 0, to: names.count, by: Limits.bucketSize - 1) {
            expected[["HGET", "verdicts", names[index]]] = verdicts[index]
        }
        for (command, value) in expected {
            let found = try await redis.call(command).prefix { $0 != " " }
            guard found == value else { throw LocalFailure("Redis answers \(command) with \(found), not \(value)") }
        }
    }
}

/// Leases and reports in a loop. Like ``Volunteer``, it never leaves its event loop.
private struct RedisVolunteer {
    let redis: RedisConnection
    let client: String
    /// The hashes of the loaded scripts.
    let leaseScript, reportScript: String

    func work(cycles: Int) -> EventLoopFuture<ByteBuffer> {
        let arguments = ["0", "\(client)-\(cycles)", client]
        let cycle = redis.send(RedisCommand(["EVALSHA", leaseScript] + arguments)).flatMap { names in
            var report = RedisCommand(["EVALSHA", reportScript] + arguments)
            names.withUnsafeReadableBytes { json in
                for quoted in json.dropFirst().dropLast().split(separator: UInt8(ascii: ",")) {
                    let name = UnsafeRawBufferPointer(rebasing: quoted.dropFirst().dropLast())
                    report.append(name)
                    Checker.verdict(forInitial: name[0]).withUTF8Buffer { report.append(UnsafeRawBufferPointer($0)) }
                }
            }
            return redis.send(report)
        }
        return cycles > 1 ? cycle.flatMap { _ in work(cycles: cycles - 1) } : cycle
    }
}
