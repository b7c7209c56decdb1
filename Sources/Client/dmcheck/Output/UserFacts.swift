import CheckClient

// The lines that `users show` prints with and without `--all`.

extension UserRecord.AccountMismatch {
    var fact: (String, String) {
        ("account mismatch", "client \(client) found \(accountID) under this name, \(Wording.time(at))")
    }
}

extension UserRecord.Task {
    var fact: (String, String) {
        let details: [String] = [priority, attempt.map { "attempt \($0)" }, reason].compactMap(\.self)
        return ("task", ([service, state] + details).joined(separator: ", "))
    }
}

extension Detailed<VerdictPeriod> {
    var fact: (String, String) {
        let period: String = "\(Wording.time(base.validFrom)) to \(base.validTo.map(Wording.time) ?? "now")"
        let verdict: String = base.verdict + detailsText(flags: base.flags)
        return (
            base.conditional ? "conditional" : "verdict",
            "\(base.service): \(verdict), \(period), by \(base.clients.joined(separator: " "))"
        )
    }
}
