import NIOCore

/// Measures `dmcheck check` against a stand-in for Bluesky: requests and time for a small file, and memory for a large
/// one. Both answer tables must say what the stand-in knows.
struct CheckRun {
    let run: Run
    /// The size of the large file.
    let rows: Int
    private let bluesky = BlueskyStandIn()

    init(run: Run, rows: Int) {
        self.run = run
        self.rows = rows
    }

    func measure() async throws -> [Figure] {
        try await bluesky.serve(in: run) { address in
            let handles = Limits.liveHandles
            let small = try await check(rows: handles, columns: 3, at: address)
            let requests = Double(bluesky.requests)
            let waiting = requests * Double(Limits.roundTrip.nanoseconds) / 1e9
            let columns: Int = Limits.checkedColumns
            let memoryGoal: Goal = .atMost(rows > Limits.checkedRows ? 130 : 115)
            let large = try await check(rows: rows, columns: columns, at: address)
            let largeRequests = Double(bluesky.requests) - requests
            let same = try await check(rows: rows, columns: columns, at: address, options: ["--like-input"])
            return [
                Figure("checkRequests", requests, "", goal: .atMost(45), "requests for \(handles) live handles"),
                Figure("checkTime", small.seconds, "s", "time of the whole command"),
                Figure(
                    "checkExtraTime", small.seconds - waiting, "s", goal: .atMost(2),
                    "the same, less the round trips of its requests"),
                Figure(
                    "checkPeakMemory", large.peakMegabytes, "MB", goal: memoryGoal,
                    "peak memory with \(rows) rows of \(columns) columns"),
                Figure(
                    "checkLikeInputMemory", same.peakMegabytes, "MB", goal: memoryGoal, "the same with --like-input"),
                Figure("checkLargeRequests", largeRequests, "", "requests for these rows"),
                Figure("checkLargeTime", large.seconds, "s", "time for these rows"),
                Figure(
                    "checkLargeProcessor", large.processorSeconds, "s", goal: .atMost(0.000_45 * Double(rows)),
                    "processor time for these rows"),
            ]
        }
    }

    private func check(rows: Int, columns: Int, at address: String, options: [String] = []) async throws
        -> FinishedCommand
    {
        run.note("checking \(rows) rows of \(columns) columns")
        let sheet = SampleSheet(rows: rows, columns: columns) { BlueskyStandIn.Account($0).handle }
        let (input, table) = ("\(run.folder)/people\(rows).csv", "\(run.folder)/answers\(rows).csv")
        try sheet.write(to: input)
        let environment = [
            "DMCHECK_BLUESKY_URL=\(address)", "DMCHECK_X_URL=\(address)", "XDG_STATE_HOME=\(run.folder)/state",
            "DMCHECK_BLUESKY_RATE=1000000", "no_proxy=127.0.0.1",
        ]
        let command = try await FinishedCommand(
            ["check", input, "-o", table] + options, environment: environment, in: run)
        try sheet.compare(withTable: table) { BlueskyStandIn.Account($0).truth }
        return command
    }
}
