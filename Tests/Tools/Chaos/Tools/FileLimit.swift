import LocalCluster

/// Causes real write errors by limiting the size of a process's files.
enum FileLimit {
    /// A command prefix that turns a write beyond the limit into an error instead of a signal. Another process writes
    /// the log, so that the limit does not affect it.
    static func entry(log: String) -> [String] {
        ["bash", "-c", "trap '' XFSZ; exec \"$@\" 2> >(exec cat >>\"$0\")", log]
    }

    /// Makes all writes beyond the first page of a file fail. Existing contents stay.
    static func impose(on process: Int32) async throws {
        try await ChildProcess.run(["prlimit", "--pid", String(process), "--fsize=4096:"])
    }
}
