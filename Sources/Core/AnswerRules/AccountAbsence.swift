import Values

/// Why an account must not be shown. This is the one place that decides whether an account is gone or has opted out.
///
/// Each initialiser returns `nil` if nothing speaks against showing the account.
package enum AccountAbsence: Hashable, Sendable {
    /// It does not exist, or is suspended.
    case gone
    /// It asks not to be shown to logged-out viewers.
    case optedOut

    /// What one result says.
    package init?(verdict: Verdict?, isOptedOut: Bool) {
        if verdict == .nonexistent || verdict == .suspended {
            self = .gone
        } else if isOptedOut {
            self = .optedOut
        } else {
            return nil
        }
    }

    /// What a row says. If only lists were asked for, it has no verdict, and its flags tell that the account is gone.
    package init?(verdict: Verdict?, flags: Set<AnswerFlag>) {
        if flags.contains(.nonexistent) || flags.contains(.suspended) {
            self = .gone
        } else {
            self.init(verdict: verdict, isOptedOut: flags.contains(.optedOut))
        }
    }

    /// What a verdict says without its flags. On Bluesky, `protected` is the verdict of an account that has opted out.
    package init?(verdict: Verdict?, on platform: Platform) {
        self.init(verdict: verdict, isOptedOut: verdict == .protected && platform == .bluesky)
    }
}
