/// The settings of a service, with the defaults of the interface. Durations are whole seconds.
///
/// To add a setting, add a property here and a case to ``ServiceSettingName``. Storage, HTTP and OpenAPI follow from that.
package struct ServiceSettings: Hashable, Sendable {
    /// Tasks in a full bucket; the platform allows 180 look-ups in 15 minutes.
    package var bucketSize = CommonLimits.lookupsPerWindow
    /// How long a lease lasts before it must be renewed.
    package var leaseSeconds = 1200
    /// How long after its deadline a dead lease still accepts results.
    package var graceSeconds = 300
    /// How long a lease may last in all, however often it is renewed.
    package var maxLeaseSeconds = 7200
    /// Leases that a client may hold at once.
    package var maxOutstanding = 10
    /// Attempts after which a task is failed.
    package var maxAttempts = 5
    /// A task that waits longer raises the alert `DmcheckWaitsTooLong`.
    package var maxWaitSeconds = 86400
    /// The length of an epoch. Buckets formed in one epoch are granted in random order.
    package var epochSeconds = 600
    /// How long a client that gave a bucket back is not given its users again.
    package var coolDownSeconds = 3600
    /// Agreeing observations of distinct clients that make a verdict.
    package var redundancy = 1
    /// How far discovery goes.
    package var maxDepth = 2
    /// Users that discovery may add in a day.
    package var dailyBudget = 100_000
    /// Whether discovery takes up each day what `dailyBudget` has left out.
    package var resumeDaily: Bool = false
    /// Accounts with more connections are skipped.
    package var maxConnections = 1000
    /// The services that discovered users are marked for; `nil`: the service itself.
    package var discoverFor: [ServiceName]?
    /// Which list a service of schema `users` reads; `nil`: its name decides.
    package var direction: Question?
    /// Whether results are confirmed by sampling.
    package var trust = Trust.off
    /// Agreeing comparisons after which a client is trusted.
    package var trustAfter = 100
    /// The share of a trusted client's users that a second client checks, in millionths.
    package var spotCheckShare = 50_000
    /// A client whose agreement is below this share is quarantined, in millionths.
    package var minimumAgreement = 900_000
    /// Whether, with sampling, clients of one network are barred from confirming each other.
    package var distinctNetworks = true
    /// Whether the service asks a question that the platform's checker does not answer.
    package var ownChecker: Bool = false

    package enum Trust: String, Hashable, Sendable, CaseIterable { case off, sampled }

    /// The share 1. Shares are whole numbers because apply uses no floating point.
    package static let wholeShare = 1_000_000

    package init() {}

    /// A setting as it is stored; see ``ServiceSettingName/Form``.
    package subscript(name: ServiceSettingName) -> Int {
        get { self[keyPath: name.definition.property] }
        set { self[keyPath: name.definition.property] = newValue }
    }

    /// The settings to encode, in order. Newer settings at the end are left out while they have their defaults, so that
    /// older programs can read the rest.
    package var storedNames: ArraySlice<ServiceSettingName> {
        var names = ServiceSettingName.allCases[...]
        while let last = names.last, last.stateVersion > 1, self[last] == ServiceSettings()[last] { names.removeLast() }
        return names
    }

    fileprivate var storedTrust: Int {
        get { trust == .sampled ? 1 : 0 }
        set { trust = newValue == 1 ? .sampled : .off }
    }

    fileprivate var storedDistinctNetworks: Int {
        get { distinctNetworks ? 1 : 0 }
        set { distinctNetworks = newValue == 1 }
    }

    fileprivate var storedResumeDaily: Int {
        get { resumeDaily ? 1 : 0 }
        set { resumeDaily = newValue == 1 }
    }

    fileprivate var storedOwnChecker: Int {
        get { ownChecker ? 1 : 0 }
        set { ownChecker = newValue == 1 }
    }
}

/// The settings that are stored as one number each. Their order is stored too: only append.
package enum ServiceSettingName: String, Hashable, Sendable, CaseIterable {
    case bucketSize, leaseSeconds, graceSeconds, maxLeaseSeconds, maxOutstanding, maxAttempts, maxWaitSeconds
    case epochSeconds, coolDownSeconds, redundancy, maxDepth, dailyBudget, maxConnections
    case trust, trustAfter, spotCheckShare, minimumAgreement, distinctNetworks, resumeDaily, ownChecker

    /// How the stored number appears in the interface.
    package enum Form: Sendable {
        case integer(ClosedRange<Int>)
        /// A number from 0 to 1, stored in millionths.
        case share
        /// `false` or `true`, stored as 0 or 1.
        case flag
        /// One of some words, stored as its index.
        case word([String])
    }

    package var form: Form { definition.form }
    /// The state version that added the setting.
    package var stateVersion: UInt32 { definition.since }

    /// The valid stored numbers.
    package var allowed: ClosedRange<Int> {
        switch form {
        case .integer(let range): range
        case .share: 0...ServiceSettings.wholeShare
        case .flag: 0...1
        case .word(let words): 0...words.count - 1
        }
    }

    private static let year = 366 * 86_400

    fileprivate typealias Definition = (property: WritableKeyPath<ServiceSettings, Int>, form: Form, since: UInt32)

    fileprivate var definition: Definition {
        switch self {
        case .bucketSize: (\.bucketSize, .integer(1...CommonLimits.rowsPerEntry), 1)
        case .leaseSeconds: (\.leaseSeconds, .integer(1...Self.year), 1)
        case .graceSeconds: (\.graceSeconds, .integer(0...Self.year), 1)
        case .maxLeaseSeconds: (\.maxLeaseSeconds, .integer(1...Self.year), 1)
        case .maxOutstanding: (\.maxOutstanding, .integer(1...1000), 1)
        case .maxAttempts: (\.maxAttempts, .integer(1...100), 1)
        case .maxWaitSeconds: (\.maxWaitSeconds, .integer(1...Self.year), 1)
        case .epochSeconds: (\.epochSeconds, .integer(1...Self.year), 1)
        case .coolDownSeconds: (\.coolDownSeconds, .integer(0...Self.year), 1)
        case .redundancy: (\.redundancy, .integer(1...16), 1)
        case .maxDepth: (\.maxDepth, .integer(0...1_000_000_000), 1)
        case .dailyBudget: (\.dailyBudget, .integer(1...1_000_000_000), 1)
        case .maxConnections: (\.maxConnections, .integer(1...1_000_000_000), 1)
        case .trust: (\.storedTrust, .word(ServiceSettings.Trust.allCases.map(\.rawValue)), 3)
        case .trustAfter: (\.trustAfter, .integer(1...1_000_000_000), 3)
        case .spotCheckShare: (\.spotCheckShare, .share, 3)
        case .minimumAgreement: (\.minimumAgreement, .share, 3)
        case .distinctNetworks: (\.storedDistinctNetworks, .flag, 3)
        case .resumeDaily: (\.storedResumeDaily, .flag, StateVersion.accounts)
        case .ownChecker: (\.storedOwnChecker, .flag, StateVersion.ownCheckers)
        }
    }
}
