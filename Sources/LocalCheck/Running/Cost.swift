import CommandIO
import Foundation
import Values

/// The most that a platform can charge for some work.
struct Cost {
    private let reads: Int
    private let platform: Platform
    let text: String

    /// - Parameter reads: the accounts that are read at most.
    init(of work: String, reads: Int, on platform: Platform, remark: String = "") {
        (self.reads, self.platform) = (reads, platform)
        let dollars = String(format: "%.2f USD", Double(reads * platform.definition.terms.centsPerUser) / 100)
        text = "\(work) on \(platform.definition.title) can cost up to \(dollars)\(remark)"
    }

    /// States it, and returns only if the user agrees.
    ///
    /// - Parameter canAsk: whether standard input is free for the answer.
    func confirm(canAsk: Bool) throws {
        guard canAsk, isatty(STDIN_FILENO) == 1, Terminal.isWatched else {
            throw WrongUsage(
                "\(text); to agree, give --limit N, the most accounts to read, also in lists: --limit \(max(1, reads))")
        }
        guard Terminal.agrees(to: "\(text). Go on?") else {
            throw CommandFailure(
                "nothing was checked; --limit N checks a part of the accounts on \(platform.definition.title)")
        }
    }
}

extension Platform {
    /// How to get the token that it needs.
    var tokenAdvice: String {
        "accounts on \(definition.title) need a token: \"dmcheck login \(self) --client-id ID\" writes "
            + "\(self).token; then add --checker-token-file \(self).token"
    }
}
