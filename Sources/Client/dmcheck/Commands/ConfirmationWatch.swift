import CheckClient

/// Tells a volunteer if nobody confirms its results, because only the operator can help then.
struct ConfirmationWatch: Sendable {
    /// The cluster gives a vouched client half a minute. So the last question after a report comes a little later than that.
    private static let interval: Duration = .seconds(12)
    private static let questionsAfterReport: Int = 4

    private let id: String
    private let client: ClusterClient
    private let journal: WorkJournal

    init(of id: String, at client: ClusterClient, journal: WorkJournal) {
        self.id = id
        self.client = client
        self.journal = journal
    }

    /// Asks a few times whenever the volunteer has run out of work. Returns when it is cancelled.
    func watch() async {
        var (accepted, questionsLeft): (Int, Int) = (0, 0)
        while (try? await Task.sleep(for: Self.interval)) != nil {
            guard let total = journal.acceptedWhileIdle else { continue }
            if total > accepted { (accepted, questionsLeft) = (total, Self.questionsAfterReport) }
            guard questionsLeft > 0 else { continue }
            questionsLeft = await tellIfResultsWait() ? 0 : questionsLeft - 1
        }
    }

    /// Returns whether they do.
    @discardableResult
    func tellIfResultsWait() async -> Bool {
        let record: Client? = try? await client.sendBetweenPolls(.clientWithConfirmations(id))
        guard record?.awaitsConfirmation == true else { return false }
        journal.note(
            .waiting(
                .confirmation,
                "some of your results count only when a volunteer in another network has confirmed them; if there is "
                    + "none, ask the operator to run \"dmcheck client vouch \(id)\""))
        return true
    }
}
