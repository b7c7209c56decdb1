import CommandIO
import Foundation
import Values

/// The most that a platform can charge for some work.
struct Cost {
    private let reads: Int
    private let platform: Platform
    let text: String

    /// - Parameters:
    ///   - reads: the accounts that are read at most.
    ///   - inOwnList: how many of them may be followers or follows of the user.
    init(of work: String, reads: Int, on platform: Platform, inOwnList: Int = 0, remark: String = "") {
        (self.reads, self.platform) = (reads, platform)
        func dollars(_ reads: Int) -> String {
            String(format: "%.2f USD", Double(reads * platform.definition.terms.centsPerUser) / 100)
        }
        var prices: String = dollars(reads)
        if inOwnList > 0, let discount = platform.ownListDiscount {
            let reduced: Int = reads - inOwnList + (inOwnList + discount - 1) / discount
            prices += ", or \(dollars(reduced)) if it is the list of the account that owns the token's app"
        }
        text = "\(work) on \(platform.definition.title) can cost up to \(prices)\(remark)"
    }

    /// States it, and returns only if the user agrees.
    ///
    /// - Parameter canAsk: whether standard input is free for the answer.
    func confirm(canAsk: Bool) throws {
        guard canAsk, isatty(STDIN_FILENO) == 1, Terminal.isWatched else {
            throw WrongUsage(
                "\(text); to agree, give --limit N, the number of accounts to pay for, including those in lists: --limit \(max(1, reads))"
            )
        }
        guard Terminal.agrees(to: "\(text). Go on?") else {
            throw CommandFailure(
                "nothing was checked; --limit N checks a part of the accounts on \(platform.definition.title)")
        }
    }
}

extension Platform {
    /// The followers and follows of an app's owner cost that app this many times less than other accounts.
    fileprivate var ownListDiscount: Int? {
        switch self {
        case .x: 10
        case .bluesky: nil
        }
    }

    /// How to get the token that it needs.
    var tokenAdvice: String {
        "accounts on \(definition.title) need a token: \"dmcheck login \(self) --client-id ID\" writes "
            + "\(self).token; then add --checker-token-file \(self).token"
    }
}
