/// An offline checker with deterministic verdicts and lists (``DemoGraph``).
///
/// The verdict is derived from the 64-bit FNV-1a hash of the lower-case name, modulo 1000.
package struct DemoChecker: Checker {
    package init() {}

    package func check(
        _ users: [UserReference], say: @escaping @Sendable (CheckerLine) -> Void
    ) async throws {
        for user in users {
            say(.result(CheckResult(screenName: user.screenName, verdict: Self.verdict(of: user.screenName))))
        }
    }

    package func list(_ job: ListJob, say: @escaping @Sendable (CheckerLine) async -> Void) async throws {
        for user in job.users {
            await say(.result(DemoGraph.shared.result(for: user.screenName, job.service.direction)))
        }
    }

    /// The verdict on a name: of 1000 names about 310 `dm`, 440 `non_dm`, 130 `protected`, 60 `nonexistent`,
    /// 40 `suspended` and 20 `unknown`.
    package static func verdict(of screenName: String) -> Verdict {
        switch hash(screenName.lowercased()) % 1000 {
        case ..<310: .dm
        case ..<750: .nonDM
        case ..<880: .protected
        case ..<940: .nonexistent
        case ..<980: .suspended
        default: .unknown
        }
    }

    /// FNV-1a (Fowler, Noll, Vo) over the bytes.
    package static func hash(_ text: String) -> UInt64 {
        text.utf8.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x0000_0100_0000_01B3 }
    }
}
