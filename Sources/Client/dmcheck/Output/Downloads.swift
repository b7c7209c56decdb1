import CheckClient
import CommandIO
import LocalCheck
import Node

extension ClusterOptions {
    /// Writes a dataset's table or graph, and says so if answers are missing from it.
    ///
    /// - Parameters:
    ///   - withCounts: asks the node what it has counted in the rows.
    ///   - contents: says what the call answers with.
    @discardableResult
    func download(
        _ call: CheckClient.Call<Done>, of name: String, to options: DownloadOptions, withCounts: Bool = false,
        contents: @escaping @Sendable (Dataset, ClusterClient) -> OutputContents
    ) async throws -> (dataset: Dataset, counts: ExportCounts?) {
        let file = try OutputFile(options.output)
        let (dataset, counts): (Dataset, ExportCounts?) = try await StopSignals.cancelling(
            or: CommandFailure("interrupted; the output is incomplete")
        ) {
            try await connected { client in
                let dataset: Dataset = try await client.send(.dataset(name))
                let new: OutputContents = contents(dataset, client)
                try await file.requireReplaceable(by: new, option: "-o", force: options.force)
                var counts: ExportCounts?
                try await file.write { write in
                    if withCounts {
                        counts = try await client.saveCounted(call, with: write)
                    } else {
                        try await client.save(call, with: write)
                    }
                }
                if case .answers = new { await file.noteWritten() }
                return (dataset, counts)
            }
        }
        if dataset.done < dataset.accounts {
            Terminal.printError(
                "dmcheck: \(dataset.done) of \(dataset.accounts) accounts are done; see \"dmcheck dataset show \(name)\""
            )
        }
        return (dataset, counts)
    }
}

extension ClusterClient {
    /// Passes the body of a streamed answer to `write`.
    ///
    /// - Parameter asJob: whether the node makes the whole file first, and shows its progress meanwhile.
    func save(_ call: CheckClient.Call<Done>, asJob: Bool = true, with write: ([UInt8]) async throws -> Void)
        async throws
    {
        let body =
            try await asJob
            ? showingProgress(of: call, "preparing the file") { named, _ in try await stream(named) } : stream(call)
        var pieces = body.makeAsyncIterator()
        while true {
            let piece: [UInt8]?
            do { piece = try await pieces.next() } catch {
                if (error as? ClientError) == .silentStream {
                    throw CommandFailure(
                        "the download is incomplete, because the connection went silent; check the network and the "
                            + "node, and try again")
                }
                if let slow = error as? SlowReader { throw CommandFailure("the download is incomplete, \(slow)") }
                try await throwIfDamaged()
                throw CommandFailure(
                    "the download is incomplete, because the node stopped, the dataset was replaced, or the format "
                        + "cannot hold it; see the node's log, and try again")
            }
            guard let piece else { return }
            try await write(piece)
        }
    }

    /// The same, and returns the counts that follow the file.
    fileprivate func saveCounted(_ call: CheckClient.Call<Done>, with write: ([UInt8]) async throws -> Void)
        async throws -> ExportCounts
    {
        var held: [UInt8] = []
        try await save(call.asking("counts", "true")) { piece in
            var bytes: [UInt8] = held + piece
            held = Array(bytes[max(0, bytes.count - ExportCounts.length)...])
            bytes.removeLast(held.count)
            if !bytes.isEmpty { try await write(bytes) }
        }
        guard let counts = try? JSONCoding.decode(ExportCounts.self, from: held) else {
            throw CommandFailure("the download is incomplete, because its end is missing; try again")
        }
        return counts
    }
}
