import Testing
import TrustRules
import Values

@Suite("Who may confirm a result")
struct ConfirmerTests {
    private static let (newcomer, other, trusted, senior, liar, root):
        (UInt64, UInt64, UInt64, UInt64, UInt64, UInt64) =
            (1, 2, 3, 4, 5, 6)

    /// Each client has the network of its number.
    private static func voters(_ numbers: UInt64..., isDisputed: Bool = false, isSpotCheck: Bool = false) -> Voters {
        Voters(
            all: numbers.map { Voters.Voter(client: client($0), network: Source(rawValue: $0)) },
            isDisputed: isDisputed, isSpotCheck: isSpotCheck)
    }

    private static func crew(hasRoot: Bool) -> Crew {
        Crew(hasRoot: hasRoot, vouched: [], trusted: clients([trusted, senior]), quarantined: [client(liar)])
    }

    private struct Request {
        var by: UInt64
        var voters: Voters
        var network: UInt64?
        var seconds: Int = 0
        var hasRoot: Bool = false
        var isInCalmCrowd: Bool = false
        var isList: Bool = false
        var change: @Sendable (inout ServiceSettings) -> Void = { _ in }
    }

    private static let dispute: Voters = voters(other, trusted, isDisputed: true)
    private static let disputeOfAllTrusted: Voters = voters(trusted, senior, isDisputed: true)
    private static let spotCheck: Voters = voters(senior, isSpotCheck: true)
    private static let conditional = Voters(all: [Voters.Voter(client: client(other))], isDisputed: false)

    private static let requests: [Case<Request, Bool>] = [
        Case("a stranger", Request(by: newcomer, voters: voters(other)), true),
        Case("the voter", Request(by: other, voters: voters(other), network: 9), false),
        Case("its neighbour", Request(by: newcomer, voters: voters(other), network: other), false),
        Case(
            "its neighbour, if allowed",
            Request(by: newcomer, voters: voters(other), network: other) { $0.distinctNetworks = false }, true),
        Case("the neighbour of a liar", Request(by: newcomer, voters: voters(liar), network: liar), true),
        Case("the voter, after sampling", Request(by: other, voters: voters(other)) { $0.trust = .off }, true),
        Case(
            "but not with redundancy",
            Request(by: other, voters: voters(other)) { ($0.trust, $0.redundancy) = (.off, 2) },
            false),
        Case("a dispute is kept from a newcomer", Request(by: newcomer, voters: dispute, seconds: 1199), false),
        Case("for one lease duration", Request(by: newcomer, voters: dispute, seconds: 1200), true),
        Case(
            "or half of the longest wait",
            Request(by: newcomer, voters: dispute, seconds: 50) { $0.maxWaitSeconds = 100 }, true),
        Case("a trusted client gets it", Request(by: senior, voters: dispute), true),
        Case("no trusted client is left", Request(by: newcomer, voters: disputeOfAllTrusted), true),
        Case(
            "in a crowd one will come", Request(by: newcomer, voters: disputeOfAllTrusted, isInCalmCrowd: true), false),
        Case("a dispute with a liar", Request(by: newcomer, voters: voters(other, liar, isDisputed: true)), true),
        Case("beside a root, no newcomer", Request(by: newcomer, voters: voters(other), hasRoot: true), false),
        Case("but a trusted client", Request(by: trusted, voters: voters(other), hasRoot: true), true),
        Case("a spot check is kept for the root", Request(by: trusted, voters: spotCheck, hasRoot: true), false),
        Case("until it is late", Request(by: trusted, voters: spotCheck, seconds: 1200, hasRoot: true), true),
        Case("that of a list is not", Request(by: trusted, voters: spotCheck, hasRoot: true, isList: true), true),
        Case("yet no newcomer gets it", Request(by: newcomer, voters: spotCheck, hasRoot: true, isList: true), false),
        Case("a disputed list is kept", Request(by: senior, voters: dispute, hasRoot: true, isList: true), false),
        Case("a liar's user is open to all", Request(by: newcomer, voters: voters(liar), hasRoot: true), true),
        Case("so is a conditional result", Request(by: newcomer, voters: conditional, hasRoot: true), true),
    ]

    @Test(arguments: requests)
    private func mayConfirm(_ row: Case<Request, Bool>) {
        let request: Request = row.given
        var settings = ServiceSettings()
        (settings.trust, settings.distinctNetworks) = (.sampled, true)
        request.change(&settings)
        let confirmer = Confirmer(
            client(request.by), network: Source(rawValue: request.network ?? request.by),
            crew: Self.crew(hasRoot: request.hasRoot), settings: settings, isInCalmCrowd: request.isInCalmCrowd,
            sharesSpotChecks: request.isList)
        #expect(confirmer.mayConfirm(request.voters, after: request.seconds) == row.expected)
    }

    private static let priorities: [Case<Voters, VouchedPriority?>] = [
        Case("its own result", voters(root, other, isDisputed: true), nil),
        Case("a dispute", dispute, .sample),
        Case("a spot check", spotCheck, .sample),
        Case("a newcomer's result", voters(newcomer), .newcomer),
        Case("a trusted client's", voters(trusted), .rest),
        Case("a dispute with a liar", voters(other, liar, isDisputed: true), .rest),
    ]

    @Test("what a vouched client gets first", arguments: priorities)
    func priority(_ row: Case<Voters, VouchedPriority?>) {
        #expect(VouchedPriority(of: row.given, for: client(Self.root), in: Self.crew(hasRoot: true)) == row.expected)
    }
}
