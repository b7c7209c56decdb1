import CheckClient
import CommandIO

extension ExportCommand {
    /// Writes the export, and then says what it lacks.
    func write(_ call: Call<Done>, as format: ExportFormat) async throws {
        let subject: ExportContent = what ?? (format == .graphml ? .follows : .users)
        var follows: FollowSearch? = asOf != nil && subject != .accounts ? FollowSearch(in: format) : nil
        let nameless: Int = try await cluster.connected { client in
            try await client.save(call, asJob: subject == .follows || subject == .accounts) { piece in
                follows?.search(piece)
                Terminal.export(piece)
            }
            guard subject == .users || subject == .relations else { return 0 }
            // The file is whole, so a failure from here on is no error.
            let listing: Call<Page<UserRow>> = .users(service: service, prefix: NamelessUsers.prefix)
            return (try? await NamelessUsers.count(in: listing, client)) ?? 0
        }
        asOf?.explainAsOf(missing: follows?.hasFound == false ? subject.rawValue : nil)
        NamelessUsers.report(leftOut: nameless, part: subject == .relations ? "any lists of " : "", cluster)
    }
}
